package night

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// This file reads what earlier releases have stored.

// hasMessage reports whether a failure is named after a message, such as that of a panic.
func hasMessage(name string) bool { return cause.ParseID(name).Message != "" }

// formerName is the name that an earlier release gave to a system's failure, often a shorter one.
type formerName struct{ system, name string }

// renameCandidate is a failure with a full name, including its message, that may be the same
// failure as a [formerName].
type renameCandidate struct {
	name string
	// night is the index of the night on which it occurred (higher is older), and runs counts its runs
	// there.
	night, runs int
	// inPlan reports that the plan which was saved under the former name showed it.
	inPlan bool
}

// isBetterThan reports whether c is more likely than o to be the failure that had the former name.
func (c renameCandidate) isBetterThan(o renameCandidate) bool {
	switch {
	case c.night != o.night:
		return c.night > o.night
	case c.inPlan != o.inPlan:
		return c.inPlan
	}
	return c.runs > o.runs
}

func (c renameCandidate) isExitOrOutage() bool {
	id := cause.ParseID(c.name)
	return cause.IsOutage(id.Kind) || strings.HasPrefix(id.Message, cause.ExitPrefix)
}

// updateFormerNames gives today's names to the failures that an earlier release recorded under
// another name, or without an error or a message. nights must begin with tonight, and is not
// modified. renamed maps each replaced name to the new name.
func updateFormerNames(nights []Night) (updated []Night, renamed map[formerName]string) {
	updated, renamed = slices.Clone(nights), map[formerName]string{}
	for _, formerNames := range []func(NightProblem) []string{
		recordedFormerNames, nameWithoutError, nameWithoutMessage,
	} {
		extendNames(updated, formerNames, renamed)
	}
	return updated, renamed
}

func recordedFormerNames(p NightProblem) []string { return p.Formerly }

func nameWithoutError(p NightProblem) []string {
	return []string{cause.ParseID(p.Failure).General().String()}
}

func nameWithoutMessage(p NightProblem) []string { return []string{cause.ParseID(p.Failure).Kind} }

// extendNames replaces the short failure names in older nights with the full names from
// [renameCandidates], and records each replacement in renamed. If the first night with the full
// name also has the short name, the names belong to two failures, and the short name stays.
// formerNames returns the names that an earlier release may have given to a problem's failure.
func extendNames(
	nights []Night, formerNames func(NightProblem) []string, renamed map[formerName]string,
) {
	for oldName, candidate := range renameCandidates(nights, formerNames) {
		if slices.ContainsFunc(nights[candidate.night].Groups, oldName.occursIn) {
			continue
		}
		if candidate.inPlan { // the plan may outlive all remembered nights with the former name
			renamed[oldName] = candidate.name
		}
		for i := candidate.night + 1; i < len(nights); i++ {
			groups := slices.Clone(nights[i].Groups)
			searched := slices.ContainsFunc(groups, func(g NightGroup) bool {
				return g.Search || g.PlanOf != ""
			})
			omitsMessage := hasMessage(candidate.name) && !hasMessage(oldName.name)
			if searched && omitsMessage && !candidate.isExitOrOutage() {
				continue // releases with searches omitted the message only for exits and outages
			}
			for j := range groups {
				if oldName.occursIn(groups[j]) {
					groups[j].rename(oldName.name, candidate.name)
					renamed[oldName] = candidate.name
				}
			}
			nights[i].Groups = groups
		}
	}
}

// occursIn reports whether a group has a problem under the former name.
func (n formerName) occursIn(g NightGroup) bool {
	return g.System == n.system &&
		slices.ContainsFunc(g.Problems, func(p NightProblem) bool { return p.Failure == n.name })
}

// renameCandidates returns the best candidate for each former name. It comes from the earliest
// night with full names, and is the failure that the former name's saved plan showed, or else the
// most frequent failure.
func renameCandidates(
	nights []Night, formerNames func(NightProblem) []string,
) map[formerName]renameCandidate {
	best := map[formerName]renameCandidate{}
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				for _, name := range formerNames(p) {
					oldName := formerName{g.System, name}
					c := renameCandidate{p.Failure, i, p.Runs, g.PlanOf == name}
					if name != c.name && c.isBetterThan(best[oldName]) {
						best[oldName] = c
					}
				}
			}
		}
	}
	return best
}

