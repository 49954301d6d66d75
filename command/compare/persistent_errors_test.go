package compare

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
)

func TestTheGateNotesTheErrorsThatOnlyNewKeepsLogging(t *testing.T) {
	logs := func(messages ...string) run.Result {
		res := run.Result{Report: new(runreport.Report)}
		for _, m := range messages {
			res.Report.Notices.Add(notice.Notice{Message: m, Example: m})
		}
		return res
	}
	g := newGate(run.Env{}, testBuilds(), Options{Search: true})
	g.search.Request = func(in run.Plan) (run.Request, error) {
		return run.Request{Spec: run.Spec{Config: in.Config}}, nil
	}
	seeded := run.Plan{Config: config.Config{Seed: 7}}
	if !g.recordNotices(newSide, seeded, logs("no snapshot", "no peer")) {
		t.Error("the first run with an error is not kept")
	}
	job := g.nextErrorCheck()
	if job == nil || job.Request.Config.Seed != 7 {
		t.Fatalf("got the job %+v, want a run of the same plan", job)
	}
	job.Ended(logs("no peer"))
	if text := textOf(g.evaluate(false)); !strings.Contains(text, `NEW kept logging "no snapshot"`) ||
		strings.Contains(text, "no peer") {
		t.Errorf("want a note on the snapshot, and none on the peer:\n%s", text)
	}
}
