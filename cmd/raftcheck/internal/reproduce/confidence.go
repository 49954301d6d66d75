package reproduce

import "math"

// cleanRuns returns how many runs in a row must succeed to exclude a failure rate of p or more with
// 95 % confidence: (1-p)^n ≤ 0.05.
func cleanRuns(p float64) int {
	if p >= 1 {
		return 1
	}
	return int(math.Ceil(math.Log(0.05) / math.Log1p(-p)))
}

// ClopperPearson returns the exact 95 % confidence interval for the rate of an event that occurred
// k times in n (Clopper and Pearson, Biometrika 1934): the rates at which k or more, and k or
// fewer, have a probability of 2.5 %.
func ClopperPearson(k, n int) (low, high float64) {
	const tail = 0.025
	low, high = 0, 1
	if k > 0 {
		low = boundary(func(p float64) bool { return 1-binomialCDF(k-1, n, p) < tail })
	}
	if k < n {
		high = boundary(func(p float64) bool { return binomialCDF(k, n, p) > tail })
	}
	return low, high
}

// boundary returns the point between 0 and 1 at which below turns from true to false.
func boundary(below func(float64) bool) float64 {
	low, high := 0.0, 1.0
	for range 60 {
		if mid := (low + high) / 2; below(mid) {
			low = mid
		} else {
			high = mid
		}
	}
	return low
}

// binomialCDF returns the probability of at most k events in n trials.
func binomialCDF(k, n int, p float64) float64 {
	sum := 0.0
	all, _ := math.Lgamma(float64(n + 1))
	for i := range k + 1 {
		a, _ := math.Lgamma(float64(i + 1))
		b, _ := math.Lgamma(float64(n - i + 1))
		sum += math.Exp(all - a - b + float64(i)*math.Log(p) + float64(n-i)*math.Log1p(-p))
	}
	return min(sum, 1)
}