// rename renames a failure in a copy of the group's problems.
func (g *NightGroup) rename(from, to string) {
	newName := func(name string) string {
		if name == from {
			return to
		}
		return name
	}
	g.Problems = slices.Clone(g.Problems)
	for i := range g.Problems {
		p := &g.Problems[i]
		runsByCause := map[string]int{}
		for causeName, runs := range p.Under {
			runsByCause[newName(causeName)] = runs
		}
		p.Failure = newName(p.Failure)
		p.Under = runsByCause
	}
}

// upgrade converts the problems that an earlier release wrote, which counted each class of findings
// separately, to named failures.
func (g *NightGroup) upgrade() {
	if slices.ContainsFunc(g.Problems, func(p NightProblem) bool { return p.Failure != "" }) {
		return
	}
	old := g.Problems
	slices.SortStableFunc(old, func(a, b NightProblem) int {
		return failure.CompareCauses(a.problem(), b.problem())
	})
	g.Problems = nil
	for _, p := range old {
		if p.Class != "" {
			p.Failure = p.problem().Failure()
		}
		i := slices.IndexFunc(g.Problems, func(o NightProblem) bool {
			return o.Failure == p.Failure && o.Outcome == p.Outcome
		})
		if i >= 0 {
			g.Problems[i].Runs = max(g.Problems[i].Runs, p.Runs)
			continue
		}
		if len(g.Problems) > 0 && g.Problems[0].Outcome == p.Outcome && p.Failure != "" {
			p.Under = map[string]int{g.Problems[0].Failure: min(p.Runs, g.Problems[0].Runs)}
		}
		g.Problems = append(g.Problems, p)
	}
}

func (n *NightProblem) problem() *failure.Problem {
	return &failure.Problem{Checker: n.Checker, Property: n.Property, Class: n.Class,
		Outcome: n.Outcome}
}

// problems returns the problems of the run, sorted by [failure.SortProblems]. The first release
// recorded no problems, so for its runs they are derived from the reasons.
func (r *Run) problems() []failure.Problem {
	all := slices.Clone(r.Problems)
	if r.Problems != nil || r.Outcome == failure.Valid || r.Outcome == failure.NotRun {
		return failure.SortProblems(all)
	}
	if r.Outcome == failure.Failed {
		return []failure.Problem{failure.HarnessProblem(strings.Join(r.Why, "\n"))}
	}
	outcome := r.Outcome
	if outcome == failure.Known {
		outcome = failure.Invalid
	}
	for _, why := range r.Why {
		promise, text, _ := strings.Cut(why, ": ")
		all = append(all, failure.Problem{Property: promise, Outcome: outcome, Text: text,
			Known: strings.Join(r.Known, ", ")})
	}
	return all
}

// inputs returns what the run is known to have tested.
func (r *Run) inputs() []runfacts.Input {
	if r.Inputs == nil {
		return runfacts.OfBuilds(r.Group, r.Builds)
	}
	return r.Inputs
}

// Upgrade converts what an earlier release has stored.
func (s *Results) Upgrade() {
	for i := range s.Nights {
		for j := range s.Nights[i].Groups {
			s.Nights[i].Groups[j].upgrade()
		}
	}
	for i := range s.Plans {
		s.Plans[i].upgrade()
	}
}

// rateLine matches the failure rate in a regression file.
var rateLine = regexp.MustCompile(`(?m)^failure_rate: (.*)$`)

// upgrade sets the rate of a plan that release c25ebf3 saved, which stored the rate only in Text.
func (p *SavedPlan) upgrade() {
	if m := rateLine.FindStringSubmatch(p.Text); m != nil && p.Rate == (confidence.Rate{}) {
		p.Rate, _ = confidence.ParseRate(m[1]) // without a rate, Needed stays as it is
	}
}

// observed returns what a run of a saved plan says about its failure. Release c25ebf3 did not
// record that, so only its valid runs count as passes.
func (r *Run) observed() failure.Observation {
	switch {
	case r.Observed != "":
		return r.Observed
	case r.Outcome == failure.Valid:
		return failure.Passed
	}
	return failure.Inconclusive
}
