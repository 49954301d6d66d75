package run

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// panickingIssues panics while a run is checked.
type panickingIssues struct{ KnownIssues }

func (panickingIssues) File() string { return "" }

func (panickingIssues) Apply(failure.Run) failure.Run { panic("oops") }

func TestAPanicInTheReportEndsOnlyItsRun(t *testing.T) {
	spec := fakeSpec(t, func(cfg *config.Config) { cfg.Fake = "local-reads" })
	synctest.Test(t, func(t *testing.T) {
		res := Do(t.Context(), Request{Spec: spec, Known: panickingIssues{}})
		if res.Outcome() != failure.Failed || !strings.Contains(res.Failure.Error(), "oops") {
			t.Errorf("got %v: %v", res.Outcome(), res.Failure)
		}
	})
}
