package described

import (
	"os"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const withFault = file + `
faults:
  slow:
    harms: [slows_node]
    inject: {method: PUT, path: "/fail/{{.Node.ID}}", body: on, answers: [{status: [204], is: ok}]}
    verify: {command: [/bin/sh, -c, 'echo "not $0"; test "$0" = n1', "{{.Node.ID}}"]}
    undo: {command: [/does/not/exist]}
`

func TestTheActionsOfAFault(t *testing.T) {
	s := open(t, withFault, nil)
	n1, asked := serve(t, s, 204, "")
	f := s.Faults()[0]
	if len(s.Maintenance()) > 0 {
		t.Errorf("the actions count as maintenance: %v", s.Maintenance())
	}
	if err := s.Maintain(t.Context(), n1, f.Inject); err != nil || *asked != "PUT /fail/n1 on" {
		t.Errorf("a request: got %q, %v", *asked, err)
	}
	if err := s.Maintain(t.Context(), n1, f.Undo); !sut.Definite(err) {
		t.Errorf("a command that does not start: got %v, want a definite error", err)
	}
	if _, err := os.Stat("/bin/sh"); err != nil {
		t.Skip("the command needs a shell")
	}
	if err := s.Maintain(t.Context(), n1, f.Verify); err != nil {
		t.Errorf("a command that succeeds: %v", err)
	}
	err := s.Maintain(t.Context(), sut.Node{ID: "n2"}, f.Verify)
	if err == nil || sut.Definite(err) || !strings.Contains(err.Error(), "not n2") {
		t.Errorf("a command that fails: got %v, want an unknown outcome with the output", err)
	}
}

func TestErrorsInAFault(t *testing.T) {
	const undo = "{command: [/does/not/exist]}"
	for _, tc := range []struct{ old, new, want string }{
		{"    undo:", "    #", `needs the keys "inject" and "undo"`},
		{"{command: [/does", "{path: /, command: [/does", "want either a request or a command"},
		{"/does/not/exist", `"{{.Key}}"`, "there is no .Key"},
		{undo, "{exec: []}", "want a list of a program"},
		{undo, `{exec: "{{.Key}}"}`, "there is no .Key"},
		{undo, "{exec: a, signal: HUP}", "write several actions as a list"},
		{undo, "{signal: STOP}", "want HUP, "},
		{undo, "{stop: true}", "want TERM or KILL"},
		{undo, "{stop: TERM}", "add ends_process"},
		{undo, "{start: {}}", "the node is running here"},
		{undo, "[{stop: TERM}, {signal: HUP}]", "the node is stopped here"},
		{"verify:", "verify: {signal: HUP} #", "must not change the node"},
		{undo, "{signal: HUP}\nattach: {endpoints: [127.0.0.1]}", "nodes that raftcheck starts itself"},
		{"[204], is: ok}]}", "[204], is: absent}]}", "want one of ok, fail, unknown"},
	} {
		wantValidationError(t, strings.Replace(withFault, tc.old, tc.new, 1), tc.want)
	}
}
