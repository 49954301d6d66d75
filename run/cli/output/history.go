package output

import (
	"errors"
	"io"

	"github.com/raftcheck/raftcheck/harness/history"
)

// WriteHistory writes h in raftcheck's own format, without compression.
func WriteHistory(w io.Writer, h *history.History) error {
	rec, err := history.NewRecorder(w, h.Header)
	if err != nil {
		return err
	}
	return Record(rec, h)
}

// Record writes the operations of h, and closes rec.
func Record(rec *history.Recorder, h *history.History) (err error) {
	for op := range h.Ops.All() {
		if err = rec.Append(op); err != nil {
			break
		}
	}
	if err != nil || !h.Complete {
		return errors.Join(err, rec.Abandon())
	}
	return rec.Close()
}
