// Package stats distinguishes differences between runs from chance. Its tests are exact and assume
// no distribution of the values: there are few runs, and their measurements have long tails.
//
// This package is a part of raftcheck itself. Its exported names are kept for compatibility, and
// new programs should not use them.
package stats

import (
	"cmp"
	"math"
	"slices"
)

// Fisher returns the probability that at least k2 of the k1+k2 broken runs fall to the second build
// by chance: Fisher's exact test, one-sided. The first build had k1 broken runs out of n1, and the
// second build had k2 out of n2.
func Fisher(k1, n1, k2, n2 int) float64 {
	broken, all := k1+k2, n1+n2
	p := 0.0
	for k := k2; k <= min(broken, n2); k++ {
		if broken-k > n1 {
			continue
		}
		p += math.Exp(choose(n2, k) + choose(n1, broken-k) - choose(all, broken))
	}
	return min(p, 1)
}

// choose returns the logarithm of the binomial coefficient, n over k.
func choose(n, k int) float64 {
	a, _ := math.Lgamma(float64(n + 1))
	b, _ := math.Lgamma(float64(k + 1))
	c, _ := math.Lgamma(float64(n - k + 1))
	return a - b - c
}

// SignedRank returns the probability that paired differences are, by chance, at least as far above
// zero as diffs: Wilcoxon's signed-rank test, one-sided and exact, ties included. Differences of
// zero are ignored.
func SignedRank(diffs []float64) float64 {
	ds := slices.DeleteFunc(slices.Clone(diffs), func(d float64) bool { return d == 0 })
	slices.SortFunc(ds, func(a, b float64) int { return cmp.Compare(math.Abs(a), math.Abs(b)) })
	// Twice the mean rank of equal values is a whole number.
	ranks := make([]int, len(ds))
	up := 0
	for i := 0; i < len(ds); {
		j := i
		for j < len(ds) && math.Abs(ds[j]) == math.Abs(ds[i]) {
			j++
		}
		for k := i; k < j; k++ {
			if ranks[k] = i + 1 + j; ds[k] > 0 {
				up += ranks[k]
			}
		}
		i = j
	}
	p := 0.0
	for sum, share := range rankSums(ranks) {
		if sum >= up {
			p += share
		}
	}
	return min(p, 1)
}

// rankSums returns the probability of each sum of positive ranks if every sign is random.
func rankSums(ranks []int) []float64 {
	sums := []float64{1}
	for _, r := range ranks {
		next := make([]float64, len(sums)+r)
		for s, share := range sums {
			next[s] += share / 2
			next[s+r] += share / 2
		}
		sums = next
	}
	return sums
}

// Shift estimates the difference of pairs: the median of the means of any two differences (Hodges
// and Lehmann), and an interval with at least the given confidence. With too few pairs for that
// confidence, the bounds are infinite.
func Shift(diffs []float64, confidence float64) (middle, low, high float64) {
	var means []float64
	ranks := make([]int, len(diffs))
	for i, a := range diffs {
		ranks[i] = i + 1
		for _, b := range diffs[i:] {
			means = append(means, (a+b)/2)
		}
	}
	if len(means) == 0 {
		return math.NaN(), math.Inf(-1), math.Inf(1)
	}
	slices.Sort(means)
	half := len(means) / 2
	middle = (means[half] + means[(len(means)-1)/2]) / 2
	low, high = math.Inf(-1), math.Inf(1)
	tail := 0.0
	for cut, share := range rankSums(ranks) {
		if tail += share; tail > (1-confidence)/2 || cut >= half {
			break
		}
		low, high = means[cut], means[len(means)-1-cut]
	}
	return middle, low, high
}

// Quantile returns the smallest of the sorted values that is not exceeded by the share q of them,
// or the zero value if there are none. It never interpolates.
func Quantile[T any](sorted []T, q float64) (v T) {
	if len(sorted) == 0 {
		return v
	}
	rank := int(math.Ceil(q * float64(len(sorted))))
	return sorted[min(max(rank, 1), len(sorted))-1]
}

// Median returns the value in the middle, or the lower of the two middle values; the zero value if
// there are none.
func Median[T cmp.Ordered](all []T) T {
	return Quantile(slices.Sorted(slices.Values(all)), 0.5)
}

// PairsFor returns the smallest number of pairs with which [SignedRank] can be as small as p, when
// all of them differ in one direction.
func PairsFor(p float64) int { return int(math.Ceil(-math.Log2(p))) }

// PairsToTell estimates how many pairs it takes to distinguish a difference like that of diffs from
// chance, at the level p and with a power of 80 % (Noether, JASA 1987). It returns 0 if the
// differences do not tend to be positive.
func PairsToTell(diffs []float64, p float64) int {
	up, all := 0.0, 0.0
	for i, a := range diffs {
		for _, b := range diffs[i+1:] {
			if all++; a+b > 0 {
				up++
			}
		}
	}
	if all == 0 || up <= all/2 {
		return 0
	}
	z := math.Sqrt2*math.Erfinv(1-2*p) + 0.8416
	off := min(up/all, 0.99) - 0.5
	return max(int(math.Ceil(z*z/(3*off*off))), PairsFor(p))
}
