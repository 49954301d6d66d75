package suite

import (
	"slices"

	"github.com/raftcheck/raftcheck/internal/cause"
)

// hasMessage reports whether a failure is named after a message, such as that of a panic.
func hasMessage(name string) bool { return cause.Kind(name) != name }

// crashKind is a failure of a system without its message, as earlier releases named it.
type crashKind struct{ system, name string }

// namedCrash is a failure with a message on one night.
type namedCrash struct {
	name        string
	night, runs int
}

// nameOldCrashes returns the nights, tonight first, with a message for the crashes that an earlier
// release recorded without it. They get the most frequent message of the first night with messages,
// unless crashes without a message went on. renamed has the names that were given.
func nameOldCrashes(nights []Night) (named []Night, renamed map[crashKind]string) {
	named, renamed = slices.Clone(nights), map[crashKind]string{}
	for kind, first := range firstNamedCrashes(nights) {
		if slices.ContainsFunc(nights[first.night].Groups, kind.occursIn) {
			continue
		}
		for i := first.night + 1; i < len(named); i++ {
			groups := slices.Clone(named[i].Groups)
			if slices.ContainsFunc(groups, func(g NightGroup) bool { return g.isFolded() }) {
				continue // no earlier release made this night
			}
			for j := range groups {
				if kind.occursIn(groups[j]) {
					groups[j].rename(kind.name, first.name)
					renamed[kind] = first.name
				}
			}
			named[i].Groups = groups
		}
	}
	return named, renamed
}

// occursIn reports whether a group has the crash without a message.
func (k crashKind) occursIn(g NightGroup) bool {
	return g.System == k.system &&
		slices.ContainsFunc(g.Problems, func(p NightProblem) bool { return p.Failure == k.name })
}

// firstNamedCrashes returns the most frequent crash of each kind, on the earliest night on which
// that kind had a message.
func firstNamedCrashes(nights []Night) map[crashKind]namedCrash {
	first := map[crashKind]namedCrash{}
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				kind := crashKind{g.System, cause.Kind(p.Failure)}
				if c := first[kind]; hasMessage(p.Failure) && (i > c.night || p.Runs > c.runs) {
					first[kind] = namedCrash{p.Failure, i, p.Runs}
				}
			}
		}
	}
	return first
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
		p, under := &g.Problems[i], map[string]int{}
		for by, runs := range p.under() {
			under[newName(by)] = runs
		}
		p.Failure, p.Under = newName(p.Failure), &under
	}
}
