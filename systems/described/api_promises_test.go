package described

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestPromisesSeeTheWholeResponse(t *testing.T) {
	const body = `{"ts": 7, "big": "18446744073709551617", "jobs": [{"id": "a"}, {"id": "b"}, {}]}`
	for promise, want := range map[string]string{
		`unique: jobs.id`:                     `{"values":{"unique":["a","b"]}}`,
		`unique: '.jobs[] | .id'`:             `{"values":{"unique":["a","b"]}}`,
		`unique: '[$name, .ts]'`:              `{"values":{"unique":[["a",7]]}}`,
		`unique: '"x" * 500'`:                 `… (`,
		`increases: ts`:                       `{"values":{"increases":[7]}}`, // although it is ignored
		`increases: big`:                      `{"values":{"increases":["18446744073709551617"]}}`,
		`increases: jobs.id`:                  `want one number`,
		`always: '(.jobs | length) <= $size'`: `{"values":{"always":[false]}`,
		`always: '.ts + 1 == 8'`:              `{"values":{"always":[true]}`,
		`always: '.typo < .big'`:              `"1":".typo was null"`,
		`unique: 'range(10002), 10001'`:       `,9999,10001,10001]},"cut"`,
		`always: .ts`:                         `got 7, want true or false`,
		`always: '.jobs + 1 == 2'`:            `cannot add`,
		`always: 'env == {}'`:                 `{"values":{"always":[true]}`,
	} {
		s := open(t, apiFile(`{method: PUT, path: /$name/$size, `+promise+`}`), nil)
		n, _ := serve(t, s, 200, body)
		r, err := dial(t, s, n).(api.Sender).SendRequest(t.Context(), api.Request{Name: "w",
			Args: map[string]json.RawMessage{"name": []byte(`"a"`), "size": []byte("2")}})
		if got, _ := json.Marshal(r.Stated); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%s: got %s and %v, want %s", promise, got, err, want)
		}
	}
}

func TestAWrongPromiseIsRefusedWithItsLine(t *testing.T) {
	for promise, want := range map[string]string{
		`always: '.a <'`:      "want a jq condition",
		`always: ''`:          "want a jq condition",
		`always: '$size > 1'`: "variable not defined: $size",
		`unique: 'jobs[.id'`:  "want a path such as job.id",
	} {
		_, err := New(sut.Ref{Name: "store.yaml", Spec: apiFile(`{method: PUT, path: /, ` + promise + `}`)})
		got := fmt.Sprint(err)
		if !strings.Contains(got, want) || !strings.Contains(got, "store.yaml:10") {
			t.Errorf("%s: got %s, want %s", promise, got, want)
		}
	}
}
