package followup

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Run is a run of a follow-up that has ended. Plan repeats it.
type Run struct {
	run.Result
	Plan run.Plan
}

// maxErrors is the number of runs in a row with an error of raftcheck itself that end a follow-up.
const maxErrors = 3

// track counts a job while it is in progress.
func (f *FollowUp) track(job *campaign.Job) *campaign.Job {
	f.running++
	job.HandlesErrors = true
	return job.Then(func(res run.Result) {
		f.running--
		if res.Outcome() != failure.Failed {
			f.errorsInARow = 0
		} else if f.errorsInARow++; f.errorsInARow == maxErrors {
			f.fail(fmt.Errorf("%d runs failed in a row: %w", maxErrors, res.Failure))
		}
	})
}

// fail stops the follow-up because of an error.
func (f *FollowUp) fail(err error) {
	f.result.Err, f.isStopped = cmp.Or(f.result.Err, err), true
}

// request returns a run of a plan, with another timing each time.
func (f *FollowUp) request(p run.Plan) (run.Request, error) {
	f.seed++
	return f.opts.Request(runOf(p, f.seed))
}

// runOf returns the rounds of a plan with the timing of a seed. A fault that has no effect does not
// make the run unknown, since its series learns which faults are needed.
func runOf(p run.Plan, seed uint64) run.Plan {
	p.OptionalFaults = campaign.KindsOf(p.Steps())
	return p.Unrolled(seed)
}

// job returns a run of a plan, or nil after an error. count receives the run, unless it was
// interrupted, or the budget cut it before it showed the failure.
func (f *FollowUp) job(p run.Plan, count func(Run)) *campaign.Job {
	q, err := f.request(p)
	if err != nil {
		f.fail(err)
		return nil
	}
	q.Follow(f.saved.Target)
	ended := func(res run.Result) {
		r := Run{res, q.Plan()}
		switch {
		case !res.Interrupted && (!res.Cut || f.shows(res)):
			count(r)
		case len(f.othersIn(res)) > 0: // not counted, but kept for its other failure
		default:
			f.discard(res)
			return
		}
		f.record(p, r)
	}
	return &campaign.Job{Request: q, Ended: ended, Interrupted: ended}
}

// shows reports whether a run showed the failure again.
func (f *FollowUp) shows(res run.Result) bool { return f.saved.Target.ShowsIn(res.Evidence()) }

// othersIn returns the other failures of a run that are not known issues.
func (f *FollowUp) othersIn(res run.Result) []failure.Problem {
	return slices.DeleteFunc(f.saved.Target.OthersIn(res.Evidence()),
		func(p failure.Problem) bool { return p.Known != "" })
}

// discard removes a run that ended early, and proves nothing.
func (f *FollowUp) discard(res run.Result) {
	if res.Cut {
		fmt.Fprintf(f.opts.Out, "the budget ran out while a run was %s\n", res.CutWhile)
	}
	campaign.RemoveRun(res)
}

// record prints a run of the plan p, and removes the run unless it has failed in some way.
func (f *FollowUp) record(p run.Plan, r Run) {
	word, where, isKept := "passes", "", true
	switch others := f.othersIn(r.Result); {
	case f.shows(r.Result):
		word, where = "fails", r.Dir
	case len(others) > 0:
		word, where = "other", r.Dir+"  "+render.Printable(failure.DisplayName(&others[0]))
		f.result.LastOther = r.Dir
	case r.Failure != nil:
		word = "error"
	case r.Outcome() == failure.Unknown:
		word, isKept = "", false
	default:
		isKept = false
	}
	f.result.Runs++
	fmt.Fprintf(f.opts.Out, "%3d  %-6s  %-8s %s\n", f.result.Runs, word, r.Outcome(),
		render.Printable(p.Outline()))
	if where != "" {
		fmt.Fprintf(f.opts.Out, "     %s\n", where)
	}
	if isKept {
		f.result.Failed = append(f.result.Failed, r)
	} else {
		campaign.RemoveRun(r.Result)
	}
}
