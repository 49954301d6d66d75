package provision

import (
	"sync"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Cache holds the results of preparation steps, so that runs that share it prepare each program and
// image only once. The zero value is ready, and may be used concurrently.
type Cache struct {
	results sync.Map // maps the keys passed to [cached] to *cacheEntry
}

// cacheEntry is the result of one step of the preparation.
type cacheEntry struct {
	mu    sync.Mutex // guards value, and is held while it is computed
	value any        // nil before the first success
}

// cached returns the result of the first successful call of compute for a key. Concurrent callers
// wait for the first caller. If c is nil, it always calls compute.
func cached[K comparable, V any](c *Cache, key K, compute func() (V, error)) (V, error) {
	if c == nil {
		return compute()
	}
	entry, _ := c.results.LoadOrStore(key, &cacheEntry{})
	r := entry.(*cacheEntry)
	r.mu.Lock()
	defer r.mu.Unlock()
	if value, ok := r.value.(V); ok {
		return value, nil
	}
	value, err := compute()
	if err == nil {
		r.value = value
	}
	return value, err
}

// buildKey is the cache key of a node's image or program.
type buildKey struct {
	runtime, system string
	source          sut.Source
	service         string // the image or the build in a Compose file
}

func (q Request) keyOf(src sut.Source) buildKey {
	key := buildKey{runtime: q.Runtime, system: q.System.Name(), source: src}
	if d := deploy.Of(q.System); d != nil {
		key.service = serviceKey(d.Nodes[0])
	}
	return key
}

// serviceKey is the cache key of the image of a Compose service.
func serviceKey(s deploy.Service) string {
	return "service " + digestOf(s.Image, s.Build)
}
