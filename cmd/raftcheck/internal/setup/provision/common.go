package provision

import (
	"fmt"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

// Cache is the state that runs share, so that programs and images are prepared only once.
// The zero value is ready, and may be used concurrently.
type Cache struct {
	results sync.Map // of *result, by the keys of [once]
}

// result is the result of one step of the preparation.
type result struct {
	mu    sync.Mutex // guards value, and is held while it is computed
	value any        // nil before the first success
}

// once returns the result of the first successful call of find for a key. Concurrent callers wait
// for the first caller. If c is nil, it always calls find.
func once[K comparable, V any](c *Cache, key K, find func() (V, error)) (V, error) {
	if c == nil {
		return find()
	}
	entry, _ := c.results.LoadOrStore(key, &result{})
	r := entry.(*result)
	r.mu.Lock()
	defer r.mu.Unlock()
	if value, ok := r.value.(V); ok {
		return value, nil
	}
	value, err := find()
	if err == nil {
		r.value = value
	}
	return value, err
}

// buildKey is the key of a prepared node.
type buildKey struct {
	runtime, system string
	source          sut.Source
	service         string // the image or the build in a Compose file
}

func (q Request) keyOf(src sut.Source) buildKey {
	key := buildKey{runtime: q.Runtime, system: q.System.Name(), source: src}
	if d := deploy.Of(q.System); d != nil {
		key.service = fmt.Sprintf("%s %#v", d.Nodes[0].Image, d.Nodes[0].Build)
	}
	return key
}
