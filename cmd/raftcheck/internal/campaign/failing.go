package campaign

import (
	"fmt"
	"io"
	"sync"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// failingRuns passes the failures of runs in progress to the goroutine of their campaign, which
// prints each failure once. The zero value is ready to use.
type failingRuns struct {
	mu    sync.Mutex // guards the fields below
	seen  map[string]bool
	lines []string // not printed yet
}

// add implements [run.Watch.Failing].
func (f *failingRuns) add(name, dir string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.seen == nil {
		f.seen = map[string]bool{}
	}
	if !f.seen[name] {
		f.seen[name] = true
		f.lines = append(f.lines, fmt.Sprintf("failing %s  %s (ending this run early)",
			report.Printable(failure.DisplayNameOf(name)), dir))
	}
}

// printNew prints the failures that were added since the last call. out may be nil.
func (f *failingRuns) printNew(out io.Writer) {
	f.mu.Lock()
	lines := f.lines
	f.lines = nil
	f.mu.Unlock()
	for _, line := range lines {
		if out != nil {
			fmt.Fprintln(out, line)
		}
	}
}
