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

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Pool keeps the containers of clusters that are down, so that later clusters need not create their
// own. A cluster borrows a whole network with its pods, and gets new processes and empty data. In
// these pods, starting and killing a node does not involve the engine. See [Config.Pool].
//
// A Pool may be used concurrently, and must be closed.
type Pool struct {
	notify func(text string) // see [NewPool]

	mu          sync.Mutex          // guards the fields below
	engine      *Engine             // nil before the first call of Connect
	idle        []*testbed          // the longest idle first
	filesToSave map[string][]string // by pool key; see [Pool.savedFiles]
	notified    map[string]bool     // the consequences that notifyOnce has reported
	disabled    bool                // no testbed can be borrowed or given back
	// inUse is the number of clusters that are up, and peakInUse is its maximum so far.
	inUse, peakInUse int
	// totalWait is the sum of the times that clusters have waited for their containers.
	totalWait time.Duration
}

// maxIdle limits the idle testbeds. If this many are idle and none fits a run, the testbed that has
// been idle the longest is removed. It exceeds 1 because a comparison of two builds alternates
// between two pool keys.
const maxIdle = 4

// NewPool returns an empty pool. It calls notify with a sentence when it cannot reuse containers,
// once for each kind of reason.
func NewPool(notify func(text string)) *Pool {
	return &Pool{notify: notify, filesToSave: map[string][]string{}, notified: map[string]bool{}}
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
	e.pooled = true
	if log != nil {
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
	if p.disabled || p.peakInUse == 0 {
		return 0, 0
	}
	// Assume that removing containers takes as long as creating them.
	return p.peakInUse, 2 * p.totalWait / time.Duration(p.peakInUse)
}

// recordUsage changes the number of clusters that are up by clusterDelta, and adds waited to the
// total wait for containers.
func (p *Pool) recordUsage(clusterDelta int, waited time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inUse += clusterDelta
	p.peakInUse, p.totalWait = max(p.peakInUse, p.inUse), p.totalWait+waited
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
	for i, tb := range idle {
		all.Go(func() { errs[i] = tb.remove(ctx) })
	}
	all.Wait()
	if engine != nil {
		_ = engine.Close() // only idle connections
	}
	return errors.Join(errs...)
}

// borrow returns an idle testbed with the key of spec (see [poolKeyOf]), or else a new testbed.
func (p *Pool) borrow(ctx context.Context, r *Runtime, spec cluster.Spec,
) (tb *testbed, isReused bool, err error) {
	key := poolKeyOf(r.cfg, spec)
	services := deploy.OtherIDs[string](deploy.Of(spec.System))
	tb, err = p.takeIdle(key, spec.Nodes+spec.Spares+len(services))
	if err != nil || tb != nil && tb.poolKey == key {
		return tb, true, err
	}
	removeCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), downTimeout)
	defer cancel()
	if tb != nil { // it has another key, and was evicted to make space
		if err := tb.remove(removeCtx); err != nil {
			return nil, false, err
		}
	}
	id := "pool-" + strings.ToLower(rand.Text()[:10])
	if tb, err = r.newTestbed(id, false, pod.IsClosed(spec)); err != nil {
		return nil, false, err
	}
	tb.poolKey, tb.pods = key, map[sut.NodeID]*pooledPod{}
	if err := tb.open(ctx); err != nil {
		return nil, false, errors.Join(err, tb.remove(removeCtx))
	}
	return tb, false, nil
}

// takeIdle takes the best idle testbed with this key out of the pool: the testbed that is missing
// the fewest pods, and in a tie the smallest. If no testbed has the key, it returns nil, unless
// [maxIdle] is reached. Then it returns a testbed with another key, which the caller must remove.
func (p *Pool) takeIdle(key string, nodes int) (*testbed, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.disabled {
		return nil, errNoPool
	}
	var chosen *testbed
	// A run needs one pod for each node or service, and one for the client driver.
	missingPods := func(tb *testbed) int { return max(nodes+1-len(tb.pods), 0) }
	for _, tb := range p.idle {
		if tb.poolKey != key {
			continue
		}
		if chosen == nil ||
			cmp.Or(missingPods(tb)-missingPods(chosen), len(tb.pods)-len(chosen.pods)) < 0 {
			chosen = tb
		}
	}
	if chosen == nil && len(p.idle) >= maxIdle {
		chosen = p.idle[0]
	}
	p.idle = slices.DeleteFunc(p.idle, func(tb *testbed) bool { return tb == chosen })
	return chosen, nil
}

// giveBack makes a testbed idle, and reports whether the pool has taken it.
func (p *Pool) giveBack(tb *testbed) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.disabled {
		p.idle = append(p.idle, tb)
	}
	return !p.disabled
}

// reportPrepareError tells the user that the pods of a testbed could not be prepared. If the
// testbed was new, pooling does not work on this engine, so the pool is disabled.
func (p *Pool) reportPrepareError(wasReused bool, cause error) {
	if wasReused {
		p.notifyOnce("some runs get new containers, because an idle container could not be reused", cause)
	} else {
		p.disable(cause)
	}
}

// disable gives all later runs containers of their own.
func (p *Pool) disable(cause error) {
	p.notifyOnce("each run gets new containers, which takes longer", cause)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.disabled = true
}

// notifyOnce tells the user a consequence and its cause, unless it has reported that consequence
// before.
func (p *Pool) notifyOnce(consequence string, cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.notified[consequence] {
		p.notified[consequence] = true
		reason, _, _ := strings.Cut(cause.Error(), "\n")
		p.notify(fmt.Sprintf("%s: %s", consequence, reason))
	}
}

// savedFiles returns the files that runs with this key have changed. Agents save these files in new
// containers, so that they can restore them.
func (p *Pool) savedFiles(key string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.filesToSave[key])
}

// addSavedFiles adds files to [Pool.savedFiles], and reports whether it did. It adds nothing if
// files is empty or the list would become too long.
func (p *Pool) addSavedFiles(key string, files []string) bool {
	const maxFiles = 1000
	p.mu.Lock()
	defer p.mu.Unlock()
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.filesToSave[key], files))))
	if len(files) == 0 || len(all) > maxFiles {
		return false
	}
	p.filesToSave[key] = all
	return true
}
