package cause

import (
	"encoding/json"
	"math/rand/v2"
	"testing"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// TestAnIdentityIsTheSameAfterItWasStored matters because nights compare identities with ==.
func TestAnIdentityIsTheSameAfterItWasStored(t *testing.T) {
	classes := []class.Class{class.StaleRead, class.NodePanicked, class.NodeDied, class.NoProgress,
		class.StateChanged, class.Logged("disk: full"), "a: b"}
	parts := []string{"", "x", "#", " ", ", ", ": ", errorSeparator, needsSeparator}
	for seed := range uint64(5000) {
		rng, pattern := rand.New(rand.NewPCG(seed, 0)), ""
		for range rng.IntN(5) {
			pattern += parts[rng.IntN(len(parts))]
		}
		want := NewID(string(classes[rng.IntN(len(classes))]), pattern)
		text, err := json.Marshal(want)
		var got ID
		if err != nil || json.Unmarshal(text, &got) != nil || got != want {
			t.Fatalf("seed %d: %#v became %#v: %v", seed, want, got, err)
		}
	}
}
