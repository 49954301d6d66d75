package nemesis

import (
	"sync"
	"time"
)

// longMutex is a mutex that may be held while requests are under way. Unlike a [sync.Mutex], it
// lets virtual time advance while goroutines wait for it. The zero value is unlocked.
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
