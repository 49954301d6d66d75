package crashstate

import (
	"hash/fnv"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
)

// Key stands for a class of states. It is the same on all nodes and in all runs of a store.
type Key uint32

// KeyOf returns the key of the class that some words describe.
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

// Add adds other counts. If there are too many keys then, it halves all counts, and so forgets the
// keys that were tried only once.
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
	// Coarse stands for the point and the kind of crash. Fine also includes the circumstances.
	Coarse, Fine Key
	// Preferred puts the state before all others.
	Preferred bool
}

// Chooser keeps the states that have been tried least. T is a captured state. Calls must not
// overlap.
type Chooser[T any] struct {
	tried Tried
	seed  uint64
	rng   *rand.Rand
	kept  []*kept[T]
}

// kept is a captured state.
type kept[T any] struct {
	Candidate
	state T
	// score is lower for better states. offers counts the candidates with the same fine key.
	score  float64
	offers int
}

const (
	// maxKept is the number of states that a Chooser keeps: more than a node tests after a run.
	maxKept = 16
	// maxAlike bounds the kept states that have the same coarse key and are not preferred.
	maxAlike = 2
	// variants is the number of preferred states that may have the same fine key.
	variants = 8
)

// NewChooser returns a Chooser without states.
func NewChooser[T any](tried Tried, seed uint64) *Chooser[T] {
	c := &Chooser[T]{tried: Tried{}, seed: seed, rng: rand.New(rand.NewPCG(seed, 0))}
	maps.Copy(c.tried, tried)
	return c
}

// score ranks a candidate. Threads interleave their calls in ever new ways, so new fine keys never
// run out; the coarse key keeps them from crowding out the rare points. Chance decides between
// candidates that were tried about equally often.
func (c *Chooser[T]) score(x Candidate) float64 {
	chance := float64(rand.NewPCG(c.seed, uint64(x.Fine)).Uint64()) / math.MaxUint64
	if x.Preferred {
		return chance - 1
	}
	return math.Log2(float64(1+c.tried[x.Coarse])) + math.Log2(float64(1+c.tried[x.Fine])) + chance
}

// Offer calls capture if the candidate is worth keeping, and keeps the result unless ok is false.
// Of candidates with the same fine key, each is equally likely to be kept in the end.
func (c *Chooser[T]) Offer(x Candidate, capture func() (state T, ok bool)) {
	if x.Preferred {
		x.Fine += Key(c.rng.IntN(variants))
	}
	at, next := c.rival(x), kept[T]{Candidate: x, score: c.score(x), offers: 1}
	switch {
	case at < 0:
	case c.kept[at].Fine == x.Fine:
		c.kept[at].offers++
		if next.offers = c.kept[at].offers; c.rng.IntN(next.offers) > 0 {
			return
		}
	case c.kept[at].score <= next.score:
		return
	}
	state, ok := capture()
	if !ok {
		return
	}
	if next.state = state; at < 0 {
		c.kept = append(c.kept, new(next))
	} else {
		c.kept[at] = new(next)
	}
}

// rival returns the index of the state that x would have to replace, or -1 if there is room for x.
func (c *Chooser[T]) rival(x Candidate) int {
	worst, worstAlike, alike := -1, -1, 0
	for i, k := range c.kept {
		if k.Fine == x.Fine {
			return i
		}
		if worst < 0 || k.score > c.kept[worst].score {
			worst = i
		}
		if k.Coarse == x.Coarse && !x.Preferred {
			if alike++; worstAlike < 0 || k.score > c.kept[worstAlike].score {
				worstAlike = i
			}
		}
	}
	switch {
	case alike >= maxAlike:
		return worstAlike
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
	c.kept = slices.DeleteFunc(c.kept, func(k *kept[T]) bool { return k == best })
	c.tried[best.Coarse]++
	c.tried[best.Fine]++
	for _, k := range c.kept {
		k.score = c.score(k.Candidate)
	}
	return best.state, best.Candidate, true
}
