package night

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// This file follows a failure across a change of its name. A former name may cover several of
// today's failures, and only later nights show which, so it cannot be replaced when a file is read.

// formerName is the name that an earlier release gave to a system's failure, often a shorter one.
type formerName struct {
	system string
	name   cause.ID
}

// renameCandidate is a failure with a full name, including its message, that may be the same
// failure as a [formerName].
type renameCandidate struct {
	name cause.ID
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
	return cause.IsOutage(c.name.Kind) || strings.HasPrefix(c.name.Message, cause.ExitPrefix)
}

// updateFormerNames gives today's names to the failures that an earlier release recorded under
// another name, or without an error or a message. nights must begin with tonight, and is not
// modified. renamed maps each replaced name to the new name.
func updateFormerNames(nights []Night) (updated []Night, renamed map[formerName]cause.ID) {
	updated, renamed = slices.Clone(nights), map[formerName]cause.ID{}
	for _, formerNames := range []func(NightProblem) []cause.ID{
		recordedFormerNames, nameWithoutError, nameWithoutMessage,
	} {
		extendNames(updated, formerNames, renamed)
	}
	return updated, renamed
}

// renamedRecords returns the records of the night before the first, with the names that
// [updateFormerNames] has given to the nights. If two get the same name, the later one stays.
func renamedRecords(nights []Night, renamed map[formerName]cause.ID) (all []FailureRecord) {
	if len(nights) < 2 {
		return nil
	}
	lastFirst := func(a, b FailureRecord) int { return b.Last.Compare(a.Last) }
	for _, r := range slices.SortedStableFunc(slices.Values(nights[1].Records), lastFirst) {
		for range renamed { // a new name may have been replaced in turn
			former := formerName{r.System, r.Failure}
			remains := func(n Night) bool { return slices.ContainsFunc(n.Groups, former.occursIn) }
			if name, ok := renamed[former]; ok && !slices.ContainsFunc(nights, remains) {
				r.Failure = name
			}
		}
		kept := collect.FindOrAdd(&all, r, r.isFor)
		kept.FailedOn = collect.AppendUnique(slices.Clip(kept.FailedOn), r.FailedOn...)
	}
	return all
}

func recordedFormerNames(p NightProblem) []cause.ID { return p.Formerly }

func nameWithoutError(p NightProblem) []cause.ID { return []cause.ID{p.Failure.General()} }

func nameWithoutMessage(p NightProblem) []cause.ID { return []cause.ID{{Kind: p.Failure.Kind}} }

// extendNames replaces the short failure names in older nights with the full names from
// [renameCandidates], and records each replacement in renamed. If the first night with the full
// name also has the short name, the names belong to two failures, and the short name stays.
// formerNames returns the names that an earlier release may have given to a problem's failure.
func extendNames(
	nights []Night, formerNames func(NightProblem) []cause.ID, renamed map[formerName]cause.ID,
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
				return g.Search || !g.PlanOf.IsZero()
			})
			omitsMessage := candidate.name.Message != "" && oldName.name.Message == ""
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
	nights []Night, formerNames func(NightProblem) []cause.ID,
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
func (g *NightGroup) rename(from, to cause.ID) {
	newName := func(name cause.ID) cause.ID {
		if name == from {
			return to
		}
		return name
	}
	g.Problems = slices.Clone(g.Problems)
	for i := range g.Problems {
		p := &g.Problems[i]
		runsByCause := map[cause.ID]int{}
		for causeName, runs := range p.Under {
			runsByCause[newName(causeName)] = runs
		}
		p.Failure = newName(p.Failure)
		p.Under = runsByCause
	}
}
