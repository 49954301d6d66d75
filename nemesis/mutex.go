package nemesis

import "sync"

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

func (m *longMutex) Unlock() { <-m.held }
