package explore

import (
	"cmp"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
)

// Nodes is the size of most clusters.
const Nodes = 3

// sizes randomly chooses the sizes of clusters, and learns which of them the store allows: its
// command may expect three nodes or more, without saying so.
type sizes [config.MaxNodes + 1]struct {
	started  bool
	failures int // of starts
}

const (
	// maxFailedStarts is the number of failed starts after which a size is no longer chosen. A single
	// failure may be due to a random option.
	maxFailedStarts = 2
	// trialBootLimit replaces the boot limit for a size that is on trial.
	trialBootLimit = time.Minute
)

// draw returns a size of at most limit; 0 is no limit. Large clusters are rare, since they take the
// time of several small clusters.
func (s *sizes) draw(limit int, rng *rand.Rand) int {
	limit = min(cmp.Or(limit, config.MaxNodes), config.MaxNodes)
	n := Nodes
	if oneIn(rng, 2) {
		n = oneOf(rng, 1, 2, 4, 5, 5, 5, 5, 6)
		for n > 5 && oneIn(rng, 2) {
			n++
		}
	}
	if n > limit || s.isOnTrial(n) && s[n].failures >= maxFailedStarts {
		return min(Nodes, limit)
	}
	return n
}

// isOnTrial reports whether it is not known yet that the store allows n nodes.
func (s *sizes) isOnTrial(n int) bool { return n != Nodes && !s[n].started }
