package nemesis

import (
	"sync"
	"time"
)

// longMutex is a mutex that may be held during requests to nodes. It is built on a channel, because
// the fake clock of testing/synctest does not advance while a goroutine waits for a [sync.Mutex].
// The zero value is unlocked.
type longMutex struct {
	once sync.Once
	held chan struct{}
}

func (m *longMutex) Lock() {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	m.held <- struct{}{}
}

// lockWithin locks m and returns true, unless that takes longer than limit.
func (m *longMutex) lockWithin(limit time.Duration) bool {
	m.once.Do(func() { m.held = make(chan struct{}, 1) })
	select {
	case m.held <- struct{}{}:
		return true
	default:
	}
	select {
	case m.held <- struct{}{}:
		return true
	case <-time.After(limit):
		return false
	}
}

func (m *longMutex) Unlock() { <-m.held }
