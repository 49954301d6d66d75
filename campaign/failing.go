package campaign

import (
	"fmt"
	"io"
	"sync"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// failingRuns passes the failures of runs in progress to the goroutine of their campaign, which
// prints each failure once. The zero value is ready to use.
type failingRuns struct {
	mu           sync.Mutex // guards the fields below
	seenNames    map[cause.ID]bool
	pendingLines []string // not printed yet
}

// watch queues a line for the failure in an event, unless a failure with this name has been seen
// before.
func (f *failingRuns) watch(e run.Event) {
	if e.Failing.IsZero() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.seenNames == nil {
		f.seenNames = map[cause.ID]bool{}
	}
	if !f.seenNames[e.Failing] {
		f.seenNames[e.Failing] = true
		f.pendingLines = append(f.pendingLines, fmt.Sprintf("failing %s  %s (ending this run early)",
			render.Printable(failure.DisplayNameOf(e.Failing)), e.Dir))
	}
}

// printNew prints the failures that were added since the last call. out may be nil.
func (f *failingRuns) printNew(out io.Writer) {
	f.mu.Lock()
	lines := f.pendingLines
	f.pendingLines = nil
	f.mu.Unlock()
	for _, line := range lines {
		if out != nil {
			fmt.Fprintln(out, line)
		}
	}
}
