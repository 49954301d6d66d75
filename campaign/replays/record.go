// Package replays keeps, with a saved run, a [ledger.Record] for each of its failures. Every
// command that repeats the run's plan adds to it, and raftcheck replay proves a fix against it.
package replays

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Runs are the replays of a saved run's plan that one command has made on one build.
type Runs struct {
	// Saved is the saved run. Target is its failure, with what the replays have learned about it.
	Saved  failure.Run
	Target failure.Target
	Rate   confidence.Rate
	// Earlier is the record of the plan from before the saved run, if a night has one.
	Earlier ledger.Record

	// The other fields are zero where the replays were like the saved run. These are as in [Record].
	Setup, Runtime      string
	ExactTargets, Story bool
	Until               time.Duration
	// These say what was tested. Builds is empty if the other build is not known.
	OtherSystem, OtherBuild bool
	Builds                  []history.Build
}

// Record is what the replays of one length have shown under the same conditions.
type Record struct {
	conditions
	// Until is the time at which the plan was cut.
	Until time.Duration `json:"until_ns,omitempty"`
	// Optional are the kinds of fault without which the failure has shown, and Others is
	// [failure.Target.Others]. Both are from the replays that have failed least often.
	Optional []string   `json:"optional_faults,omitempty"`
	Others   []cause.ID `json:"other_failures,omitempty"`
	ledger.Record
}

// conditions must be the same for a rate to apply. Setup is [history.Header.Setup]. Story says that
// the runs sent the recorded requests.
type conditions struct {
	Setup        string `json:"setup,omitempty"`
	Runtime      string `json:"runtime,omitempty"`
	ExactTargets bool   `json:"exact_targets,omitempty"`
	Story        bool   `json:"story,omitempty"`
}

func (r *Runs) conditions() conditions {
	return conditions{r.Setup, r.Runtime, r.ExactTargets, r.Story}
}

// Book has the records of one failure of a saved run.
type Book struct {
	records []Record
	builds  []history.Build // of the saved run
	// original has the inputs of the saved run, unless that run has not failed.
	original ledger.Inputs
}

// NewBook returns a book without records. name is zero if the saved run has not failed.
func NewBook(name cause.ID, builds []history.Build) Book {
	b := Book{builds: builds}
	if !name.IsZero() {
		b.original = b.InputsOf(Runs{})
	}
	return b
}

// InputsOf returns what some runs have tested, or nil if their build is not known.
func (b Book) InputsOf(runs Runs) ledger.Inputs {
	inputs := ledger.InputsOf(runs.Builds)
	if !runs.OtherBuild {
		if inputs = ledger.InputsOf(b.builds); inputs == nil {
			inputs = ledger.InputsOf([]history.Build{{Digest: "original"}})
		}
	}
	if inputs == nil {
		return nil
	}
	return append(inputs,
		runfacts.Input{Kind: runfacts.SystemFile, Digest: strconv.FormatBool(runs.OtherSystem)})
}

// With returns the book after some runs.
func (b Book) With(runs Runs) Book {
	optional := slices.DeleteFunc(slices.Sorted(maps.Keys(runs.Saved.Faults)),
		func(kind string) bool { return slices.Contains(runs.Target.Faults, kind) })
	return b.with(runs, optional)
}

func (b Book) with(runs Runs, optional []string) Book {
	b.records = slices.Clone(b.records)
	if !runs.OtherBuild && runs.Rate.Failed == 0 {
		b.dropOutweighed(runs)
	}
	// The passes of earlier nights are left out, since a replay counts only its own.
	earlier := ledger.Record{Rate: runs.Earlier.Rate, Rates: runs.Earlier.Rates,
		Relapsed: runs.Earlier.Relapsed, FailedOn: runs.Earlier.FailedOn}
	r := collect.FindOrAdd(&b.records,
		Record{conditions: runs.conditions(), Until: runs.Until, Record: earlier},
		func(r Record) bool { return r.conditions == runs.conditions() && r.Until == runs.Until })
	if runs.Rate.Failed > 0 && (r.Needed == 0 || runs.Rate.Share() < r.LowestRate().Share()) {
		r.Optional, r.Others = optional, runs.Target.Others
	}
	r.Record = r.WithBuild(b.InputsOf(runs), runs.Rate, b.original)
	return b
}

// dropOutweighed forgets the runs of the original build, if as many have now passed. The plan may
// not fail on this machine at all.
func (b Book) dropOutweighed(passes Runs) {
	inputs, earlier := b.InputsOf(passes), 0
	for _, r := range b.records {
		if r.conditions == passes.conditions() {
			earlier += r.RateOf(inputs).Runs
		}
	}
	for i, r := range b.records {
		if r.conditions == passes.conditions() && earlier <= passes.Rate.Runs {
			b.records[i].Record = r.WithoutBuild(inputs)
		}
	}
}

// Baseline returns the record against which such runs prove a fix. A rate holds only for one length
// of the plan, so it takes the length for which a fix needs the most passes.
func (b Book) Baseline(runs Runs) (best Record) {
	failedOn := slices.Clone(b.original)
	for _, r := range b.records {
		if r.conditions != runs.conditions() {
			continue
		}
		if failedOn = collect.AppendUnique(failedOn, r.FailedOn...); r.Needed > best.Needed {
			best = r
		}
	}
	best.FailedOn = failedOn
	return best
}
