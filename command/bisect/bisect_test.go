package bisect

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
)

func TestRevisionsReplaceTheBuildThatFailed(t *testing.T) {
	for at, want := range map[time.Duration]string{time.Second: "old", 3 * time.Second: "new"} {
		p := &campaign.Plan{Config: config.Config{Binary: "old", UpgradeTo: "new"}}
		p.Evidence = runtest.Result(run.Request{}, &runreport.Report{Verdict: check.Invalid,
			Faults: []runreport.Fault{{Name: nemesis.UpgradeFault, From: 2 * time.Second, Op: 9}},
			Properties: []check.Result{{Validity: check.Invalid,
				Findings: []check.Finding{{Class: "node died", Time: at, Ops: []int64{8}}}}}}).Evidence()
		b := commitSearch{testsUpgrade: testsUpgrade(p)}
		if got := *b.binarySetting(&p.Config); got != want {
			t.Errorf("an exit at %v: the revisions replace %s, want %s", at, got, want)
		}
	}
}
