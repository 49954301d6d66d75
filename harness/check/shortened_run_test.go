package check

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
)

func TestACutDoesNotExemptTheOutageThatEndedARunEarly(t *testing.T) {
	const s = time.Second
	// The outage lasts from 10 s until the cut at 40 s.
	for endedEarly, want := range map[time.Duration]Validity{
		0: Unknown, 11 * s: Unknown, 30 * s: Invalid,
	} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		g.work(40*s, func(op *history.Op) {
			if op.Time >= 10*s {
				op.Type, op.Error = history.Fail, "unavailable"
			}
		})
		for f, at := range map[string]time.Duration{
			timeline.EndedEarly: endedEarly, timing.CutObservation: 40 * s,
		} {
			if at > 0 {
				g.ops = append(g.ops,
					history.Op{Process: history.Observer, Type: history.Info, F: f, Time: at, Value: []byte("{}")})
			}
		}
		got := Judge(t.Context(), g.input(), []Checker{Availability{}}).Results[0]
		if got.Validity != want {
			t.Errorf("with an early end at %v: got %+v, want %v", endedEarly, got, want)
		}
	}
}

func TestACutAfterTheHealKeepsTheOutageOfAKey(t *testing.T) {
	const s = time.Second
	for failsFrom, want := range map[time.Duration]Validity{10 * s: Invalid, 38 * s: Unknown} {
		g := &generated{rng: rand.New(rand.NewPCG(1, 1))}
		g.elect(0, "n1", 1)
		g.work(40*s, func(op *history.Op) {
			if op.Time >= failsFrom && op.Key == "k1" {
				op.Type, op.Error = history.Fail, "unavailable"
			}
		})
		g.see(39*s, timeline.EndedEarly, "", "{}")
		g.ops = append(g.ops,
			history.Op{Process: history.Nemesis, Type: history.Invoke, F: "heal", Time: 39 * s},
			history.Op{Process: history.Nemesis, Type: history.Info, F: "heal", Time: 39 * s,
				Value: []byte(`{"action":"heal","target":"all","outcome":"healed","majority":true}`)})
		g.see(40*s, timing.CutObservation, "", "{}")
		if got := Judge(t.Context(), g.input(), []Checker{Recovery{}}); got.Validity != want {
			t.Errorf("with an outage from %v: got %+v, want %v", failsFrom, got, want)
		}
	}
}

// An interrupted run ends right after its heal, so no node or key can show that it has recovered.
func TestAnOutageDoesNotTurnUnconfirmedRecoveryIntoAViolation(t *testing.T) {
	const s = time.Second
	for seed := range uint64(10) {
		g := &generated{rng: rand.New(rand.NewPCG(seed, 1))}
		g.elect(0, "n1", 1)
		from := time.Duration(2+g.rng.IntN(8)) * s
		g.work(40*s, func(op *history.Op) {
			if op.Key == "k1" && op.Time >= from && op.Time < from+25*s {
				op.Type, op.Error = history.Fail, "unavailable"
			}
		})
		g.ops = append(g.ops,
			history.Op{Process: history.Nemesis, Type: history.Invoke, F: "heal", Time: 41 * s},
			history.Op{Process: history.Nemesis, Type: history.Info, F: "heal", Time: 41 * s,
				Value: []byte(`{"action":"heal","target":"all","outcome":"healed","majority":true}`)})
		got := Judge(t.Context(), g.input(), []Checker{Recovery{}}).Results[0]
		if got.Validity != Invalid || len(got.Findings) != 1 || got.Findings[0].Key != "k1" {
			t.Errorf("seed %d: got %+v, want only the outage of k1", seed, got)
		}
		if notes := strings.Join(got.Notes, "\n"); !strings.Contains(notes, "not confirmed") {
			t.Errorf("seed %d: the notes do not say that recovery is not confirmed: %q", seed, notes)
		}
	}
}
