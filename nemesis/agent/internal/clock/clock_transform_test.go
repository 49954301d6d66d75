package clock

import (
	"math/big"
	"math/rand/v2"
	"testing"
	"time"
)

// TestTransform compares transform.at with arbitrary-precision arithmetic.
func TestTransform(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		l := transform{trueBase: rng.Int64N(1 << 61), shownBase: rng.Int64N(1 << 61),
			rateAfter: 1 + rng.Uint64N(maxRate*unitRate), rateBefore: rng.Uint64N(maxRate * unitRate)}
		now := l.trueBase + rng.Int64N(int64(1000*time.Hour)) - int64(time.Hour)
		mult := l.rateAfter
		if now < l.trueBase {
			mult = l.rateBefore
		}
		want := new(big.Int).Mul(big.NewInt(now-l.trueBase), new(big.Int).SetUint64(mult))
		want.Rsh(want, 32) // rounds down, like the machine code
		want.Add(want, big.NewInt(l.shownBase))
		if got := l.at(now); !want.IsInt64() || got != want.Int64() {
			t.Fatalf("%+v at %d: got %d, want %v", l, now, got, want)
		}
	}
}

// TestRateChangeNeverGoesBack changes the rate again and again. A change can take effect at any
// time before it is due.
func TestRateChangeNeverGoesBack(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	var l transform
	now, last := int64(time.Hour), int64(time.Hour)
	for range 1000 {
		next := l.continueWith(now, time.Duration(rng.Int64N(1000)), rng.Float64()*10+0.001)
		inForce := now + rng.Int64N(int64(rateChangeDelay))
		for now < next.trueBase || rng.IntN(10) > 0 {
			if now >= inForce {
				l = next
			}
			if got := l.at(now); got < last-1 { // times are truncated to nanoseconds
				t.Fatalf("%+v at %d: got %d after %d", l, now, got, last)
			} else {
				last = max(got, last)
			}
			now += rng.Int64N(int64(rateChangeDelay) / 10)
		}
		l = next
	}
	if (transform{}).continueWith(5, 0, 1) != (transform{}) ||
		offsetTransform(5, 0, 0) != (transform{}) {
		t.Error("an unskewed clock has a line")
	}
}
