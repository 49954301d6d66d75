package servicelevel

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestWorkIncludes(t *testing.T) {
	type ended struct {
		f, node string
		outcome history.Type
	}
	before := []ended{{"read", "n1", history.Ok}, {"read", "n2", history.Ok},
		{"write", "n1", history.Ok}, {"write", "n2", history.Fail}, {"acquire", "n1", history.Ok}}
	read := []ended{{"read", "n1", history.Ok}, {"read", "n2", history.Ok}}
	for _, c := range []struct {
		what          string
		now           []ended
		some, members bool
	}{
		{"nothing yet", nil, false, false},
		{"reads alone", read, false, false},
		{"a write and a lock at another leader", append(read,
			ended{"write", "n2", history.Ok}, ended{"acquire", "n2", history.Ok}), true, true},
		{"no lock, which is held or refused", append(read,
			ended{"write", "n2", history.Ok}, ended{"acquire", "n2", history.Fail}), false, false},
		{"one node does not read", []ended{{"read", "n1", history.Ok}, {"write", "n1", history.Ok},
			{"acquire", "n1", history.Ok}}, true, false},
		{"writes have no answer", append(read, ended{"write", "n1", history.Info},
			ended{"acquire", "n1", history.Ok}), false, false},
	} {
		var was, is Work
		for _, e := range before {
			was.Add(e.f, e.node, e.outcome)
		}
		for _, e := range c.now {
			is.Add(e.f, e.node, e.outcome)
		}
		if got := is.Includes(&was, nil); got != c.some {
			t.Errorf("%s: on any node: got %t", c.what, got)
		}
		if got := is.Includes(&was, []string{"n1", "n2"}); got != c.members {
			t.Errorf("%s: on all members: got %t", c.what, got)
		}
	}
}
