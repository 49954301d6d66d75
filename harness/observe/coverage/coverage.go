// Package coverage records which of a store's code has run. It never affects a verdict.
//
// Every node gets environment variables that make instrumented programs write to [Dir], which the
// node shares with its agent. Go programs write their counters only when they exit, so the agent
// also reads them from memory. Programs built by LLVM map their counters from a file. After a run,
// [Collect] fetches a [Set] from the agents, and a night (a run of a suite) adds up the sets of its
// runs.
package coverage

import (
	"cmp"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Set is the coverage of one or more runs. The zero value has no runs.
type Set struct {
	// Programs are the Go programs. Each build is a program of its own.
	Programs []*Program `json:"programs,omitempty"`
	Goals    Goals      `json:"goals,omitempty"`
	// Problems say why the coverage of an instrumented program is missing or incomplete.
	Problems []string `json:"problems,omitempty"`
	// RawProfiles has the contents of LLVM's profiles by file name, which identifies a program.
	RawProfiles map[string][]byte `json:"-"`
}

// Program is the coverage of a Go program.
type Program struct {
	// System names the store of which the program is a part.
	System string `json:"system"`
	Meta   *Meta  `json:"meta"`
	Runs   int    `json:"runs"`
	// FirstRun has for each block the number of the first run that executed it, or 0 if no run did.
	FirstRun []int `json:"first_run"`
}

// Goals holds the Antithesis assertions that at least one run should satisfy, by kind and message.
type Goals map[string]Goal

// Goal is an assertion that some run should satisfy.
type Goal struct {
	// Text names the assertion and its place.
	Text      string `json:"text"`
	Satisfied bool   `json:"satisfied"`
	// Undeclared says that the assertion is known only because it was evaluated.
	Undeclared bool `json:"undeclared,omitempty"`
}

// maxGoals bounds the goals of a store that puts values into the messages of its assertions.
const maxGoals = 10_000

// Record records the declaration or evaluation of an assertion, if the assertion is a goal.
func (g *Goals) Record(a antithesis.Assertion) {
	if a.IsGoal() {
		declaration := a
		declaration.Hit = false // the text must not depend on the outcome
		g.add(Goals{a.Kind() + " " + a.Message: {declaration.String(), a.Satisfied(), a.Hit}})
	}
}

func (g *Goals) add(more Goals) {
	for key, goal := range more {
		if *g == nil {
			*g = Goals{}
		}
		if old, ok := (*g)[key]; ok || len(*g) < maxGoals {
			(*g)[key] = Goal{cmp.Or(old.Text, goal.Text), old.Satisfied || goal.Satisfied,
				goal.Undeclared && (!ok || old.Undeclared)}
		}
	}
}

// IsEmpty reports whether no program was instrumented.
func (s *Set) IsEmpty() bool {
	return len(s.Programs)+len(s.Goals)+len(s.Problems)+len(s.RawProfiles) == 0
}

// Append adds runs that came after the runs of s.
func (s *Set) Append(later *Set) {
	s.add(later, func(p, o *Program, block int) int {
		if p.FirstRun[block] == 0 && o.FirstRun[block] != 0 {
			return p.Runs + o.FirstRun[block]
		}
		return p.FirstRun[block]
	})
}

// Join adds runs that were made at the same time as the runs of s, as by another shard. The run
// numbers of both sets are scaled as if their runs had been interleaved evenly.
func (s *Set) Join(other *Set) {
	s.add(other, func(p, o *Program, block int) (first int) {
		for _, part := range []*Program{p, o} {
			if n := part.FirstRun[block]; n != 0 {
				n = n * (p.Runs + o.Runs) / part.Runs
				first = min(cmp.Or(first, n), n)
			}
		}
		return first
	})
}

// add adds another set. firstRun combines the values that two programs have for a block.
func (s *Set) add(other *Set, firstRun func(p, o *Program, block int) int) {
	for _, o := range other.Programs {
		p := s.program(o.Meta)
		for block := range p.FirstRun {
			p.FirstRun[block] = firstRun(p, o, block)
		}
		p.System, p.Runs = cmp.Or(p.System, o.System), p.Runs+o.Runs
	}
	// Put the build under test first. It has more runs than the old build of an upgrade test.
	slices.SortStableFunc(s.Programs, func(a, b *Program) int { return b.Runs - a.Runs })
	s.Goals.add(other.Goals)
	s.addProblems(other.Problems...)
	for _, name := range slices.Sorted(maps.Keys(other.RawProfiles)) {
		s.addRawProfile(name, other.RawProfiles[name])
	}
}

// program returns the program with this metadata, which it adds if necessary.
func (s *Set) program(m *Meta) *Program {
	p := s.Find(m.ID)
	if p == nil {
		p = &Program{Meta: m, FirstRun: make([]int, m.Blocks)}
		s.Programs = append(s.Programs, p)
	}
	return p
}

// Find returns the program with this ID, or nil.
func (s *Set) Find(id string) *Program {
	for _, p := range s.Programs {
		if p.Meta.ID == id {
			return p
		}
	}
	return nil
}

func (s *Set) addProblems(texts ...string) {
	for _, text := range texts {
		s.Problems = collect.AppendUnique(s.Problems, text)
	}
}
