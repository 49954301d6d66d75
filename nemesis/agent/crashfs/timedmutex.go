//go:build linux

package crashfs

import (
	"sync"
	"time"
)

// maxBusyGap is the longest gap between two calls that still counts as busy time of the disk. A
// small call spends most of its time in the kernel, where the disk cannot measure it. If the next
// call arrives this soon, the gap was mostly such overhead.
const maxBusyGap = 200 * time.Microsecond

// timedMutex is a mutex that adds up how long it is in use.
type timedMutex struct {
	inner sync.Mutex // the lock that callers hold

	mu     sync.Mutex // guards the fields below
	locked bool
	since  time.Time // when inner was last locked or unlocked
	total  time.Duration
}

func (m *timedMutex) Lock() {
	m.inner.Lock()
	m.record(true)
}

func (m *timedMutex) Unlock() {
	m.record(false)
	m.inner.Unlock()
}

func (m *timedMutex) record(locked bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if passed := now.Sub(m.since); m.locked || passed <= maxBusyGap {
		m.total += passed
	}
	m.locked, m.since = locked, now
}

// busyTime returns the total time for which the mutex has been locked, including gaps of at most
// maxBusyGap. It does not wait for the mutex.
func (m *timedMutex) busyTime() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.locked {
		return m.total + time.Since(m.since)
	}
	return m.total
}
