package explore

import (
	"math"
	"math/rand/v2"
	"time"
)

type number interface{ int | float64 | time.Duration }

// logUniform returns a random number from least to most. Each order of magnitude is equally likely.
func logUniform[T number](rng *rand.Rand, least, most T) T {
	x := float64(least) * math.Pow(float64(most)/float64(least), rng.Float64())
	return T(math.Round(x))
}

// usualOr returns usual half of the time, and otherwise a number from least to most. If every
// setting were always chosen from its whole range, nearly every run would have one so extreme that
// it tests little.
func usualOr[T number](rng *rand.Rand, usual, least, most T) T {
	if oneIn(rng, 2) {
		return usual
	}
	return logUniform(rng, least, most)
}

func oneIn(rng *rand.Rand, n int) bool { return rng.IntN(n) == 0 }

func oneOf[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

// roundToMillis rounds a random duration, for plans that people read.
func roundToMillis(d time.Duration) time.Duration {
	return max(d.Round(time.Millisecond), time.Millisecond)
}
