package described

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestResponsesMayNameANodeByAnAlias(t *testing.T) {
	const text = `name: aliases
port: 1
leader_hint: "{{.Body}}"
get: {path: /, value: "{{.Body}}", answers: [{status: [200], is: fail}, {status: [201], is: ok}]}
put:
  method: PUT
  path: "/{{.Key}}/{{.Value}}"
  answers: [{status: [200], is: fail, redirect: "{{.Body}}"}, {status: [201], is: ok}]
status: {path: /, leader: "{{.Body}}", answers: [{status: [200], is: ok}]}
`
	for name, want := range map[string]sut.NodeID{"http://blue:9": "n2", "shared": "shared"} {
		s, err := New(sut.Ref{Name: "store.yaml", Spec: text,
			Aliases: [][]string{{"red", "shared"}, {"blue", "shared"}}})
		if err != nil {
			t.Fatal(err)
		}
		nodes := serveNodes(t, s, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, name)
		})
		if st, err := s.Status(t.Context(), nodes[0]); err != nil || st.Leader != want {
			t.Errorf("status names %s: got %q and %v, want %q", name, st.Leader, err, want)
		}
		kv := dial(t, s, nodes[0])
		_, err = kv.Get(t.Context(), "k")
		if got := kv.(interface{ Leader() sut.NodeID }).Leader(); got != want {
			t.Errorf("a refusal names %s: got %q and %v, want %q", name, got, err, want)
		}
		var lines []string
		err = kv.Put(record(t, &lines), "k", "1")
		if followed := strings.HasPrefix(lines[len(lines)-1], "n2 "); followed != (want == "n2") {
			t.Errorf("redirect to %s: got %v after %q", name, err, lines)
		}
	}
}
