// Package event writes the events that docs/reference/TRACE.md describes.
package event

import (
	"encoding/json"
	"io"
	"time"
)

// Event has the fields of an event that depend on its kind, Ev.
type Event struct {
	Ev     string `json:"ev"`
	Detail string `json:"detail,omitempty"`
	Peer   string `json:"peer,omitempty"`
	First  uint64 `json:"first,omitempty"`
	Index  uint64 `json:"index,omitempty"`
	Term   uint64 `json:"term,omitempty"`
	Digest string `json:"digest,omitempty"`
}

// Writer numbers and writes the events of a process. Calls must not overlap.
type Writer struct {
	out   *json.Encoder
	node  string
	began time.Time
	seq   uint64
}

// NewWriter returns a Writer for the node with the given name.
func NewWriter(out io.Writer, node string) *Writer {
	return &Writer{out: json.NewEncoder(out), node: node, began: time.Now()}
}

// Write writes an event in a single call to the output. An error must not stop the store; the lost
// event shows as a gap in the numbers.
func (w *Writer) Write(e Event) {
	w.seq++
	_ = w.out.Encode(struct {
		Seq  uint64        `json:"seq"`
		T    time.Duration `json:"t"`
		Node string        `json:"node"`
		Event
	}{w.seq, time.Since(w.began), w.node, e})
}

// Gap skips a number. The next event then tells raftcheck that events are missing before it, and
// raftcheck forgets what it knew of the node's role and log.
func (w *Writer) Gap() { w.seq++ }
