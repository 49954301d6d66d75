package run

import (
	"errors"
	"fmt"

	"github.com/moby/sys/atomicwriter"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// PreserveFindings copies findings from the run's other files, such as the nodes' logs, into its
// history file, so that the history alone shows the same failures. It removes secrets from the
// findings; the operations already have none.
func (c *CheckedRun) PreserveFindings(secrets secret.Filter) error {
	h := c.recorded.history
	added := check.Preserve(h, c.Evidence.Results)
	if len(added) == 0 {
		return nil
	}
	file, err := atomicwriter.New(c.Run.HistoryPath(), 0o644)
	if err != nil {
		return fmt.Errorf("add the findings to the history: %w", err)
	}
	rec, err := history.NewRecorder(file, h.Header)
	if err != nil {
		return errors.Join(err, file.Close())
	}
	for op := range h.Ops.All() {
		_ = rec.Append(op) // it has been recorded before, and Close returns any error of the file
	}
	for _, op := range added {
		op.Value = secrets.Values(op.Value)
		err = errors.Join(err, rec.Append(op))
	}
	return errors.Join(err, rec.Close(), file.Close())
}
