package suite

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/class"
)

// anyCrash is the name of a crash without a message. Earlier releases gave it to every crash.
const anyCrash = string(class.NodeCrashed)

// isNamedCrash reports whether a failure is a crash that is named after its message.
func isNamedCrash(name string) bool { return strings.HasPrefix(name, anyCrash+": ") }

// nameOldCrashes returns the nights, tonight first, with a name for the panics that an earlier
// release recorded without their message. They get the name of the system's most frequent panic on
// the first night with such names. heirs has that name for each system in which it was given.
func nameOldCrashes(nights []Night) (named []Night, heirs map[string]string) {
	named, heirs = slices.Clone(nights), map[string]string{}
	for system, first := range firstNamedCrashes(nights) {
		for i := first.night + 1; i < len(named); i++ {
			named[i].Groups = slices.Clone(named[i].Groups)
			for j := range named[i].Groups {
				if g := &named[i].Groups[j]; g.System == system && g.nameCrash(first.name) {
					heirs[system] = first.name
				}
			}
		}
	}
	return named, heirs
}

// namedCrash is a crash on one night.
type namedCrash struct {
	name        string
	night, runs int
}

// firstNamedCrashes returns the most frequent crash of each system on its earliest night with a
// named crash.
func firstNamedCrashes(nights []Night) map[string]namedCrash {
	first := map[string]namedCrash{}
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				if c := first[g.System]; isNamedCrash(p.Failure) && (i > c.night || p.Runs > c.runs) {
					first[g.System] = namedCrash{p.Failure, i, p.Runs}
				}
			}
		}
	}
	return first
}

// nameCrash renames the panics that an earlier release recorded, and reports whether there were
// any. It copies what it changes.
func (g *NightGroup) nameCrash(name string) bool {
	if g.isFolded() || !slices.ContainsFunc(g.Problems, func(p NightProblem) bool {
		return p.Failure == anyCrash && p.Class != string(class.NodeDied)
	}) {
		return false
	}
	rename := func(old string) string {
		if old == anyCrash {
			return name
		}
		return old
	}
	g.Problems = slices.Clone(g.Problems)
	for i := range g.Problems {
		p, under := &g.Problems[i], map[string]int{}
		for by, runs := range p.under() {
			under[rename(by)] = runs
		}
		p.Failure, p.Under = rename(p.Failure), &under
	}
	return true
}
