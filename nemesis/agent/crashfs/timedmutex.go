//go:build linux

package crashfs

import (
	"sync"
	"time"
)

// backToBack is the longest pause between two calls that counts as time of the disk. Most of the
// time of a small call is its way through the kernel, which the disk cannot measure. A node that
// calls again so soon does little else than wait for that.
const backToBack = 200 * time.Microsecond

// timedMutex is a mutex that adds up how long it is in use.
type timedMutex struct {
	main sync.Mutex

	mu     sync.Mutex // guards the fields below
	locked bool
	since  time.Time // when main was last locked or unlocked
	total  time.Duration
}

func (m *timedMutex) Lock() {
	m.main.Lock()
	m.record(true)
}

func (m *timedMutex) Unlock() {
	m.record(false)
	m.main.Unlock()
}

func (m *timedMutex) record(locked bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if passed := now.Sub(m.since); m.locked || passed <= backToBack {
		m.total += passed
	}
	m.locked, m.since = locked, now
}

// used returns how long the mutex has been locked so far, with pauses of at most backToBack. It
// does not wait for the mutex.
func (m *timedMutex) used() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locked {
		return m.total + time.Since(m.since)
	}
	return m.total
}
