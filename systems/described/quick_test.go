package described

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// quickStore is a system with an option for quick elections.
const quickStore = `name: store
binary: /bin/store
options: {election: 1s}
quick: {election: 50ms}
node: {args: ["--election={{.Options.election}}"]}
port: 80
get: {path: "/{{path .Key}}", answers: [{status: [200], is: ok}]}
put: {method: PUT, path: "/{{path .Key}}", body: "{{.Value}}", answers: [{status: [200], is: ok}]}
`

func TestQuickOptionsFromFile(t *testing.T) {
	s, err := New(sut.Ref{Name: "store.yaml", Spec: quickStore})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string]string{"election": "50ms"}, s.Quick()); diff != "" {
		t.Error(diff)
	}
	quick, err := New(sut.Ref{Name: "store.yaml", Spec: quickStore, Options: s.Quick()})
	if err != nil {
		t.Fatal(err)
	}
	if args := quick.Command(sut.Node{ID: "n1"}, nil).Args; args[0] != "--election=50ms" {
		t.Errorf("it is started with %v", args)
	}
}

func TestQuickOptionsMustExist(t *testing.T) {
	spec := strings.Replace(quickStore, "quick: {election", "quick: {elections", 1)
	_, err := New(sut.Ref{Name: "store.yaml", Spec: spec})
	if err == nil || !strings.Contains(err.Error(), `quick: the system store has no option "elections"`) {
		t.Errorf("got %v", err)
	}
}
