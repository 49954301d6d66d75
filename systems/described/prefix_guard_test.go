package described

import (
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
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
		{"a shard after the key", `path: '/{{.Key}}', headers: {Shard: '` + number + `'}`, false},
		{"the number before the key in the path", `path: '/` + number + `/{{.Key}}'`, false},
		{"a hash of the key", `path: '/{{.Key}}?shard={{mod (crc32 .Key) 7}}'`, false},
		{"a field that only some keys have", `path: '/{{.Key}}{{if find "2$" .Key}}?all{{end}}'`, false},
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

// TestEachFieldMustHaveThePrefix puts random fields into requests of several formats. A request is
// safe if and only if no field has only a part of the key.
func TestEachFieldMustHaveThePrefix(t *testing.T) {
	safe := []string{`"7"`, `.Value`, `.Key`, `(b64 .Key)`, `(print "dir/" .Key)`,
		`(printf "%x" .Key)`}
	unsafe := []string{`(find "[0-9]+$" .Key)`, `(slice .Key 23)`, `(b64 (slice .Key 23))`}
	formats := []string{`{"a":"%s","b":%s,"c":["%s"]}`, `a=%s&b=%s&c=%s`, `<a>%s</a><b c="%s">%s</b>`,
		`INSERT INTO t VALUES (%s, %s, "%s")`, "%s\n%s %s"}
	places := []string{`path: /, body: '{{%s}}'`, `path: '/?q={{urlquery (%s)}}'`,
		`path: /, headers: {A: '{{%s}}'}`, `path: /, body: '{"row":{{json (%s)}}}'`}
	rng := rand.New(rand.NewPCG(1, 2))
	pick := func(from []string) string { return from[rng.IntN(len(from))] }
	for range 300 {
		fields, wantSafe := []string{".Key", pick(safe), pick(safe)}, rng.IntN(2) == 0
		if !wantSafe {
			fields[1] = pick(unsafe)
		}
		rng.Shuffle(len(fields), reflect.Swapper(fields))
		row := fmt.Sprintf("printf %q %s", pick(formats), strings.Join(fields, " "))
		request := fmt.Sprintf(pick(places), row)
		if rng.IntN(5) == 0 {
			request = fmt.Sprintf(`path: /, body: '{"row":"{{b64 (%s)}}"}'`, row)
		}
		text := strings.Replace(fmt.Sprintf(sharedFile, `"127.0.0.1:1"`), `path: "/put/{{.Key}}"`,
			request, 1)
		_, err := New(sut.Ref{Name: "store.yaml", Spec: text})
		if wantSafe && err != nil || !wantSafe && !strings.Contains(fmt.Sprint(err), " field ") {
			t.Errorf("%s: got %v, want safe = %v", request, err, wantSafe)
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
		path := "../../examples/" + name + ".yaml"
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

func TestMaintenanceIsSentOnlyIfTheRunAllowsIt(t *testing.T) {
	for _, allowed := range []bool{false, true} {
		store := newSharedStore(t)
		store.file += "maintenance: {compact: {method: PUT, path: /put/compacted, answers: *ok}}"
		var aborted error
		system, _ := store.beginRun(t, func(err error) { aborted = err })
		if allowed {
			system.Attached().AllowMaintenance()
		}
		err := system.Maintain(t.Context(), sut.Node{ID: "n2"}, "compact")
		if sent := len(store.list("compacted")) > 0; sent != allowed || (aborted == nil) != allowed {
			t.Errorf("allowed = %v: got sent = %v, %v, and the run ended with %v", allowed, sent, err,
				aborted)
		}
	}
}
