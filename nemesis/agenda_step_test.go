package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

var successors = map[stage][]stage{
	toInject:     {injecting, finished},
	injecting:    {toHeal},
	toHeal:       {healing},
	healing:      {finished, toInject, toHealAgain},
	toHealAgain:  {healingAgain, finished},
	healingAgain: {finished, toInject, toHealAgain},
	finished:     {toHealAgain},
}

// move is a change of the stage of a step.
type move struct{ from, to stage }

// checkSteps calls do, checks the invariants of [stepState], and returns the moves that do made.
func checkSteps(t *testing.T, a *agenda, do func()) (moves []move) {
	t.Helper()
	before := map[*stepState]stage{}
	for _, s := range a.steps {
		before[s] = s.stage
	}
	do()
	for _, s := range a.steps {
		from := before[s]
		if s.stage != from {
			moves = append(moves, move{from, s.stage})
		}
		for i, holds := range []bool{
			s.stage == from || slices.Contains(successors[from], s.stage),
			s.retries == 0 || s.isRetry() && s.retries <= maxRetries && !s.inScenario(),
			len(s.harmedNodes) == 0 || s.mayBeInEffect(),
			s.stage != toHeal && s.stage != healing || s.at >= s.healTime,
		} {
			if !holds {
				t.Fatalf("invariant %d does not hold after stage %d: %+v", i+1, from, s)
			}
		}
	}
	return moves
}

func (a *agenda) checkedNext(t *testing.T, now time.Duration) (due *stepState, wake time.Duration) {
	t.Helper()
	checkSteps(t, a, func() { due, wake = a.next(now) })
	return due, wake
}

func (a *agenda) checkedResult(t *testing.T, v Value, now time.Duration, retry bool) {
	t.Helper()
	checkSteps(t, a, func() { a.recordResult(v, now, retry) })
}

func (n *Nemesis) checkedNext(t *testing.T, now time.Duration) (op history.Op, st generator.State) {
	t.Helper()
	checkSteps(t, &n.agenda, func() { op, st = n.Next(now, 0) })
	return op, st
}

func (n *Nemesis) checkedUpdate(t *testing.T, done history.Op) {
	t.Helper()
	checkSteps(t, &n.agenda, func() { n.Update(done) })
}

func TestRandomPlansMakeAllLegalMovesAndNoOthers(t *testing.T) {
	seen := map[move]bool{}
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		a := randomAgenda(rng)
		for now := time.Duration(0); now < 30*time.Second; now += 100 * time.Millisecond {
			for _, m := range checkSteps(t, a, func() { callAtRandom(a, now, rng) }) {
				seen[m] = true
			}
		}
	}
	for from, stages := range successors {
		for _, to := range stages {
			if !seen[move{from, to}] {
				t.Errorf("no step moved from stage %d to %d", from, to)
			}
		}
	}
}

func anyOf[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

func randomAgenda(rng *rand.Rand) *agenda {
	seconds := func(n int) time.Duration { return time.Duration(rng.IntN(n)) * time.Second }
	rarely := func() bool { return rng.IntN(4) == 0 }
	a := &agenda{maxOpen: rng.IntN(4),
		tested: map[string]bool{}, leader: anyOf[sut.NodeID](rng, "", "n1"),
		isServing: rarely, hasRecovered: rarely, windowWaitEnded: func(int) bool { return rarely() },
		deposesLeader: func(s Step) bool { return s.Target == Leader },
		times: timing.Faults{Hold: seconds(6), HurryAfter: seconds(9), Stall: seconds(9),
			LastStart: seconds(40), FollowStore: rarely()}}
	a.standby.CatchUp = seconds(2)
	for id := range 1 + rng.IntN(6) {
		f := fault{when: anyOf(rng, "", "", whenLast, whenInTurn, whenThroughout), exclusive: rarely(),
			changesMembersOrLeader: rarely(), twoPhase: rarely(), targets: []Target{Follower}}
		s := Step{ID: id, Fault: anyOf(rng, "kill", "pause", "stop"), At: seconds(6), For: seconds(3),
			Target: anyOf(rng, Leader, Follower, Struck), Params: Params{"when": f.when},
			On: anyOf(rng, "", "become_leader"), During: anyOf(rng, "", "", snapshotWindow),
			Scenario: anyOf(rng, "", "", "test", timing.Ending)}
		a.add(s, f, s.At, s.At+s.For)
	}
	return a
}

// callAtRandom requests a heal, asks for the next action, or ends a running action.
func callAtRandom(a *agenda, now time.Duration, rng *rand.Rand) {
	switch s := anyOf(rng, a.steps...); {
	case rng.IntN(100) == 0:
		a.healAt(s.step.ID, now)
	case !s.inFlight():
		a.next(now)
	case s.injects():
		a.recordResult(Value{Step: s.step.ID, Action: "inject", Harms: history.EndsProcess,
			Nodes:   []sut.NodeID{anyOf[sut.NodeID](rng, "n1", "n2")},
			Outcome: anyOf(rng, Installed, SkippedFault, Indeterminate)}, now, true)
	default:
		a.recordResult(Value{Step: s.step.ID, Action: "heal",
			Outcome: anyOf(rng, Healed, Healed, Indeterminate)}, now, true)
	}
}
