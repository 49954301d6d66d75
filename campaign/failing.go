package campaign

import (
	"fmt"
	"io"
	"sync"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// failingRuns passes the failures of runs in progress to the goroutine of their campaign, which
// prints each failure once. The zero value is ready to use.
type failingRuns struct {
	mu           sync.Mutex // guards the fields below
	seenNames    map[cause.ID]bool
	pendingLines []string // not printed yet
}

// add queues a line for a failure that the run in runDir shows, unless a failure with this name has
// been seen before. It implements [run.Watch.OnFailure].
func (f *failingRuns) add(failureName cause.ID, runDir string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.seenNames == nil {
		f.seenNames = map[cause.ID]bool{}
	}
	if !f.seenNames[failureName] {
		f.seenNames[failureName] = true
		f.pendingLines = append(f.pendingLines, fmt.Sprintf("failing %s  %s (ending this run early)",
			render.Printable(failure.DisplayNameOf(failureName)), runDir))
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
