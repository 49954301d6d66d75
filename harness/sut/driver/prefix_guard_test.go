package driver

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestWhatATemplatePrintsMustHaveThePrefix(t *testing.T) {
	const number = `{{find "[0-9]+$" .Key}}`
	for _, c := range []struct {
		name, request string
		safe          bool
	}{
		{"the number of the key", `path: '/` + number + `'`, false},
		{"the end of the key", `path: '/{{slice .Key 15}}'`, false},
		{"the constant start of the key", `path: '/{{slice .Key 0 9}}'`, false},
		{"the length of the key", `path: '/{{len .Key}}'`, false},
		{"a key that is only tested", `path: '/{{if .Key}}row{{end}}'`, false},
		{"the whole key only in the query", `path: '/` + number + `?name={{.Key}}'`, false},
		{"the whole key only in the body", `path: '/` + number + `', body: '{{.Key}}'`, false},
		{"the whole key only in a header", `path: '/` + number + `', headers: {A: '{{.Key}}'}`, false},
		{"a write after a safe read", `path: '/` + number + `', before: ` +
			`[{path: '/{{.Key}}', prepares: true, answers: *ok}]`, false},
		{"Base64", `path: /, body: '{{b64 .Key}}'`, true},
		{"Base64 at the second offset", `path: /, body: '{{b64 (print "a" .Key)}}'`, true},
		{"Base64 at the third offset", `path: /, body: '{{b64 (print "ab" .Key)}}'`, true},
		{"hexadecimal", `path: '/{{printf "%X" .Key}}'`, true},
		{"a header", `path: /, headers: {Key: '{{.Key}}'}`, true},
		{"a shard after the key", `path: '/{{.Key}}', headers: {Shard: '` + number + `'}`, true},
		{"a table for each run", `path: '/{{slice .Key 0 22}}/` + number + `'`, true},
	} {
		text := strings.Replace(fmt.Sprintf(sharedFile, `"127.0.0.1:1"`), `path: "/put/{{.Key}}"`,
			c.request, 1)
		_, err := New(sut.Ref{Name: "store.yaml", Spec: text})
		refused := regexp.MustCompile(`store.yaml:3.*touch other data`).MatchString(fmt.Sprint(err))
		if c.safe && err != nil || !c.safe && !refused {
			t.Errorf("%s: got %v, want safe = %v", c.name, err, c.safe)
		}
	}
}

func TestEachKeyOfATransactionMustHaveThePrefix(t *testing.T) {
	for key, safe := range map[string]bool{".Key": true, "slice .Key 23": false} {
		text := strings.Replace(fmt.Sprintf(sharedFile, `"127.0.0.1:1"`), "operations:", `operations:
  plain_txn:
    {method: POST, path: /, answers: *ok, items: x, item: {found: x, value: x},
     body: '{{range .Steps}}{{if eq .Op "get"}}{{.Key}}{{else}}{{`+key+`}}{{end}}{{end}}'}`, 1)
		if _, err := New(sut.Ref{Name: "store.yaml", Spec: text}); (err == nil) != safe {
			t.Errorf("writes to %s: got %v, want safe = %v", key, err, safe)
		}
	}
}

func TestAnUnsafeRequestThatTheExampleMissesIsNotSent(t *testing.T) {
	const put = `path: "/put/{{.Key}}", answers: *ok`
	for name, request := range map[string]string{
		"only some keys": `path: '/put/{{or (find "/([0-9]+)$" .Key) .Key}}', answers: *ok`,
		"a redirect": `path: "/get/{{.Key}}", ` +
			`answers: [{status: 200, is: fail, redirect: /put/other}, {status: 201, is: ok}]`,
	} {
		store := newSharedStore(t)
		store.file = strings.Replace(store.file, put, request, 1)
		before := store.list("")
		var aborted error
		_, c := store.beginRun(t, func(err error) { aborted = err })
		if err := c.Put(t.Context(), "s0/1", "v"); !sut.IsOwn(err) || aborted == nil {
			t.Errorf("%s: got %v, and the run ended with %v", name, err, aborted)
		}
		if diff := cmp.Diff(store.list(""), before); diff != "" {
			t.Errorf("%s: keys (-got +want):\n%s", name, diff)
		}
	}
}

func TestTheRequestsOfTheExamplesAreSafe(t *testing.T) {
	for _, name := range []string{"raftnode", "attach-docker", "attach-ssh"} {
		path := "../../../examples/" + name + ".yaml"
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		s, err := New(sut.Ref{Name: path, Spec: string(text), Nodes: 3})
		if err != nil {
			t.Fatal(err)
		}
		s.scope.choosePrefix()
		if err := s.scope.checkUsesPrefix(); err != nil {
			t.Error(err)
		}
	}
}
