package explore

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/focus"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/explore/scenario"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/nemesis"
)

// focusedRuns generates the runs that repeat one to three faults densely; see package focus. They
// give races many chances. The zero value is ready for use.
type focusedRuns struct {
	// tried counts the runs with each pair of successive faults.
	tried map[[2]string]int
}

// One in focusedOneIn of the runs without scenarios is focused.
const focusedOneIn = 3

// allowsFocusedRuns reports whether the user has left the timing of faults to the search, and a run
// has time for enough rounds.
func (s Space) allowsFocusedRuns() bool {
	isTimed := func(f nemesis.Fault) bool {
		return strings.Contains(nemesis.Spec(f), ":when=") || strings.Contains(nemesis.Spec(f), ":for=")
	}
	b := runBuilder{Space: s}
	return !slices.ContainsFunc(timingSettings, s.isFixed) && s.Base.UpgradeTo == "" &&
		!slices.ContainsFunc(s.Faults, isTimed) && !s.isFixed("time-limit") &&
		b.planTime() >= minFocusedElections*b.electionTimeout()
}

// The rounds of a focused run take from minFocusedElections to focusedElections election timeouts.
const minFocusedElections, focusedElections = 10, 25

// generate returns the settings and the plan of the nth run.
func (r *focusedRuns) generate(space Space, n int) run.Input {
	b := space.newRunBuilder(rand.New(rand.NewPCG(space.Base.Seed, uint64(n))), true)
	election := b.electionTimeout()
	t := b.fitFaults(faultTiming{}, focusedElections*election)
	b.prefersLeader = oneIn(b.rng, 3)
	longest := (t.to - t.from) / 10 // so that at least two rounds fit
	c := focus.Candidate{Config: b.cfg, RepeatFor: t.to - t.from,
		Pause: min(logUniform(b.rng, election/6, election), longest)}
	at := t.from
	for _, f := range r.chooseFaults(b) {
		duration := min(logUniform(b.rng, election/6, 3*election/2), longest)
		c.Steps = append(c.Steps, b.generateStep(f, at, duration))
		// The next fault begins during this fault, or soon after its heal.
		at += time.Duration(1.5 * b.rng.Float64() * float64(duration))
	}
	plan := c.Loop().Plan(b.rng.Uint64())
	plan.Steps = append(b.generateBackground(t), plan.Steps...)
	plan = scenario.End(plan, b.cluster(), b.rng)
	return run.Input{Config: b.completeSettings(&plan, b.cfg.TimeLimit), Plan: &plan}
}

// chooseFaults returns the least tried of a few random combinations of faults.
func (r *focusedRuns) chooseFaults(b *runBuilder) []nemesis.Fault {
	const draws = 4
	size, drawn := oneOf(b.rng, 1, 2, 2, 3, 3), make([][]nemesis.Fault, draws)
	for i := range drawn {
		classes := b.chooseFaultClasses(b.Faults)
		for _, class := range b.rng.Perm(len(classes))[:min(size, len(classes))] {
			drawn[i] = append(drawn[i], oneOf(b.rng, classes[class]...))
		}
	}
	chosen := slices.MinFunc(drawn,
		func(a, b []nemesis.Fault) int { return cmp.Compare(r.timesTried(a), r.timesTried(b)) })
	if r.tried == nil {
		r.tried = map[[2]string]int{}
	}
	for _, pair := range pairsOf(chosen) {
		r.tried[pair]++
	}
	return chosen
}

func (r *focusedRuns) timesTried(faults []nemesis.Fault) (n int) {
	for _, pair := range pairsOf(faults) {
		n += r.tried[pair]
	}
	return n
}

// pairsOf returns the names of each fault and the next. Rounds repeat, so the first fault follows
// the last.
func pairsOf(faults []nemesis.Fault) (pairs [][2]string) {
	for i, f := range faults {
		pairs = append(pairs, [2]string{f.Name(), faults[(i+1)%len(faults)].Name()})
	}
	return pairs
}
