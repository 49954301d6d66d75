package stats

import (
	"math"
	"math/rand/v2"
	"testing"
)

func near(t *testing.T, what string, got, want float64) {
	t.Helper()
	if math.Abs(got-want) > 1e-4 {
		t.Errorf("%s: got %.5f, want %.5f", what, got, want)
	}
}

func TestFisherAgreesWithPublishedTables(t *testing.T) {
	near(t, "the lady tasting tea, all right", Fisher(0, 4, 4, 4), 1.0/70)
	near(t, "the lady tasting tea, one wrong", Fisher(1, 4, 3, 4), 17.0/70)
	near(t, "nothing broken", Fisher(0, 8, 0, 8), 1)
	near(t, "all broken", Fisher(8, 8, 8, 8), 1)
	near(t, "one of eight", Fisher(0, 8, 1, 8), 0.5)
}

// TestSignedRankMatchesEnumeration compares the result with an enumeration of all signs.
func TestSignedRankMatchesEnumeration(t *testing.T) {
	near(t, "five up", SignedRank([]float64{1, 2, 3, 4, 5}), 1.0/32)
	near(t, "nothing", SignedRank(nil), 1)
	near(t, "all zero", SignedRank([]float64{0, 0}), 1)
	rng := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		n := 1 + rng.IntN(8)
		ds, ranks := make([]float64, n), make([]float64, n)
		for i := range ds {
			ds[i] = float64(1+rng.IntN(5)) * float64(1-2*rng.IntN(2)) // many ties
		}
		got := 0.0
		for i, a := range ds {
			for _, b := range ds {
				switch {
				case math.Abs(b) < math.Abs(a):
					ranks[i]++
				case math.Abs(b) == math.Abs(a):
					ranks[i] += 0.5
				}
			}
			ranks[i] += 0.5
			if a > 0 {
				got += ranks[i]
			}
		}
		as := 0
		for signs := range 1 << n {
			sum := 0.0
			for i := range n {
				if signs>>i&1 == 1 {
					sum += ranks[i]
				}
			}
			if sum >= got {
				as++
			}
		}
		near(t, "by counting", SignedRank(ds), float64(as)/float64(int(1)<<n))
	}
}

func TestShiftIntervalHasItsCoverage(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	held := 0
	for range 2000 {
		ds := make([]float64, 8)
		for i := range ds {
			ds[i] = 3 + rng.NormFloat64()
		}
		if _, low, high := Shift(ds, 0.95); low <= 3 && 3 <= high {
			held++
		}
	}
	if held < 1880 || held > 1960 { // exact: 0.9609
		t.Errorf("%d of 2000 intervals contained the true value, want 95 to 97 %%", held)
	}
	if _, low, _ := Shift([]float64{1, 2, 3}, 0.95); !math.IsInf(low, -1) {
		t.Errorf("three pairs are bounded by %v, want no bound", low)
	}
}

func TestPairsFor(t *testing.T) {
	if got := PairsFor(0.01); got != 7 {
		t.Errorf("for 1 %%: %d, want 7", got)
	}
	if got := PairsToTell([]float64{3, -1, 2, 2, 1}, 0.01); got < 10 || got > 100 {
		t.Errorf("a weak difference: %d pairs", got)
	}
	if got := PairsToTell([]float64{-3, -1}, 0.01); got != 0 {
		t.Errorf("a difference downwards: %d pairs, want 0", got)
	}
}
