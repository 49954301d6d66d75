// Package stats tests whether differences between runs are statistically significant. Its tests are
// exact and assume no distribution of the values: there are few runs, and their measurements have
// long tails.
package stats

import (
	"cmp"
	"math"
	"slices"
)

// Fisher returns the p-value of Fisher's exact test, one-sided. The first build failed in k1 of n1
// runs, and the second build in k2 of n2 runs. The result is the probability that the second build
// gets at least k2 of the k1+k2 failures if both builds are equally likely to fail.
func Fisher(k1, n1, k2, n2 int) float64 {
	totalFailures, totalRuns := k1+k2, n1+n2
	p := 0.0
	for k := k2; k <= min(totalFailures, n2); k++ {
		if totalFailures-k > n1 {
			continue
		}
		p += math.Exp(logBinomial(n2, k) + logBinomial(n1, totalFailures-k) -
			logBinomial(totalRuns, totalFailures))
	}
	return min(p, 1)
}

// logBinomial returns the natural logarithm of "n choose k".
func logBinomial(n, k int) float64 {
	a, _ := math.Lgamma(float64(n + 1))
	b, _ := math.Lgamma(float64(k + 1))
	c, _ := math.Lgamma(float64(n - k + 1))
	return a - b - c
}

// SignedRank returns the p-value of Wilcoxon's signed-rank test, one-sided and exact, for the
// differences of paired measurements. A small value means that the differences tend to be positive.
// Ties are allowed, and differences of zero are ignored.
func SignedRank(diffs []float64) float64 {
	ds := slices.DeleteFunc(slices.Clone(diffs), func(d float64) bool { return d == 0 })
	slices.SortFunc(ds, func(a, b float64) int { return cmp.Compare(math.Abs(a), math.Abs(b)) })
	// Tied values share their mean rank, which may end in .5. All ranks are doubled so that they stay
	// integers.
	ranks := make([]int, len(ds))
	positiveRankSum := 0
	for i := 0; i < len(ds); {
		j := i
		for j < len(ds) && math.Abs(ds[j]) == math.Abs(ds[i]) {
			j++
		}
		for k := i; k < j; k++ {
			ranks[k] = i + 1 + j
			if ds[k] > 0 {
				positiveRankSum += ranks[k]
			}
		}
		i = j
	}
	p := 0.0
	for sum, probability := range rankSumDistribution(ranks) {
		if sum >= positiveRankSum {
			p += probability
		}
	}
	return min(p, 1)
}

// rankSumDistribution returns the null distribution of the signed-rank statistic. Element s is the
// probability that the positive ranks add up to s if each rank gets a random sign.
func rankSumDistribution(ranks []int) []float64 {
	sums := []float64{1}
	for _, r := range ranks {
		next := make([]float64, len(sums)+r)
		for s, probability := range sums {
			next[s] += probability / 2
			next[s+r] += probability / 2
		}
		sums = next
	}
	return sums
}

// Shift returns the Hodges-Lehmann estimate of the typical difference between paired measurements,
// which is the median of the pairwise means of diffs. low and high bound an interval with at least
// the given confidence. They are infinite if there are too few pairs for that confidence.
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
	for trimCount, probability := range rankSumDistribution(ranks) {
		tail += probability
		if tail > (1-confidence)/2 || trimCount >= half {
			break
		}
		low, high = means[trimCount], means[len(means)-1-trimCount]
	}
	return middle, low, high
}

// Quantile returns the q-quantile of the sorted values by the nearest-rank method, which never
// interpolates. It returns the zero value for an empty slice.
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

// PairsFor returns the minimum number of pairs that [SignedRank] needs to reach the significance
// level p. That many suffice only if all differences are positive.
func PairsFor(p float64) int { return int(math.Ceil(-math.Log2(p))) }

// PairsToTell estimates the sample size, in pairs, that [SignedRank] needs to detect an effect as
// large as the effect in diffs, at the significance level p and with a power of 80 % (Noether, JASA
// 1987). It returns 0 if the differences do not tend to be positive.
func PairsToTell(diffs []float64, p float64) int {
	positiveSums, allSums := 0.0, 0.0
	for i, a := range diffs {
		for _, b := range diffs[i+1:] {
			allSums++
			if a+b > 0 {
				positiveSums++
			}
		}
	}
	if allSums == 0 || positiveSums <= allSums/2 {
		return 0
	}
	const zPower = 0.8416 // the 0.8-quantile of the standard normal distribution
	z := math.Sqrt2*math.Erfinv(1-2*p) + zPower
	effectSize := min(positiveSums/allSums, 0.99) - 0.5
	return max(int(math.Ceil(z*z/(3*effectSize*effectSize))), PairsFor(p))
}
