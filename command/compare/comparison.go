package compare

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// The verdicts of a comparison.
const noWorse, worse, tooFew = "no worse", "worse", "too few runs"

// verdicts has the outcome and the exit code of each verdict, and the decision as people read it.
var verdicts = map[string]struct {
	outcome                   outcome
	exitCode                  int
	withSearch, withoutSearch string
}{
	noWorse: {passed, exit.Valid, "MAY SHIP", "NEW is no worse"},
	worse:   {failed, exit.Invalid, "DO NOT SHIP", "NEW is WORSE"},
	tooFew:  {undecided, exit.Unknown, "NOT CLEARED to ship", "TOO FEW RUNS to tell"},
}

// significanceLevel is the accepted probability of a false alarm, for all metrics together.
const significanceLevel = 0.05

// comparison is the result of comparing two builds. docs/reference/REPORT_JSON.md describes its
// JSON.
type comparison struct {
	Schema int    `json:"schema"`
	Old    string `json:"old"`
	New    string `json:"new"`
	// OldBuild and NewBuild identify the programs; each is zero if no run has recorded it.
	OldBuild history.Build `json:"old_build,omitzero"`
	NewBuild history.Build `json:"new_build,omitzero"`
	// Decision is the verdict as people read it, and Reason the sentence that explains it.
	Decision string `json:"decision"`
	Reason   string `json:"reason"`
	// Pairs counts the plans for which both runs had a verdict, and Undecided the other plans.
	// PairsNeeded is the least number of pairs that can decide speed.
	Pairs       int `json:"pairs"`
	PairsNeeded int `json:"needed"`
	Undecided   int `json:"undecided"`
	// EndedEarly reports that the result was clear before all pairs ran.
	EndedEarly bool    `json:"early,omitempty"`
	Tolerance  float64 `json:"tolerance"`
	Margin     float64 `json:"margin"`
	// PairsPlanned is the maximum number of pairs. OutOfBudget reports that Budget left no time for a
	// run.
	PairsPlanned int           `json:"planned"`
	Budget       time.Duration `json:"budget_ns,omitempty"`
	OutOfBudget  bool          `json:"out_of_budget,omitempty"`
	// Verdict is "no worse", "worse" or "too few runs". Worse lists what NEW does worse, and Open
	// lists the reasons why the evidence is not enough.
	Verdict  string          `json:"verdict"`
	Worse    []string        `json:"worse"`
	Open     []string        `json:"open,omitempty"`
	Failures []failureChange `json:"failures,omitempty"`
	Promises []promiseChange `json:"promises"`
	Metrics  []metricChange  `json:"figures"`
	Failover *failoverResult `json:"failover"`
	// Known names the known issues that occurred.
	Known []string `json:"known,omitempty"`
	Notes []string `json:"notes,omitempty"`
	// Coverage is nil unless NEW is instrumented, and was searched.
	Coverage       *coverageOfNew `json:"coverage,omitempty"`
	*searchSummary                // nil without a search

	results     []result // the source of the verdict and of all formats, the most important first
	next        advice   // what the user should do; zero if NEW is no worse
	underFaults bool     // the pairs that measured speed had faults
}

// searchSummary has the fields that a search adds to the JSON of a comparison.
type searchSummary struct {
	// Answer says in one line whether NEW may ship, and Evidence lists the runs that support it.
	Answer      string            `json:"answer"`
	Evidence    string            `json:"evidence"`
	Seed        uint64            `json:"seed"`
	Search      runCount          `json:"search"`
	Upgrades    upgrades          `json:"upgrades"`
	Regressions []*regressionFile `json:"regressions,omitempty"`
}

func (r *comparison) hasSearch() bool { return r.searchSummary != nil }

// failureChange says in how many runs of each build a failure occurred. One failure may break
// several promises.
type failureChange struct {
	Name     cause.ID `json:"failure"`
	OldShown int      `json:"old_shown"`
	OldRuns  int      `json:"old_runs"`
	NewShown int      `json:"new_shown"`
	NewRuns  int      `json:"new_runs"`
	// Worse reports that NEW is shown to have the failure more often than OLD.
	Worse bool `json:"worse"`
	// Page is the report of a run that shows the failure, if possible a run of NEW.
	Page string `json:"page,omitempty"`
	// DisplayName is what people read instead of Name. Headline describes the failure in the run of
	// Page, and Replay is the command that replays that run.
	DisplayName string `json:"display_name"`
	// Field is set if the failure is only about this field of a read.
	Field    string `json:"field,omitempty"`
	Headline string `json:"headline,omitempty"`
	Replay   string `json:"replay,omitempty"`
	// OldMessage and NewMessage are set if the builds have different messages for what is probably
	// the same crash. They have the form of DisplayName.
	OldMessage string `json:"old_message,omitempty"`
	NewMessage string `json:"new_message,omitempty"`
	// KnownEntry is the YAML that accepts the failure as a known issue.
	KnownEntry string `json:"known_entry,omitempty"`

	// The other fields are set after a search, where the counts above are those of replays. Found
	// counts the other runs that showed the failure, and Undecided the replays that could not have
	// shown it. Origin is [finding.origin].
	Origin    string `json:"origin,omitempty"`
	Found     int    `json:"found,omitempty"`
	Undecided int    `json:"undecided,omitempty"`
	// Run is the directory of Page, and Upgrade reports that the run has an upgrade.
	Run     string `json:"run,omitempty"`
	Upgrade bool   `json:"upgrade,omitempty"`
	// KeepCommand is the command that makes a regression file of the failure.
	KeepCommand string `json:"keep,omitempty"`

	isNoVerdictReason bool   // see [finding]
	status            string // see [finding.status]
	whyUndecided      string // see [finding.whyUndecided]
}

// setExample makes the run in dir the example of the failure. p is the problem that the run
// reported. dir is empty if the run was not kept.
func (g *gate) setExample(f *failureChange, p failure.Problem, dir string) {
	f.Headline = headlineOf(p)
	if p.Failure() == f.Name && f.Field == "" {
		f.DisplayName = failure.DisplayName(&p)
	}
	if dir != "" {
		f.Replay = g.following(run.ReplayCommand(dir), p)
	}
}

// following adds flags to a command, so that it looks for the failure of p and accepts the known
// issues. If p is only a reason why a run had no verdict, no flag names it.
func (g *gate) following(command string, p failure.Problem) string {
	if p.Outcome == failure.Invalid {
		command += " " + failure.Flag(p.Failure())
	}
	return run.WithKnown(command, g.search.Known)
}

// promiseChange says in how many runs of each build a promise was broken, and in how many runs the
// promise was checked. PValue comes from Fisher's exact test.
type promiseChange struct {
	Property   string  `json:"property"`
	OldBroken  int     `json:"old_broken"`
	OldChecked int     `json:"old_judged"`
	NewBroken  int     `json:"new_broken"`
	NewChecked int     `json:"new_judged"`
	PValue     float64 `json:"chance"`
	Worse      bool    `json:"worse"`
	// Runs has the directory of a run that broke the promise, if possible a run of NEW.
	Runs []string `json:"runs,omitempty"`
}

// exitCode returns the exit code for the verdict.
func (r *comparison) exitCode() int { return verdicts[r.Verdict].exitCode }

// keptRuns returns the directories of the runs that show failures.
func (r *comparison) keptRuns() (dirs []string) {
	for _, f := range r.Regressions {
		dirs = append(dirs, f.Run)
	}
	for _, f := range r.Failures {
		if f.Page != "" {
			dirs = append(dirs, f.Run)
		}
	}
	return dirs
}
