package nemesis

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A seed must give the same plan from the same faults as in the first release, which wrote the
// file.
func TestOldSeedsGiveOldPlans(t *testing.T) {
	raw, err := os.ReadFile("testdata/plans.json")
	if err != nil {
		t.Fatal(err)
	}
	var old map[string]Schedule
	if err := json.Unmarshal(raw, &old); err != nil || len(old) == 0 {
		t.Fatalf("%d plans, %v", len(old), err)
	}
	for names, want := range old {
		chosen, err := Catalog{}.Select(strings.Split(names, ","), 5)
		if err != nil {
			t.Fatal(err)
		}
		// Families have grown since; each old plan contains all the faults it was generated from.
		chosen = slices.DeleteFunc(chosen, func(f Fault) bool { return !want.Uses(f.Name()) })
		w := wishes()
		w.Faults, w.TimeLimit, w.Overlap = chosen, 40*time.Second, 2
		got, err := Plan(w, rand.New(rand.NewPCG(11, 2)))
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", names, err, diff)
		}
	}
}

// The random choices of a part depend on its number, and must not change.
func TestPartsGenerateTheSameNumbersAsBefore(t *testing.T) {
	step := Step{ID: 3, Seed: 7}
	for stream, part := range map[int64]Step{
		3: step, -6: step.part(0), -7: step.part(1), 12: step.part(0).part(0),
		-6 - repeatStride: step.part(repeatStride),
	} {
		want := rand.New(rand.NewPCG(7, uint64(stream))).Uint64()
		if got := part.rng().Uint64(); got != want {
			t.Errorf("part %q: got %d, want %d", part.Part, got, want)
		}
	}
}
