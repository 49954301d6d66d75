package explore

import (
	"cmp"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
)

// Nodes is the size of most clusters.
const Nodes = 3

// clusterSizes randomly chooses the sizes of clusters, and learns which sizes the store allows. A
// store may need three nodes or more without declaring that. The index is the number of nodes.
type clusterSizes [config.MaxNodes + 1]struct {
	started      bool // a cluster of this size has started
	failedStarts int
}

const (
	// maxFailedStarts is the number of failed starts after which a size is no longer chosen. A single
	// failure may be due to a random option.
	maxFailedStarts = 2
	// Once a cluster has started, the boot limit of a search is bootSlack times its slowest boot, but
	// at least shortBootLimit. Before that, only sizes that may be unsupported get shortBootLimit.
	shortBootLimit, bootSlack = time.Minute, 10
)

// choose returns a size of at most limit; 0 is no limit. Large clusters are rare, since they take
// the time of several small clusters.
func (s *clusterSizes) choose(limit int, rng *rand.Rand) int {
	limit = min(cmp.Or(limit, config.MaxNodes), config.MaxNodes)
	n := Nodes
	if oneIn(rng, 2) {
		n = oneOf(rng, 1, 2, 4, 5, 5, 5, 5, 6)
		for n > 5 && oneIn(rng, 2) {
			n++
		}
	}
	if n > limit || s.neverStarts(n) {
		return min(Nodes, limit)
	}
	return n
}

func (s *clusterSizes) neverStarts(n int) bool {
	return s.isUnproven(n) && s[n].failedStarts >= maxFailedStarts
}

// isUnproven reports whether it is not known yet that the store allows n nodes.
func (s *clusterSizes) isUnproven(n int) bool { return n != Nodes && !s[n].started }
