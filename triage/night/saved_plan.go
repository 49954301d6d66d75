package night

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// SavedPlan is the fault schedule and the settings that showed a failure. Later nights replay it
// until the failure is fixed.
type SavedPlan struct {
	// System is the system that failed. Failure is the title of the failure when the plan was saved.
	System  string   `json:"system,omitempty"`
	Failure cause.ID `json:"failure"`
	// Group is the combination that showed the failure. Its settings, as they are tonight, give the
	// build, the promises and the limits of the plan's runs.
	Group string `json:"group,omitempty"`
	// Evidence is the link from the page of the suite to the run that showed the failure.
	Evidence string `json:"evidence,omitempty"`
	// Text is the content of the regression file, File its path, and Link the link to it from the
	// page of the suite.
	Text string `json:"text"`
	File string `json:"file,omitempty"`
	Link string `json:"link,omitempty"`
	// Shrunk is false if the plan is that of the run which showed the failure.
	Shrunk bool `json:"shrunk"`
	// Unfinished reports that shrinking ran out of time. A later night goes on with it.
	Unfinished bool `json:"unfinished,omitempty"`
	// Draft is a smaller story that no replay has judged yet. Shrinking goes on from it.
	Draft json.RawMessage `json:"draft,omitempty"`
	// Story is the text of a shrunk story. Writes and Faults are what a shrunk plan needs, as far as
	// that is known.
	Story  string       `json:"story,omitempty"`
	Writes cause.Writes `json:"writes,omitempty"`
	Faults []string     `json:"faults,omitempty"`
	// The plan failed in ReplaysFailed of Replays new runs when it was saved.
	ReplaysFailed int `json:"replays_failed"`
	Replays       int `json:"replays"`
	// Reuse counts the replays by the kind of their containers, if the failure has shown only in
	// reused containers.
	Reuse *ledger.ReuseCheck `json:"only_in_reused_containers,omitempty"`
	// Record has the plan's rate and the passes of the nights before tonight.
	ledger.Record
	// Entry is the suggested YAML that the user can paste into the file of known issues. EntryFields
	// are its fields: all in which the failure's read has differed, on any night.
	Entry       string       `json:"entry,omitempty"`
	EntryFields cause.Fields `json:"entry_fields,omitempty"`

	// Blocked says why no run with tonight's settings can show a fix, or is empty. Close is the
	// command that closes the failure. Each night sets both anew.
	Blocked string `json:"blocked,omitempty"`
	Close   string `json:"close,omitempty"`
	// ReplayFlags give raftcheck replay the settings of tonight that File lacks.
	ReplayFlags []string `json:"replay_flags,omitempty"`
	// Replaces has the names of the plans that this plan has replaced tonight; see [Rename].
	Replaces []cause.ID `json:"replaces,omitempty"`

	// [Results.HandOn] sets the other fields. They describe the nights before tonight.

	// Example is from the night on which the failure last showed.
	Example Example `json:"example,omitzero"`
	Span
	// Known is as in [Failure].
	Known string `json:"known,omitempty"`
	// NameTaken reports that another issue or entry had the name in Entry when the failure last
	// showed. An issue of that name then does not prove that Entry was pasted.
	NameTaken bool `json:"name_taken,omitempty"`
}

// NeedsPlan reports whether a failure of [Results.Failures] broke a promise tonight, is not known,
// and has no saved plan.
func (s *Results) NeedsPlan(f Failure) bool {
	return f.Outcome == failure.Invalid && len(f.Runs) > 0 && f.Known == "" &&
		!slices.ContainsFunc(s.Plans, func(p SavedPlan) bool { return f.owns(&p) })
}

// NeedsBetterPlan reports whether the failure occurred tonight, and either has no working plan or
// has yet to be shrunk. A failure of one of the store's own reads is also shrunk to find the writes
// that it needs, which tell it apart from other bugs of the same read.
func (f *Failure) NeedsBetterPlan() bool {
	p := f.details.Plan
	if p == nil || len(f.Runs) == 0 || f.Known != "" {
		return false
	}
	lacksWrites := f.Sent != "" && f.Needs == ""
	return !f.HasWorkingPlan() || p.Unfinished || lacksWrites
}

// HasWorkingPlan reports whether the saved plan can reproduce a failure that occurred tonight. The
// result is false if the plan is blocked, if no replay failed when it was saved, or if it has
// passed often enough to suggest a fix.
func (f *Failure) HasWorkingPlan() bool {
	p := f.details.Plan
	if p == nil || p.Blocked != "" {
		return false
	}
	proof := f.details.Proof
	suggestsFix := proof.Replays.Failed == 0 && proof.VoidPasses() >= proof.PassesLeft()
	return p.ReplaysFailed > 0 && !suggestsFix
}

