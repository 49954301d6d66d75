package run

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// panickingIssues panics while a report is made.
type panickingIssues struct{}

func (panickingIssues) File() string { return "" }

func (panickingIssues) Mark(*runreport.Report, config.Config) []failure.Problem { panic("oops") }

func TestAPanicInTheReportEndsOnlyItsRun(t *testing.T) {
	spec := fakeSpec(t, func(cfg *config.Config) { cfg.Fake = "local-reads" })
	synctest.Test(t, func(t *testing.T) {
		res := Do(t.Context(), Request{Spec: spec, Known: panickingIssues{}})
		if res.Outcome() != failure.Failed || !strings.Contains(res.Failure.Error(), "oops") {
			t.Errorf("got %v: %v", res.Outcome(), res.Failure)
		}
	})
}
