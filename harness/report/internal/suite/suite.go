package suite

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/internal/collect"
	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/phrase"
	"github.com/raftcheck/raftcheck/internal/tested"
)

// Suite is the result of a suite of runs. As JSON it is suite.json.
type Suite struct {
	Schema int `json:"schema"`
	// Verdict is the overall outcome. Verdict is updated whenever the suite is written.
	Verdict failure.Outcome `json:"verdict"`
	// File is the suite file, Shard the part of the suite that was run, such as "1/3".
	File  string `json:"file"`
	Shard string `json:"shard,omitempty"`
	// Dir is the directory of the suite's files.
	Dir string `json:"-"`
	// Missing names the missing parts of a merged suite.
	Missing []string `json:"missing,omitempty"`
	// Seed is the seed from which the new seeds were drawn.
	Seed  uint64        `json:"seed"`
	Began time.Time     `json:"began"`
	Took  time.Duration `json:"took_ns"`
	// Interrupted reports that the user ended the suite early.
	Interrupted bool `json:"interrupted,omitempty"`
	// BudgetOK reports that runs for which the budget left no time do not make the suite unknown.
	BudgetOK bool `json:"budget_ok,omitempty"`
	// Failures summarizes what failed and what was fixed. It is updated whenever the suite is
	// written.
	Failures []Failure `json:"failures,omitempty"`
	// Runs are in the order in which they were planned.
	Runs []SuiteRun `json:"runs"`
	// Plans are the saved plans of the failures that were not fixed when the night began.
	Plans []SavedPlan `json:"plans,omitempty"`
	// Totals counts the runs by outcome if Runs does not have a row for each. raftcheck itself
	// leaves it empty.
	Totals map[failure.Outcome]int `json:"-"`
	// Notes are for the maintainer of the suite, for example about known issues that are out of date.
	Notes []string `json:"notes,omitempty"`
	// Owners say who is responsible for which failures; the first match counts.
	Owners []Owner `json:"owners,omitempty"`
	// Commits are the commits that introduced failures, as far as they are known.
	Commits []Commit `json:"commits,omitempty"`
	// Known says how often each known issue of the suite occurred.
	Known []KnownIssue `json:"known_issues,omitempty"`
	// Nights are the remembered earlier nights, the latest first.
	Nights []Night `json:"nights,omitempty"`
	// Scenarios is the table that a search goes through.
	Scenarios []Scenario `json:"scenarios,omitempty"`
	// Controls has the latest result of each control, which may be from an earlier night.
	Controls []Control `json:"controls,omitempty"`
}

// SuiteRun is one run of a suite.
type SuiteRun struct {
	// Name is unique in the suite.
	Name string `json:"name"`
	// Group is the name without the seed. System, Workload and FaultSet are its parts, as the suite
	// file names them. Number distinguishes the runs of a group, starting with 1, and is the same
	// each night.
	Group    string `json:"group"`
	System   string `json:"system,omitempty"`
	Workload string `json:"workload,omitempty"`
	FaultSet string `json:"fault_set,omitempty"`
	Seed     uint64 `json:"seed,omitempty"`
	Number   int    `json:"number,omitempty"`
	// Search reports that a search drew the run. Most such runs have no Dir, since it was removed.
	Search bool `json:"search,omitempty"`
	// PlanOf is the [SavedPlan.Failure] of the plan that the run repeated, if any.
	PlanOf string `json:"plan_of,omitempty"`
	// Place says why the run has its position in the order.
	Place   string          `json:"place,omitempty"`
	Outcome failure.Outcome `json:"outcome"`
	// OutOfBudget reports that the budget left no time for the run.
	OutOfBudget bool `json:"out_of_budget,omitempty"`
	// Cut reports that the budget ended the run early, so that it rules out no failure.
	Cut bool `json:"cut,omitempty"`
	// Why explains the outcome, with a line for each promise. Known names the known issues that
	// occurred.
	Why      []string          `json:"why,omitempty"`
	Known    []string          `json:"known,omitempty"`
	Problems []failure.Problem `json:"problems,omitempty"`
	// Builds identifies the builds that were tested, as [runreport.Run] does.
	Builds []history.Build `json:"builds,omitempty"`
	// Inputs identify all that was tested. Earlier releases have none.
	Inputs []tested.Input `json:"inputs,omitempty"`
	// Ops is the number of operations, and Faults is the number of installed faults.
	Ops    int `json:"ops,omitempty"`
	Faults int `json:"faults,omitempty"`
	// Tested says what happened in the run. It is nil in the rows of earlier releases.
	Tested *runreport.Tested `json:"tested,omitempty"`
	// Rate is the number of successful operations a second, and P99 is the 99th percentile of their
	// latency.
	Rate float64       `json:"rate_hz,omitempty"`
	P99  time.Duration `json:"p99_ns,omitempty"`
	// Anomaly is the first violation of a promise in the run.
	Anomaly string `json:"anomaly,omitempty"`
	// Dir is the run directory, Link the link to it from the page of the suite.
	Dir  string `json:"dir,omitempty"`
	Link string `json:"link,omitempty"`
	// Replay and Repeat are the commands in [runreport.Run].
	Replay string        `json:"replay,omitempty"`
	Repeat string        `json:"repeat,omitempty"`
	Took   time.Duration `json:"took_ns,omitempty"`
	// TimeLimit is how long the clients were meant to work. First reports that this was the first run
	// of its system, which builds the programs and images that later runs reuse.
	TimeLimit time.Duration `json:"time_limit_ns,omitempty"`
	First     bool          `json:"first,omitempty"`
}