// owns reports whether the plan was saved for the failure, under any of its names.
func (f *Failure) owns(p *SavedPlan) bool {
	return f.System == p.System && f.includes(failure.Invalid, p.Failure)
}

// ownerOf returns the failure of a plan. all must come from [Results.failuresWith] with that plan.
func ownerOf(p *SavedPlan, all []Failure) *Failure {
	return &all[slices.IndexFunc(all, func(f Failure) bool { return f.owns(p) })]
}

// isPlanOf reports whether a run repeated the plan.
func (p *SavedPlan) isPlanOf(r *Run) bool {
	return r.System == p.System && r.PlanOf == p.Failure
}

// knownAs returns the name of the known issue that exempts the failure on a night on which no run
// showed it, or "". An issue qualifies if it explained the last occurrence, or if the user created
// it from p.Entry. Expired issues do not qualify.
func (p *SavedPlan) knownAs(issues []KnownIssue) string {
	for _, k := range issues {
		isFromEntry := !p.NameTaken && p.isEntryOf(k)
		if k.Ended.IsZero() && (k.Name == p.Known || isFromEntry) {
			return k.Name
		}
	}
	return ""
}

// entryName returns the name of the first issue in the entry.
func (p *SavedPlan) entryName() string {
	first, _, _ := strings.Cut(p.Entry, "\n")
	_, name, _ := strings.Cut(first, "name: ")
	if inner, ok := strings.CutPrefix(name, "'"); ok {
		return strings.ReplaceAll(strings.TrimSuffix(inner, "'"), "''", "'")
	}
	if inner, err := strconv.Unquote(name); err == nil {
		return inner
	}
	return name
}

// isEntryOf reports whether an issue has the name of the entry, perhaps after a ticket's number.
func (p *SavedPlan) isEntryOf(k KnownIssue) bool {
	name := p.entryName()
	return name != "" && (k.Name == name || strings.HasSuffix(k.Name, ": "+name))
}

// TracksPlans reports whether the night maintains the list of open failures. It does if it has a
// search, tests a running cluster, or has blocked plans, as when the search that found them was
// removed from the suite file.
func (s *Results) TracksPlans() bool {
	isBlocked := func(p SavedPlan) bool { return p.Blocked != "" }
	return s.Searches() || slices.ContainsFunc(s.Plans, isBlocked) ||
		slices.ContainsFunc(s.runs(), func(r *Run) bool { return r.Attached })
}

// plansToCarry returns the plans that the next night needs, updated with tonight's runs. It marks
// the groups of the fixed plans in tonight, which is the summary of s.
func (s *Results) plansToCarry(tonight *Night) (open []SavedPlan) {
	failures := s.failuresWith(s.Plans)
	for _, p := range s.Plans {
		p.Blocked, p.Close, p.ReplayFlags, p.Replaces = "", "", nil, nil
		if len(s.Runs) == 0 && p.Last.IsZero() {
			continue // another shard saved it tonight
		}
		f := ownerOf(&p, failures)
		round := s.roundOf(f, &p)
		p.Record = p.With(round, s.Branch)
		if round.IsShown() {
			p.recordFailure(s, f)
		} else if f.State == Fixed {
			for i := range tonight.Groups {
				g := &tonight.Groups[i]
				g.Fixed = g.Fixed || g.System == p.System && g.PlanOf == p.Failure
			}
			if p.Record = p.FixedOn(s.Branch); len(p.Branches) == 0 {
				continue
			}
		}
		open = append(open, p)
	}
	return open
}

// recordFailure records when and how f showed tonight.
func (p *SavedPlan) recordFailure(s *Results, f *Failure) {
	p.Known, p.Last, p.LastBuild = f.Known, s.Began, f.Build
	p.Evidence, p.Example = cmp.Or(f.Link, p.Evidence), f.details.Example
	p.Failure = f.Title // an earlier release may have saved the plan under another name
	p.First, p.SinceBuild = f.First, cmp.Or(f.SinceBuild, f.Build)
	if f.State == New || f.First.IsZero() {
		p.First = s.Began
	}
	byIssue := func(k KnownIssue) bool { return k.Ended.IsZero() && p.isEntryOf(k) }
	byPlan := func(o SavedPlan) bool { return o.System != p.System && o.entryName() == p.entryName() }
	p.NameTaken = slices.ContainsFunc(s.Known, byIssue) || slices.ContainsFunc(s.Plans, byPlan)
}

// IsPlanOfIssue reports whether a plan was saved for a failure that a known issue exempts.
func IsPlanOfIssue(p SavedPlan, k KnownIssue) bool { return p.Known == k.Name || p.isEntryOf(k) }
