package crashstate

import (
	"hash/fnv"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
)

// Key is a hash that identifies a class of similar crash states. It is the same on all nodes and in
// all runs of a store.
type Key uint32

// KeyOf hashes the strings that describe a class of states.
func KeyOf(words ...string) Key {
	h := fnv.New32a()
	for _, w := range words {
		_, _ = h.Write(append([]byte(w), 0)) // a hash never fails
	}
	return Key(h.Sum32())
}

// Tried counts the tested states by their keys.
type Tried map[Key]int

// maxTried bounds the size of a [Tried], which is sent to every agent.
const maxTried = 8192

// Add adds the counts of other to t. While t has more than maxTried keys, Add halves all counts and
// drops those that reach zero, which forgets the least tried keys.
func (t Tried) Add(other Tried) {
	for key, n := range other {
		t[key] += max(n, 0)
	}
	for len(t) > maxTried {
		for key := range t {
			t[key] /= 2
		}
		maps.DeleteFunc(t, func(_ Key, n int) bool { return n == 0 })
	}
}

// Candidate is a state that could be captured.
type Candidate struct {
	// CoarseKey identifies the last disk call and the kind of crash. FineKey also covers the context,
	// such as the calls before it.
	CoarseKey, FineKey Key
	// Preferred puts the state before all others.
	Preferred bool
}

// Chooser keeps a bounded sample of the states that it is offered, and favours the classes that
// have been tested least. T is a captured state. A Chooser is not safe for concurrent use.
type Chooser[T any] struct {
	tried Tried
	seed  uint64
	rng   *rand.Rand
	kept  []*keptState[T]
}

// keptState is a captured state.
type keptState[T any] struct {
	Candidate
	state T
	// score is lower for better states. offers counts the candidates with the same fine key.
	score  float64
	offers int
}

const (
	// maxKept is the number of states that a Chooser keeps: more than a node tests after a run.
	maxKept = 16
	// maxPerCoarseKey bounds the kept states that have the same coarse key and are not preferred.
	maxPerCoarseKey = 2
	// preferredVariants is the number of preferred states that may have the same fine key.
	preferredVariants = 8
)

// NewChooser returns a Chooser without states.
func NewChooser[T any](tried Tried, seed uint64) *Chooser[T] {
	c := &Chooser[T]{tried: Tried{}, seed: seed, rng: rand.New(rand.NewPCG(seed, 0))}
	maps.Copy(c.tried, tried)
	return c
}

// score ranks a candidate; lower is better. It counts the tests of both keys. The fine key alone
// would not do: threads interleave their calls in ever new ways, so common calls keep yielding
// untested fine keys, and would crowd out rare calls. A random term orders the candidates that were
// tested about equally often.
func (c *Chooser[T]) score(x Candidate) float64 {
	tieBreaker := float64(rand.NewPCG(c.seed, uint64(x.FineKey)).Uint64()) / math.MaxUint64
	if x.Preferred {
		return tieBreaker - 1
	}
	return math.Log2(float64(1+c.tried[x.CoarseKey])) + math.Log2(float64(1+c.tried[x.FineKey])) +
		tieBreaker
}

// Offer calls capture if the candidate is worth keeping, and keeps the result unless ok is false.
// Of candidates with the same fine key, each is equally likely to be kept in the end.
func (c *Chooser[T]) Offer(x Candidate, capture func() (state T, ok bool)) {
	if x.Preferred {
		x.FineKey += Key(c.rng.IntN(preferredVariants))
	}
	evictIndex, next := c.evictionIndex(x), keptState[T]{Candidate: x, score: c.score(x), offers: 1}
	switch {
	case evictIndex < 0:
	case c.kept[evictIndex].FineKey == x.FineKey:
		c.kept[evictIndex].offers++
		if next.offers = c.kept[evictIndex].offers; c.rng.IntN(next.offers) > 0 {
			return
		}
	case c.kept[evictIndex].score <= next.score:
		return
	}
	state, ok := capture()
	if !ok {
		return
	}
	next.state = state
	if evictIndex < 0 {
		c.kept = append(c.kept, new(next))
	} else {
		c.kept[evictIndex] = new(next)
	}
}

// evictionIndex returns the index of the state that x would have to replace, or -1 if x can be
// added without replacing one.
func (c *Chooser[T]) evictionIndex(x Candidate) int {
	worst, worstSameCoarse, sameCoarseCount := -1, -1, 0
	for i, k := range c.kept {
		if k.FineKey == x.FineKey {
			return i
		}
		if worst < 0 || k.score > c.kept[worst].score {
			worst = i
		}
		if k.CoarseKey == x.CoarseKey && !x.Preferred {
			sameCoarseCount++
			if worstSameCoarse < 0 || k.score > c.kept[worstSameCoarse].score {
				worstSameCoarse = i
			}
		}
	}
	switch {
	case sameCoarseCount >= maxPerCoarseKey:
		return worstSameCoarse
	case len(c.kept) >= maxKept:
		return worst
	}
	return -1
}

// Take removes the best state, and counts it as tried. ok is false if there is no state.
func (c *Chooser[T]) Take() (state T, x Candidate, ok bool) {
	if len(c.kept) == 0 {
		return state, x, false
	}
	best := c.kept[0]
	for _, k := range c.kept {
		if k.score < best.score {
			best = k
		}
	}
	c.kept = slices.DeleteFunc(c.kept, func(k *keptState[T]) bool { return k == best })
	c.tried[best.CoarseKey]++
	c.tried[best.FineKey]++
	for _, k := range c.kept {
		k.score = c.score(k.Candidate)
	}
	return best.state, best.Candidate, true
}
