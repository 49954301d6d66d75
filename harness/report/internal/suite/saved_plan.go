package suite

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/tested"
)

// SavedPlan is the plan of a failure, which later nights repeat until the failure is fixed.
type SavedPlan struct {
	// Failure is the title that the failure of System had when the plan was saved.
	System  string `json:"system,omitempty"`
	Failure string `json:"failure"`
	// Text is the content of the regression file, File its path, and Link the link to it from the
	// page of the suite.
	Text string `json:"text"`
	File string `json:"file,omitempty"`
	Link string `json:"link,omitempty"`
	// Shrunk is false if the plan is that of the run which showed the failure.
	Shrunk bool `json:"shrunk"`
	// The plan failed in ReplaysFailed of Replays new runs when it was saved.
	ReplaysFailed int `json:"replays_failed"`
	Replays       int `json:"replays"`
	// Needed is the number of passes that show a fix.
	Needed int `json:"needed"`
	// Entry is the text that makes the failure a known issue.
	Entry string `json:"entry,omitempty"`

	// [Suite.Remember] sets the other fields. They describe the nights before tonight.

	// Passed counts the passes since the failure last showed, with other inputs than FailedOn.
	Passed int `json:"passed,omitempty"`
	// FailedOn has the inputs with which the failure showed.
	FailedOn []tested.Input `json:"failed_on,omitempty"`
	// First, Last, SinceBuild, LastBuild and Known are as in [Failure].
	First      time.Time `json:"first,omitzero"`
	Last       time.Time `json:"last,omitzero"`
	SinceBuild string    `json:"since_build,omitempty"`
	LastBuild  string    `json:"last_build,omitempty"`
	Known      string    `json:"known,omitempty"`
	// NameTaken reports that another issue or entry had the name in Entry when the failure last
	// showed. An issue of that name then does not prove that Entry was pasted.
	NameTaken bool `json:"name_taken,omitempty"`
}

// NeedsPlan reports whether a failure of [Suite.Sum] broke a promise tonight, is not known, and has
// no saved plan.
func (s *Suite) NeedsPlan(f Failure) bool {
	return f.Outcome == failure.Invalid && len(f.Runs) > 0 && f.Known == "" &&
		!slices.ContainsFunc(s.Plans, func(p SavedPlan) bool { return f.owns(&p) })
}

// RunsWanted returns how many more runs of a plan could tell something tonight. That is 0 once the
// failure has shown, or the plan has passed often enough, even with a build that has the failure.
// Runs without a verdict may at most double the runs of a night.
func (s *Suite) RunsWanted(plan SavedPlan) int {
	f := ownerOf(&plan, s.sum([]SavedPlan{plan}))
	if len(f.Runs) > 0 {
		return 0
	}
	p := f.plan
	return max(min(p.Needed-p.passes()-p.unchanged, 2*p.Needed-p.made), 0)
}

// owns reports whether the plan was saved for the failure, under any of its names.
func (f *Failure) owns(p *SavedPlan) bool {
	return f.System == p.System && f.isSymptom(failure.Invalid, p.Failure)
}

// ownerOf returns the failure of a plan. all must come from [Suite.sum] with that plan.
func ownerOf(p *SavedPlan, all []Failure) *Failure {
	return &all[slices.IndexFunc(all, func(f Failure) bool { return f.owns(p) })]
}

// isPlanOf reports whether a run repeated the plan.
func (p *SavedPlan) isPlanOf(r *SuiteRun) bool {
	return r.System == p.System && r.PlanOf == p.Failure
}

// knownAs returns the name of the issue that excuses the failure although no run showed it, or "".
// That is the issue which explained it last, or the issue of its entry, unless it has expired.
func (p *SavedPlan) knownAs(issues []KnownIssue) string {
	for _, k := range issues {
		if k.Ended.IsZero() && (k.Name == p.Known || !p.NameTaken && p.isEntryOf(k)) {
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

// currentPlans returns the plans of the systems that are still in the suite.
func (s *Suite) currentPlans() []SavedPlan {
	return slices.DeleteFunc(slices.Clone(s.Plans), func(p SavedPlan) bool {
		return len(s.Runs) > 0 && len(s.Missing) == 0 &&
			!slices.ContainsFunc(s.Runs, func(r SuiteRun) bool { return r.System == p.System })
	})
}

// plansToCarry returns the plans that the next night needs, updated with tonight's runs. It marks
// the groups of the fixed plans in tonight, which is the summary of s.
func (s *Suite) plansToCarry(tonight *Night) (open []SavedPlan) {
	plans := s.currentPlans()
	failures := s.sum(plans)
	for _, p := range plans {
		switch f := ownerOf(&p, failures); {
		case len(s.Runs) == 0 && p.Last.IsZero():
			continue // another part saved it tonight
		case f.State == Fixed:
			for i := range tonight.Groups {
				g := &tonight.Groups[i]
				g.Fixed = g.Fixed || g.System == p.System && g.PlanOf == p.Failure
			}
			continue
		case len(f.Runs) > 0:
			p.recordFailure(s, f)
		default:
			p.Passed += f.progressOf(s, p).changed
		}
		open = append(open, p)
	}
	return open
}

// recordFailure records that f showed tonight. The inputs of the system's search count even if only
// the grid showed the failure, since the runs of the plan will have them.
func (p *SavedPlan) recordFailure(s *Suite, f *Failure) {
	p.Passed, p.Known, p.Last, p.LastBuild = 0, f.Known, s.Began, f.Build
	p.First, p.SinceBuild = f.First, cmp.Or(f.SinceBuild, f.Build)
	if f.State == New || f.First.IsZero() {
		p.First = s.Began
	}
	p.NameTaken = slices.ContainsFunc(s.Known, func(k KnownIssue) bool {
		return k.Ended.IsZero() && p.isEntryOf(k)
	}) || slices.ContainsFunc(s.Plans, func(o SavedPlan) bool {
		return o.System != p.System && o.entryName() == p.entryName()
	})
	p.FailedOn = slices.Clone(p.FailedOn)
	failedOn := newInputSet(p.FailedOn)
	for i := range s.Runs {
		r := &s.Runs[i]
		if r.System != p.System || !r.isFolded() && f.find(r, r.problems()) < 0 {
			continue
		}
		for _, in := range r.identity() {
			if failedOn.add(in) {
				p.FailedOn = append(p.FailedOn, in)
			}
		}
	}
}
