// Package eventtest lets tests compare events.
package eventtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/raftcheck/raftcheck/trace/internal/event"
)

// Output collects events as short lines, such as "append 2..3 t1", and "gap" for skipped numbers.
type Output struct {
	mu    sync.Mutex // guards seq and lines
	seq   uint64
	lines []string
}

// Write implements [io.Writer] for one whole event.
func (o *Output) Write(line []byte) (int, error) {
	var e struct {
		Seq uint64
		event.Event
	}
	if err := json.NewDecoder(bytes.NewReader(line)).Decode(&e); err != nil {
		return 0, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if e.Seq != o.seq+1 {
		o.lines = append(o.lines, "gap")
	}
	o.seq = e.Seq
	text := e.Ev + " " + e.Detail + " " + e.Peer + " "
	if e.First > 0 {
		text += fmt.Sprintf("%d..", e.First)
	}
	if e.Index > 0 {
		text += fmt.Sprint(e.Index)
	}
	if e.Term > 0 {
		text += fmt.Sprintf(" t%d", e.Term)
	}
	o.lines = append(o.lines, strings.Join(strings.Fields(text+" "+e.Digest), " "))
	return len(line), nil
}

// Take returns the lines since the last call.
func (o *Output) Take() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	lines := o.lines
	o.lines = nil
	return lines
}

// Expect fails the test unless the lines since the last call are want.
func (o *Output) Expect(t testing.TB, want ...string) {
	t.Helper()
	if got := o.Take(); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
