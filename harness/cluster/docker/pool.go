package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Pool keeps the containers of clusters that are down, so that later clusters need not create their
// own. A cluster borrows a whole network with its pods, and gets new processes and empty data. In
// these pods, starting and killing a node does not involve the engine. See [Config.Pool].
//
// A Pool may be used concurrently, and must be closed.
type Pool struct {
	tell func(text string)

	mu       sync.Mutex // guards the fields below
	engine   *Engine    // nil before the first call of Connect
	idle     []*site    // the longest idle first
	save     map[string][]string
	told     map[string]bool
	disabled bool // it lends and takes nothing any more
	// lent and mostLent count the clusters that are up, now and at most. preparation is the time that
	// all clusters have waited for their containers.
	lent, mostLent int
	preparation    time.Duration
}

// maxIdle is the number of idle sites from which on a new site replaces the longest idle site. A
// comparison of two builds needs sites of two shapes in turns.
const maxIdle = 4

// NewPool returns an empty pool. It calls tell with a sentence when it cannot reuse containers,
// once for each kind of reason.
func NewPool(tell func(text string)) *Pool {
	return &Pool{tell: tell, save: map[string][]string{}, told: map[string]bool{}}
}

// Connect is like [Connect], but all its results share the connections of the pool, which stay open
// until the pool is closed.
func (p *Pool) Connect(ctx context.Context, log *slog.Logger) (*Engine, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.engine == nil {
		e, err := Connect(ctx, log)
		if err != nil {
			return nil, err
		}
		p.engine = e
	}
	e := *p.engine
	if e.pooled = true; log != nil {
		e.log = log
	}
	return &e, nil
}

// Size returns the largest number of clusters that the pool has served at once, and about how long
// it takes to create and remove the containers for one more. Both are zero if the pool is not in
// use.
func (p *Pool) Size() (clusters int, cost time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.disabled || p.mostLent == 0 {
		return 0, 0
	}
	return p.mostLent, 2 * p.preparation / time.Duration(p.mostLent)
}

// count records that some more or fewer clusters are up, and a time of waiting for containers.
func (p *Pool) count(clusters int, waited time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lent += clusters
	p.mostLent, p.preparation = max(p.mostLent, p.lent), p.preparation+waited
}

// Close removes the idle containers. A cluster that is still up removes its own when it goes down.
func (p *Pool) Close(ctx context.Context) error {
	p.mu.Lock()
	idle, engine := p.idle, p.engine
	p.idle, p.disabled = nil, true
	p.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), downTimeout)
	defer cancel()
	errs := make([]error, len(idle))
	var all sync.WaitGroup
	for i, s := range idle {
		all.Go(func() { errs[i] = s.remove(ctx) })
	}
	all.Wait()
	if engine != nil {
		_ = engine.Close() // only idle connections
	}
	return errors.Join(errs...)
}

// borrow returns an idle site of this shape for a number of nodes, or else a new site.
func (p *Pool) borrow(ctx context.Context, r *Runtime, shape string, nodes int,
) (s *site, isReused bool, err error) {
	s, err = p.takeIdle(shape, nodes)
	if err != nil || s != nil && s.shape == shape {
		return s, true, err
	}
	removing, cancel := context.WithTimeout(context.WithoutCancel(ctx), downTimeout)
	defer cancel()
	if s != nil {
		if err := s.remove(removing); err != nil {
			return nil, false, err
		}
	}
	if s, err = r.newSite("pool-"+strings.ToLower(rand.Text()[:10]), false); err != nil {
		return nil, false, err
	}
	s.shape, s.pods = shape, map[sut.NodeID]*keptPod{}
	if err := s.open(ctx); err != nil {
		return nil, false, errors.Join(err, s.remove(removing))
	}
	return s, false, nil
}

// takeIdle returns the site of this shape that lacks the fewest pods, and of these the smallest.
// Without such a site it returns a site to remove, or nil.
func (p *Pool) takeIdle(shape string, nodes int) (*site, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.disabled {
		return nil, errNoPool
	}
	var best *site
	lacks := func(s *site) int { return max(nodes+1-len(s.pods), 0) } // the client driver has a pod
	for _, s := range p.idle {
		if s.shape == shape &&
			(best == nil || cmp.Or(lacks(s)-lacks(best), len(s.pods)-len(best.pods)) < 0) {
			best = s
		}
	}
	if best == nil && len(p.idle) >= maxIdle {
		best = p.idle[0]
	}
	p.idle = slices.DeleteFunc(p.idle, func(s *site) bool { return s == best })
	return best, nil
}

// giveBack makes a site idle, and reports whether the pool has taken it.
func (p *Pool) giveBack(s *site) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.disabled {
		p.idle = append(p.idle, s)
	}
	return !p.disabled
}

// giveUp handles a site whose pods cannot be prepared. If even new pods cannot, the pool is of no
// use on this engine.
func (p *Pool) giveUp(wasReused bool, why error) {
	if wasReused {
		p.tellOnce("some runs get new containers, because an idle container could not be reused", why)
	} else {
		p.disable(why)
	}
}

// disable gives all later runs containers of their own.
func (p *Pool) disable(why error) {
	p.tellOnce("each run gets new containers, which takes longer", why)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.disabled = true
}

func (p *Pool) tellOnce(what string, why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.told[what] {
		p.told[what] = true
		reason, _, _ := strings.Cut(why.Error(), "\n")
		p.tell(fmt.Sprintf("%s: %s", what, reason))
	}
}

// saved returns the files that runs of a shape have changed. Agents save these files in new
// containers, so that they can restore them.
func (p *Pool) saved(shape string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.save[shape])
}

// addSaved adds to the files of [Pool.saved], unless there are none or too many.
func (p *Pool) addSaved(shape string, files []string) bool {
	const most = 1000
	p.mu.Lock()
	defer p.mu.Unlock()
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.save[shape], files))))
	if len(files) == 0 || len(all) > most {
		return false
	}
	p.save[shape] = all
	return true
}
