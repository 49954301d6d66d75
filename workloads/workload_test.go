package workloads

import (
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// kvOnly is a system that supports get, put and cas, and no more.
type kvOnly struct{ sut.System }

func (kvOnly) Name() string { return "kv-only" }

// systemWith is a system with some capabilities.
type systemWith struct {
	kvOnly
	can []sut.Ability
}

func (a systemWith) Abilities() []sut.Ability { return a.can }

func TestFitsRejectsMissingAbilities(t *testing.T) {
	for _, w := range All() {
		for _, need := range w.Needs() {
			rest := slices.DeleteFunc(slices.Clone(w.Needs()), func(a sut.Ability) bool {
				return a == need
			})
			err := Fits(w, systemWith{can: rest})
			if err == nil || !strings.Contains(err.Error(), string(need)) {
				t.Errorf("%s on a system that cannot %s: %v", w.Name(), need, err)
			}
		}
		if err := Fits(w, systemWith{can: w.Needs()}); err != nil {
			t.Error(err)
		}
	}
	if got := fitting(kvOnly{}); !slices.Contains(got, "register") || slices.Contains(got, "append") {
		t.Errorf("a system with only get, put and cas fits %v", got)
	}
}

// fitting returns the names of the built-in workloads that s supports.
func fitting(s sut.System) (names []string) {
	for _, w := range allWithAPI() {
		if Fits(w, s) == nil {
			names = append(names, w.Name())
		}
	}
	return names
}