// Tell fills the row from the report of the run.
func (r *SuiteRun) Tell(rep *runreport.Report) {
	r.Why, r.Ops, r.Repeat = runreport.VerdictReasons(rep), rep.Figures.Total.All(), rep.Run.Repeat
	r.Rate, r.P99, r.Replay = rep.Figures.Rate, rep.Figures.Total.P99, rep.Run.Replay
	r.Problems, r.Faults, r.Builds = runreport.ProblemsOf(rep), 0, rep.Run.Builds
	r.Tested = rep.Tested
	for _, f := range rep.Figures.Faults {
		r.Faults += f.Installed
	}
	var found []check.Finding
	for _, row := range rep.Properties {
		if row.Validity == check.Invalid {
			found = append(found, row.Findings...)
		}
	}
	if len(found) > 0 { // findings without a time come last
		r.Anomaly = failure.Headline(slices.MinFunc(found, func(a, b check.Finding) int {
			return cmp.Compare(cmp.Or(a.Time, history.Never), cmp.Or(b.Time, history.Never))
		}))
	}
}

// Fail marks the run as failed for these reasons.
func (r *SuiteRun) Fail(why ...string) {
	r.Why, r.Problems = why, []failure.Problem{failure.FailedBy(strings.Join(why, "\n"))}
}

// Explain marks problems as known issues. by returns the name of the issue that explains the
// findings of a checker, or "".
func (r *SuiteRun) Explain(by func(checker string) string) {
	for i := range r.Problems {
		if p := &r.Problems[i]; p.Outcome == failure.Invalid {
			p.Known = by(p.Checker)
		}
	}
}

// Count returns the number of runs with this outcome.
func (s *Suite) Count(o failure.Outcome) (n int) {
	for _, r := range s.Runs {
		if r.Outcome == o {
			n++
		}
	}
	return n
}

// Judge returns the outcome of the suite: the worst outcome of its runs, ignoring known issues.
// Runs that were not made leave the suite unknown, or [CutShort] if only the budget was the reason.
//
// A search counts as one run, which is unknown if most of its runs are. The suite is also unknown
// while a failure with a saved plan is neither known nor shown to be fixed, and while a missed
// control is not accepted.
func (s *Suite) Judge() failure.Outcome {
	count, cut, lines := map[failure.Outcome]int{}, 0, 0
	for _, l := range s.lines() {
		if l.isUndecidedPlan() {
			continue
		}
		lines++
		count[l.Outcome]++
		if l.Outcome == failure.NotRun && l.OutOfBudget {
			cut++
		}
	}
	switch {
	case count[failure.Invalid] > 0:
		return failure.Invalid
	case count[failure.Failed] > 0:
		return failure.Failed
	case count[failure.Unknown] > 0, count[failure.NotRun] > cut, len(s.Missing) > 0,
		cut == lines, len(s.doubts()) > 0:
		return failure.Unknown
	case cut > 0:
		return failure.CutShort
	}
	return failure.Valid
}

// doubts returns the reasons for which controls, searches and saved plans leave the suite unknown.
func (s *Suite) doubts() []string {
	all := s.missedControls()
	for _, l := range s.lines() {
		switch {
		case l.Search && l.Outcome == failure.NotRun:
			all = append(all, l.Name+" made no run: "+l.brief())
		case l.Search && l.Outcome == failure.Unknown:
			all = append(all, l.Name+" is unknown after "+l.brief())
		}
	}
	if len(s.Plans) == 0 {
		return all
	}
	for _, f := range s.Sum() {
		if f.isUnresolved() {
			all = append(all, f.Name()+" did not occur, but is not shown to be fixed")
		}
	}
	return all
}

// Summary returns the number of runs with each outcome, in one line.
func (s *Suite) Summary() string {
	count := map[failure.Outcome]int{}
	for _, o := range []failure.Outcome{failure.Valid, failure.Known, failure.Invalid, failure.Unknown, failure.Failed, failure.NotRun} {
		count[o] = max(s.Count(o), s.Totals[o])
	}
	return listOutcomes(count)
}

// worstFirst returns the lines in the order of the report, those that need attention first.
func (s *Suite) worstFirst() []*line {
	lines := s.lines()
	slices.SortStableFunc(lines, func(a, b *line) int {
		return failure.Rank(a.Outcome) - failure.Rank(b.Outcome)
	})
	return lines
}

