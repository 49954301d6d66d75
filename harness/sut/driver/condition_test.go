package driver

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// withCondition returns a file whose put is ok if a condition holds.
func withCondition(when string) string {
	return strings.Replace(file, "status: [200, 204]", fmt.Sprintf("when: %q", when), 1)
}

func TestConditions(t *testing.T) {
	type values = []string // of .JSON.x
	truthy := values{`true`, `1`, `-0.5`, `10`, `"busy"`, `[0]`, `{"a":0}`}
	falsy := values{`false`, `0`, `0.0`, `-0`, `""`, `null`, `[]`, `{}`}
	for when, c := range map[string]struct{ holds, fails values }{
		`{{.JSON.x}}`:                            {truthy, falsy},
		" {{.JSON.x}}\n":                         {values{`"true"`}, values{`"false"`, `"False\n"`, `"0"`}},
		`{{json .JSON.x}}`:                       {truthy, falsy},
		`{{not .JSON.x}}`:                        {falsy, truthy},
		`{{and .JSON .JSON.x}}`:                  {truthy, falsy},
		`{{or .JSON.x .JSON.missing}}`:           {truthy, falsy},
		`{{with .JSON.x}}yes{{end}}`:             {truthy, falsy},
		`{{if .JSON.x}}true{{else}}false{{end}}`: {truthy, falsy},
		`{{if .JSON.x}}true{{else}}no{{end}}`:    {truthy, falsy},
		`{{range .JSON.x}}{{.}}{{end}}`:          {values{`[false,true]`}, values{`[false,false]`}},
		`{{.JSON.missing}}`:                      {nil, values{`"no value"`}},
		``:                                       {nil, truthy},
		`{{eq .JSON.x 0}}`:                       {values{`0`, `"0"`}, values{`1`, `null`}},
		`{{eq .JSON.x "0" "7"}}`:                 {values{`0`, `7`, `"7"`}, values{`1`, `"07"`}},
		`{{ne .JSON.x ""}}`:                      {values{`0`}, values{`""`}},
		`{{eq .JSON.x nil}}`:                     {values{`null`}, values{`0`}},
		`{{gt .JSON.x 9}}`:                       {values{`10`, `9.5`}, values{`0`, `9`}},
		`{{eq .JSON.x 9007199254740993}}`:        {values{`9007199254740993`}, values{`9007199254740992`}},
		`{{eq (printf "%s" .JSON.x) "0"}}`:       {values{`0`}, values{`1`}},
		`{{eq (b64 .JSON.x) "MA=="}}`:            {values{`0`, `"0"`}, values{`1`}},
	} {
		condition := open(t, withCondition(when), nil).spec.Put.Answers[0].When
		for want, all := range map[bool]values{true: c.holds, false: c.fails} {
			for _, x := range all {
				body := `{"x":` + x + `}`
				got, err := condition.holds(responseData{Body: body, JSON: decodeJSON([]byte(body))})
				if got != want || err != nil {
					t.Errorf("%s of %s: got %v, %v, want %v", when, body, got, err, want)
				}
			}
		}
	}
}

func TestAConditionThatAlwaysPrintsTextIsRefused(t *testing.T) {
	for _, when := range []string{".Null", "{{.Status}} == 200", "{{if .Null}}yes{{else}}no{{end}}"} {
		wantValidationError(t, withCondition(when), "the condition always holds")
	}
}

func TestAValueWithADefaultKeepsAZero(t *testing.T) {
	s := open(t, strings.Replace(file, `"{{.JSON.value}}"`, `'{{or .JSON.value ""}}'`, 1), nil)
	for body, want := range map[string]string{`{"value":0}`: "=0", `{}`: "="} {
		n, _ := serve(t, s, 200, body)
		if got := describeGet(dial(t, s, n).Get(t.Context(), "k")); got != want {
			t.Errorf("%s: got %s, want %s", body, got, want)
		}
	}
}

func TestTextThatBeginsWithANumberIsNotJSON(t *testing.T) {
	if got := decodeJSON([]byte("404 not found")); got != nil {
		t.Errorf("got %v", got)
	}
}

func TestOnlyNumbersOfGRPCAreQuotedZeros(t *testing.T) {
	const full = `{"all":[{"count":"0","text":"0"}]}`
	message := markQuotedZeros(decodeJSON([]byte(full)), decodeJSON([]byte(`{"all":[{"text":"0"}]}`)))
	s := open(t, withCondition(`{{range .JSON.all}}{{and .text (not .count)}}{{end}}`), nil)
	if holds, err := s.spec.Put.Answers[0].When.holds(responseData{JSON: message}); !holds {
		t.Errorf("the condition does not hold: %v", err)
	}
	if got, err := json.Marshal(message); string(got) != full {
		t.Errorf("got %s, %v, want %s", got, err, full)
	}
}
