package suitereport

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
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
)

// Schema is the version of the format of suite.json; see docs/reference/REPORT_JSON.md.
const Schema = 2

// Suite is the result of a suite of runs. As JSON it is suite.json.
type Suite struct {
	Schema int `json:"schema"`
	// Unhealed says how to heal the faults that were left in a running cluster, or is empty.
	Unhealed string `json:"unhealed,omitempty"`
	// Verdict is the overall outcome. Verdict is updated whenever the suite is written.
	Verdict failure.Outcome `json:"verdict"`
	night.Results
	// Dir is the directory of the suite's files.
	Dir string `json:"-"`
	// Seed is the seed of the suite, from which the seeds of its runs were generated.
	Seed uint64 `json:"seed"`
	// Interrupted reports that the user ended the suite early.
	Interrupted bool `json:"interrupted,omitempty"`
	// BudgetOK reports that runs for which the budget left no time do not make the suite unknown.
	BudgetOK bool `json:"budget_ok,omitempty"`
	// Started lists, for each system, the randomly chosen options and cluster sizes with which a
	// cluster has started successfully, tonight or on an earlier night.
	Started map[string][]string `json:"started,omitempty"`
	// Faults says which faults were available to the runs of each system. Earlier releases did not
	// store it.
	Faults night.Faults `json:"faults,omitempty"`
	// Notes are for the maintainer of the suite, for example about known issues that are out of date.
	Notes []string `json:"notes,omitempty"`
	// Scenarios lists the scenarios that searches try, with their counts.
	Scenarios []Scenario `json:"scenarios,omitempty"`
	// Coverage says which of the store's code has run; nil unless the store is instrumented.
	Coverage *coverage.Summary `json:"coverage,omitempty"`
	// Phases sums the phases of the runs of all searches.
	Phases []timing.Phase `json:"phases,omitempty"`
}

// Remember copies into s the state that carries over from last, the previous execution of the
// suite: the summaries of that night and of earlier nights, and the commits and plans of unfixed
// failures.
func (s *Suite) Remember(last *Suite) {
	next := last.HandOn()
	s.Nights, s.Plans, s.Started = next.Nights, next.Plans, last.Started
	s.Commits = append(s.Commits, next.Commits...)
}

// Tell copies the results of a run from its report into its row.
func Tell(r *night.Run, rep *runreport.Report) {
	r.Why, r.Ops, r.Repeat = runreport.VerdictReasons(rep), rep.Figures.Total.All(), rep.Run.Repeat
	r.Rate, r.P99, r.Replay = rep.Figures.Rate, rep.Figures.Total.P99, rep.Run.Replay
	r.Problems, r.Faults, r.Builds = rep.Evidence.Problems, 0, rep.Run.Builds
	r.Tested, r.Notices, r.Requests = rep.Tested, rep.Notices, night.RequestsOf(rep.Properties)
	for _, f := range rep.Figures.Faults {
		r.Faults += f.Installed
	}
	var found []check.Finding
	for _, row := range rep.Properties {
		if row.Validity == check.Invalid {
			found = append(found, row.Findings...)
		}
		if row.Checker == api.SameAsReference {
			r.HasReference = row.Details != nil
		}
	}
	if len(found) > 0 { // findings without a time come last
		r.Anomaly = failure.BriefWithTime(slices.MinFunc(found, func(a, b check.Finding) int {
			return cmp.Compare(cmp.Or(a.Time, history.Never), cmp.Or(b.Time, history.Never))
		}))
	}
}

// Summary returns the number of runs with each outcome, in one line.
func (s *Suite) Summary() string {
	count := s.Counts()
	return count.Runs.String() + render.Prefixed("; replays of saved plans: ", count.Replays.String())
}

// linesWorstFirst returns the lines of the table of runs, sorted by outcome with the worst first.
func (s *Suite) linesWorstFirst() []*night.Line {
	lines := s.Lines()
	slices.SortStableFunc(lines, func(a, b *night.Line) int {
		return failure.Rank(a.Outcome) - failure.Rank(b.Outcome)
	})
	return lines
}

// describeResult describes the result of a line of the table. It returns "" for a valid run of the
// matrix.
func describeResult(r *night.Line) string {
	switch {
	case r.IsFolded():
		return strings.Join(r.Why, "; ")
	case r.Outcome == failure.Valid:
		return ""
	case r.Outcome == failure.Known:
		return "known: " + strings.Join(r.Known, ", ")
	case r.Anomaly != "":
		return headlineOf(&r.Run)
	}
	reasons := r.Reasons()
	for i := range reasons {
		reasons[i] = phrase.FirstLine(reasons[i])
	}
	return strings.Join(reasons, "; ")
}

// headlineOf returns the headline of a run, or "" if it has no finding.
func headlineOf(r *night.Run) string {
	if causes := r.Causes(); len(causes) > 0 && causes[0].Headline != "" {
		return causes[0].Headline
	}
	return render.Prefixed("first anomaly: ", r.Anomaly) // a run of an earlier release
}

// failureJSON is a failure in suite.json.
type failureJSON struct {
	night.Failure
	Example         night.Example      `json:"example,omitzero"`
	NewSymptoms     []night.NewSymptom `json:"new_symptoms,omitempty"`
	GoodBuildFailed bool               `json:"good_build_failed,omitempty"`
	FindingSets     []night.FindingSet `json:"finding_sets,omitempty"`
	// Plan identifies the failure's saved plan by its [night.SavedPlan.Failure]. PlanPassed counts
	// the passed replays of that plan, including tonight's.
	Plan       cause.ID `json:"plan,omitzero"`
	PlanPassed int      `json:"plan_passed,omitempty"`
	ToDo       string   `json:"to_do,omitempty"`
	// Search includes tonight's runs.
	Search ledger.SearchEvidence `json:"search,omitzero"`
}

// WriteJSON writes suite.json.
func (s *Suite) WriteJSON(w io.Writer) error {
	whole := struct {
		Suite
		Failures []failureJSON   `json:"failures,omitempty"`
		Requests []night.Request `json:"requests,omitempty"`
	}{Suite: *s, Requests: s.Requests()}
	whole.Verdict, whole.Notes = s.Judge(), s.AllNotes()
	for _, f := range s.listedFailures() {
		j := failureJSON{Failure: f.Failure, Example: f.Details().Example,
			NewSymptoms:     f.Details().NewSymptoms,
			GoodBuildFailed: f.Details().GoodBuildFailed,
			FindingSets:     f.Details().Sets, ToDo: f.advice()}
		if f.Details().Plan != nil {
			j.Plan = f.Details().Plan.Failure
			if len(f.Runs) == 0 {
				j.PlanPassed, j.Search = f.Details().Proof.Passes, f.Details().Proof.Search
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
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	var s Suite
	if err := fileformat.Decode(data, &s); err != nil {
		return nil, err
	}
	if s.Schema != Schema || len(s.Runs) == 0 {
		return nil, errors.New("it contains no runs of a suite")
	}
	s.AddRecords()
	return &s, nil
}

// CurrentSchema returns [Schema].
func (*Suite) CurrentSchema() int { return Schema }

// Upgrade converts a suite of version 1.
func (s *Suite) Upgrade() {
	s.Schema = Schema
	s.Results.Upgrade()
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
				func(p night.SavedPlan) bool { return night.IsPlanOfIssue(p, k) }) {
				end = "; its saved plan decides whether it is fixed"
			}
			note = fmt.Sprintf("known issue %q did not occur in %d %s%s", k.Name, k.Possible,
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