// brief describes the result of a run in one line. It returns "" for a valid run of the grid.
func (r *SuiteRun) brief() string {
	switch {
	case r.isFolded():
		return strings.Join(r.Why, "; ")
	case r.Outcome == failure.Valid:
		return ""
	case r.Outcome == failure.Known:
		return "known: " + strings.Join(r.Known, ", ")
	case r.Anomaly != "":
		return "first anomaly: " + r.Anomaly
	}
	return phrase.Truncate(strings.Join(r.reasons(), "; "), 200)
}

// reasons explains the outcome of the run. A run that was not made always has a reason, even if the
// suite ended before a reason was recorded.
func (r *SuiteRun) reasons() []string {
	if r.Outcome == failure.NotRun && len(r.Why) == 0 {
		return []string{"it was not run yet, or the suite ended before it"}
	}
	return slices.Concat(r.Known, r.Why)
}

// failureJSON is a failure in suite.json.
type failureJSON struct {
	Failure
	NewSymptoms     []newSymptom `json:"new_symptoms,omitempty"`
	GoodBuildFailed bool         `json:"good_build_failed,omitempty"`
	FindingSets     []findingSet `json:"finding_sets,omitempty"`
	// Plan is the [SavedPlan.Failure] of its plan. PlanPassed includes tonight's passes.
	Plan       string `json:"plan,omitempty"`
	PlanPassed int    `json:"plan_passed,omitempty"`
	ToDo       string `json:"to_do,omitempty"`
}

// WriteJSON writes suite.json.
func (s *Suite) WriteJSON(w io.Writer) error {
	whole := struct {
		Suite
		Failures []failureJSON `json:"failures,omitempty"`
	}{Suite: *s}
	whole.Verdict, whole.Notes = s.Judge(), s.AllNotes()
	for _, f := range s.Sum() {
		j := failureJSON{Failure: f, NewSymptoms: f.newSymptoms, GoodBuildFailed: f.goodBuildFailed,
			FindingSets: f.sets, ToDo: f.advice()}
		if f.plan != nil {
			if j.Plan = f.plan.Failure; len(f.Runs) == 0 {
				j.PlanPassed = f.plan.passes()
			}
		}
		whole.Failures = append(whole.Failures, j)
	}
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", " ")
	return enc.Encode(&whole)
}

// ReadSuite reads suite.json.
func ReadSuite(r io.Reader) (*Suite, error) {
	var s Suite
	if err := json.NewDecoder(r).Decode(&s); err != nil {
		return nil, err
	}
	if s.Schema != runreport.Schema {
		return nil, fmt.Errorf("its schema is %d; this raftcheck reads %d", s.Schema, runreport.Schema)
	}
	if len(s.Runs) == 0 {
		return nil, errors.New("there is no run in it")
	}
	for i := range s.Nights {
		for j := range s.Nights[i].Groups {
			s.Nights[i].Groups[j].upgrade()
		}
	}
	return &s, nil
}

// KnownIssue summarizes how often a known issue occurred in a suite.
type KnownIssue struct {
	Name string `json:"name"`
	// Ended is the last day on which the issue excused failures. It is zero unless the issue has
	// expired.
	Ended time.Time `json:"ended,omitzero"`
	// Possible counts the runs in which the issue could have occurred, and Seen counts the runs in
	// which it did occur.
	Possible int `json:"possible"`
	Seen     int `json:"seen"`
}

// AllNotes returns the notes of the suite, and a note for each known issue that is out of date.
func (s *Suite) AllNotes() []string {
	all := slices.Clone(s.Notes)
	for _, k := range s.Known {
		var note string
		switch {
		case !k.Ended.IsZero():
			note = fmt.Sprintf("known issue %q expired on %s: it no longer excuses failures", k.Name,
				k.Ended.Format(time.DateOnly))
		case k.Seen == 0 && k.Possible > 0:
			end := ": is it fixed?"
			if slices.ContainsFunc(s.Plans,
				func(p SavedPlan) bool { return p.Known == k.Name || p.isEntryOf(k) }) {
				end = "; its saved plan decides whether it is fixed"
			}
			note = fmt.Sprintf("known issue %q did not show in %d %s%s", k.Name, k.Possible,
				render.Plural(k.Possible, "run"), end)
		case k.Seen == 0:
			note = fmt.Sprintf("known issue %q matches no run of this suite", k.Name)
		default:
			continue
		}
		all = collect.AppendUnique(all, note)
	}
	return all
}

// Title returns the name of the run without the seed, which is the same each night.
func (r *SuiteRun) Title() string {
	switch {
	case r.Number > 1:
		return fmt.Sprintf("%s, run %d", r.Group, r.Number)
	case r.Number == 1:
		return r.Group
	case r.System != "": // a search of an earlier release has no groups
		return strings.TrimSpace(r.System + " " + r.Workload)
	}
	return r.Name // a suite that the first release wrote
}
