package described

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const statusFile = `name: s
port: 1
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
status: {path: /, answers: [{is: ok}], %s}
`

func TestAFieldThatCannotBeParsedDoesNotDiscardTheOthers(t *testing.T) {
	const templates = `leader: "{{.JSON.leader}}", term: "{{.JSON.term}}", digest: "{{.JSON.digest}}",
  commit: "{{.JSON.commit}}", applied: "{{.JSON.applied}}"`
	for fields, want := range map[string]sut.Status{
		`"term":2,"commit":5,"applied":4`:    {Term: 2, Commit: 5, Applied: 4, Digest: "d"},
		`"term":2,"commit":null,"applied":4`: {Term: 2, Applied: 4, Digest: "d"},
		`"term":2,"commit":5,"applied":-1`:   {Term: 2, Commit: 5, Unparsed: `applied "-1"`},
		`"term":2.5,"commit":-1,"applied":4`: {Applied: 4, Digest: "d",
			Unparsed: `term "2.5", commit "-1"`},
		`"term":true,"commit":5,"applied":4`: {Commit: 5, Applied: 4, Digest: "d",
			Unparsed: `term "true"`},
	} {
		body := `{"leader":"n2","digest":"d",` + fields + "}"
		want.ID, want.Leader, want.Role = "n1", "n2", "follower"
		requests := open(t, fmt.Sprintf(statusFile, templates), nil)
		n, _ := serve(t, requests, 200, body)
		program := open(t, fmt.Sprintf("name: p\nprogram: {command: [sed, -uE, %q]}",
			`s/^\{("id":[0-9]+).*/{\1,"status":`+body+"}/"), nil)
		for _, s := range []*System{requests, program} {
			got, err := s.Status(t.Context(), n)
			if diff := cmp.Diff(got, want); err != nil || diff != "" {
				t.Errorf("%s of the system %s: error %v, (-got +want):\n%s", body, s.Name(), err, diff)
			}
		}
	}
}

func TestAFailedTemplateFailsTheStatusOnlyIfTheNodeIsLeftUnknown(t *testing.T) {
	const fails = `"{{index .JSON.list 3}}"`
	for templates, wantErr := range map[string]bool{
		"role: leader, leader: " + fails:  false,
		"role: leader, version: " + fails: false,
		"term: '1', role: " + fails:       true,
		"applied: " + fails:               true,
	} {
		s := open(t, fmt.Sprintf(statusFile, templates), nil)
		n, _ := serve(t, s, 200, `{"list":[]}`)
		if st, err := s.Status(t.Context(), n); (err != nil) != wantErr || !wantErr && st.Unparsed == "" {
			t.Errorf("%s: got %+v, %v; want an error: %v", templates, st, err, wantErr)
		}
	}
}
