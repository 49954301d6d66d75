package docker

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// TestExamine checks a healthy machine. It must report the agent's capabilities and leave nothing
// behind.
func TestExamine(t *testing.T) {
	t.Parallel()
	e := testEngine(t)
	image := testImage(t, e)
	found := map[string]Finding{}
	for _, f := range e.Examine(t.Context(), func(context.Context) (string, error) {
		return image, nil
	}) {
		t.Logf("%+v", f)
		found[f.Name] = f
	}
	for _, name := range []string{"Docker engine", "tool image", "cut links",
		"pause and kill processes"} {
		if !found[name].OK {
			t.Errorf("%s: got %+v, want ok", name, found[name])
		}
	}
	// The probes of all processes on the engine belong to the run "doctor".
	probes, err := e.list(t.Context(), "doctor")
	must(t, err)
	for _, p := range probes {
		if p.labels[LabelOwner] == currentOwner().label() {
			t.Errorf("%s is left behind", p)
		}
	}
}

// TestExamineWithout checks that a missing tool image is reported with a hint.
func TestExamineWithout(t *testing.T) {
	e := testEngine(t)
	all := e.Examine(t.Context(), func(context.Context) (string, error) {
		return "", errors.New("no such thing")
	})
	last := all[len(all)-1]
	if last.OK || last.Optional || last.Hint == "" || !strings.Contains(last.Detail, "no such thing") {
		t.Errorf("without a tool image: got %+v, want it missing, with a hint", last)
	}
}

func TestRepeatedReasonIsShownOnce(t *testing.T) {
	got := OfAbility(wire.Ability{Name: "cut links",
		Missing: "not supported\nno file\nnot supported\n"})
	if want := "not supported; no file"; got.Detail != want {
		t.Errorf("got %q, want %q", got.Detail, want)
	}
}
