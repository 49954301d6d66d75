package workloads

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// deleteSpec describes a workload that is not in [All].
func deleteSpec(needs ...sut.Ability) Spec[sut.Deleter] {
	return Spec[sut.Deleter]{
		Name: "outside", Needs: needs, Checkers: []check.Checker{models.Versions},
		Next: func(_ *rand.Rand,
			n int) history.Op {
			return history.Op{F: "delete", Value: payload.JSON(n)}
		},
		Do: func(ctx context.Context, conn sut.Deleter, op history.Op) history.Op {
			existed, err := conn.Delete(ctx, op.Key)
			return Complete(op, false, existed, err)
		},
	}
}

// sharedNeeds returns the same slice of needs from each call.
type sharedNeeds struct {
	Workload
	needs []sut.Ability
}

func (w sharedNeeds) Needs() []sut.Ability { return w.needs }

func TestFitsAWorkloadOfAnotherModule(t *testing.T) {
	type list = []sut.Ability
	for _, c := range []struct {
		why        string
		needs, has list
		fits       bool
	}{
		{"it needs nothing", nil, nil, true},
		{"the system declares the workload's own ability", list{"tickets"}, list{"tickets"}, true},
		{"the system lacks that ability", list{"tickets"}, list{sut.AbleKV}, false},
		{"the clients execute the whole workload", list{"tickets"}, list{sut.AbleAll("outside")}, true},
		{"the clients execute another workload", list{"tickets"}, list{sut.AbleAll("set")}, false},
	} {
		w := sharedNeeds{New(deleteSpec()), slices.Clone(c.needs)}
		if err := Fits(w, systemWith{can: c.has}); (err == nil) != c.fits {
			t.Errorf("%s: got %v, want fits = %v", c.why, err, c.fits)
		}
		if !slices.Equal(w.needs, c.needs) {
			t.Errorf("%s: Fits changed the needs to %q", c.why, w.needs)
		}
	}
}

func TestFitsNamesTheMissingFieldsOfASpec(t *testing.T) {
	err := Fits(New(Spec[sut.KV]{Name: "half"}), kvOnly{})
	if err == nil || !strings.Contains(err.Error(), "set Next, Do, Checkers") {
		t.Errorf("got %v", err)
	}
}

func TestEachRunOfASpecCountsFromOne(t *testing.T) {
	w := New(deleteSpec())
	for range 2 {
		ops := w.Operations(nil, Load{})
		for _, want := range []string{"1", "2"} {
			if op, _ := ops.Next(0, 0); string(op.Value) != want {
				t.Errorf("got %s, want %s", op.Value, want)
			}
		}
	}
}

func TestMistakesOfAWorkloadAreNotBlamedOnTheStore(t *testing.T) {
	op := New(deleteSpec()).Do(t.Context(), newMapStore(), history.Op{F: "delete"})
	if op.Type != history.Fail || !op.IsOwnTrouble() || !strings.Contains(op.Error, "sut.Deleter") {
		t.Errorf("a connection of another type: got %v, %q", op.Type, op.Error)
	}
	op = Complete(history.Op{F: "add"}, false, math.NaN(), nil)
	if op.Type != history.Info || !op.IsOwnTrouble() {
		t.Errorf("an answer that is not JSON: got %v, %q", op.Type, op.Error)
	}
}

func TestTraits(t *testing.T) {
	got := map[string][]string{}
	for _, w := range append(All(), New(deleteSpec())) {
		traits := TraitsOf(w)
		live := func(key string) bool { return traits.Live != nil && traits.Live(&history.Op{Key: key}) }
		for trait, has := range map[string]bool{
			"control": traits.Control, "chosen more often": traits.Weight != 1,
			"for member changes": traits.WithoutMemberChanges != nil,
			"live registers":     live("k1"), "live on all keys": live("s1"),
		} {
			if has {
				got[trait] = append(got[trait], w.Name())
			}
		}
	}
	want := map[string][]string{
		"control":            {"register-stale"},
		"for member changes": {"membership"},
		"live registers":     {"membership", "mixed", "register", "register-stale"},
		"live on all keys":   {"membership", "register", "register-stale"},
	}
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
}
