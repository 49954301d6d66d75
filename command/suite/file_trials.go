package suite

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
)

// fileTrial repeats a regression file on one system. The report has a row for each planned run, and
// each run that counts fills the next row.
type fileTrial struct {
	*trial.Trial
	night *suite
	// first is the first planned run, and unfilled are the planned runs whose rows are still empty.
	first    *suiteRun
	unfilled []*suiteRun
}

// fileTrials returns a trial for each regression file with runs to make. The file that has not run
// for the longest time comes first.
func (s *suite) fileTrials() (all []*fileTrial) {
	for _, r := range s.todo {
		if r.test == nil {
			continue
		}
		f := *collect.FindOrAdd(&all, &fileTrial{night: s, first: r},
			func(f *fileTrial) bool { return f.first.Group == r.Group })
		f.unfilled = append(f.unfilled, r)
	}
	request := explore.Requests(s.env)
	for _, f := range all {
		f.setUp(request)
	}
	slices.SortStableFunc(all, func(a, b *fileTrial) int {
		_, lastOfA := s.summary.LastRun(a.first.Group)
		_, lastOfB := s.summary.LastRun(b.first.Group)
		return lastOfA.Compare(lastOfB)
	})
	return all
}

// setUp creates f.Trial. Extra runs, which replace inconclusive runs, get numbers beyond the
// planned runs of all shards, and therefore new seeds.
func (f *fileTrial) setUp(request run.Requester) {
	test, planned := f.first.test, slices.Clone(f.unfilled)
	f.Trial = test.Trial(request)
	f.Needed, f.Row, f.Ended = len(planned), f.first.Run, f.recordRun
	nthRequest := f.Request
	f.Request = func(n int) (run.Request, error) {
		number := test.Runs + f.night.opts.Shard.runNumber(n)
		if n <= len(planned) {
			number = planned[n-1].Number
		}
		q, err := nthRequest(number)
		q.Identify = true
		return q, err
	}
}

// recordRun fills the next planned row with a run. But if the run could not have shown the failure,
// and nothing else went wrong, it gets an extra row that does not affect the verdict.
func (f *fileTrial) recordRun(r trial.Run) {
	s, row := f.night, r.Row
	row.Inputs = s.withGroups(f.first, r.Inputs)
	if !night.IsReplaced(row.Observed, row.Outcome) && len(f.unfilled) > 0 {
		row.Name, row.Number = f.unfilled[0].Name, f.unfilled[0].Number
		f.unfilled = f.unfilled[1:]
		if row.Observed == failure.Inconclusive { // it failed in another way, and used up a row
			f.Needed--
		}
		s.setRow(row)
		return
	}
	row.Group += ", replaced runs"
	row.Number = s.opts.Shard.runNumber(f.Status().Inconclusive)
	row.Name = fmt.Sprintf("%s run %d", row.Group, row.Number)
	s.summary.Runs = append(s.summary.Runs, row)
	fmt.Fprintf(s.env.Stderr, "an inconclusive run of %s does not count: %s\n",
		render.Printable(f.first.Group), render.Printable(row.WhyInconclusive))
}

// conclude says in the empty rows why their runs were not made, or removes the rows if the file
// does not need those runs.
func (f *fileTrial) conclude(ctx context.Context, until time.Time) {
	s := f.night
	if len(f.unfilled) == 0 {
		return
	}
	switch row := s.rowOf(f.unfilled[0].Name); {
	case f.Round().IsShown():
		f.removeRows(0)
	case f.Err != nil:
		resultfiles.FillRow(row, run.Result{Failure: f.Err}, s.opts.Out, nil)
		f.removeRows(1)
	case f.IsFutile():
		row.Outcome, row.Why = failure.Unknown, []string{f.Status().Shortfall()}
		row.Problems = []failure.Problem{{Outcome: failure.Unknown, Text: f.Status().Shortfall(),
			Property: f.first.FaultSet + ": too few runs could show its failure"}}
		f.removeRows(1)
	case ctx.Err() != nil:
		f.explainRows("the suite was interrupted before this run", false)
	case s.failedFast():
		f.explainRows(whyFailedFast, false)
	case !s.summary.Searches():
		f.explainRows(s.whyNoTime(until), true)
	default:
		f.addUpPasses()
	}
}

// addUpPasses concludes a file that ran out of time because the rest of the budget is reserved for
// the search. Passes from earlier nights count too. Otherwise a file for a rare failure, which
// needs many runs, would leave every night incomplete.
func (f *fileTrial) addUpPasses() {
	s, needed := f.night, f.first.test.Runs
	record := ledger.Record{Passed: s.summary.PassesOf(f.first.Group)}
	record.Needed = record.Passed + s.opts.Shard.share(max(needed-record.Passed, 0))
	var tonight ledger.Round
	for _, r := range s.summary.Runs {
		if r.Group == f.first.Group {
			tonight.Add(ledger.Entry{Result: r.Observed, Runs: 1})
		}
	}
	status := record.Status(tonight, "")
	if status.IsFixed() {
		f.removeRows(0)
		if status.NewPasses == 0 {
			s.addNote("%s was not run tonight, because the regression files run in rotation", f.first.Group)
		}
		return
	}
	f.removeRows(1)
	f.explainRows(fmt.Sprintf("%d of %s have passed; passes accumulate across nights, and a larger "+
		"--budget allows more runs", status.Passes,
		phrase.Count(needed, "required run")), true)
}

// removeRows removes the empty rows, except for the first keep rows.
func (f *fileTrial) removeRows(keep int) {
	surplus := map[string]bool{}
	for _, r := range f.unfilled[keep:] {
		surplus[r.Name] = true
	}
	f.night.summary.Runs = slices.DeleteFunc(f.night.summary.Runs,
		func(r night.Run) bool { return surplus[r.Name] })
	f.unfilled = f.unfilled[:keep]
}

func (f *fileTrial) explainRows(why string, outOfBudget bool) {
	for _, r := range f.unfilled {
		row := f.night.rowOf(r.Name)
		row.Why, row.OutOfBudget = []string{why}, outOfBudget
	}
}
