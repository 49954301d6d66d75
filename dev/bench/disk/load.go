//go:build linux

package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
)

// load says what is written to a store.
type load struct {
	commits, keysEach, valueBytes int
	syncsEach                     bool // otherwise only the last commit is synced
}

func (l load) keys() int { return l.commits * l.keysEach }

var loads = map[string]load{
	"synced":   {commits: 1000, keysEach: 1, valueBytes: 256, syncsEach: true},     // a Raft log
	"bulk":     {commits: 64, keysEach: 256, valueBytes: 4 << 10, syncsEach: true}, // a snapshot
	"unsynced": {commits: 5000, keysEach: 1, valueBytes: 256},                      // a state machine
}

// storeArgument is the first argument of a process that uses a store.
const storeArgument = "store"

// The phases of a benchmark.
const (
	writing  = "write"
	counting = "count"
)

// runStore runs a phase, prints the number of keys, and waits to be killed.
func runStore(storeName, loadName, phase, dir string) error {
	s, err := stores[storeName](dir)
	if err != nil {
		return err
	}
	l := loads[loadName]
	keys := l.keys()
	if phase == writing {
		err = l.write(s)
	} else {
		keys, err = s.count()
	}
	if err != nil {
		return err
	}
	fmt.Println(keys)
	_, err = io.Copy(io.Discard, os.Stdin)
	return err
}

func (l load) write(s store) error {
	random := rand.NewChaCha8([32]byte{})
	for c := range l.commits {
		pairs := make([]pair, l.keysEach)
		for i := range pairs {
			key := binary.BigEndian.AppendUint64(nil, uint64(c*l.keysEach+i))
			pairs[i] = pair{key, make([]byte, l.valueBytes)}
			_, _ = random.Read(pairs[i].value) // never fails
		}
		if err := s.commit(pairs, l.syncsEach || c == l.commits-1); err != nil {
			return err
		}
	}
	return nil
}
