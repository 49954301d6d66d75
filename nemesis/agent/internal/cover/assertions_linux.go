package cover

import (
	"bytes"
	"maps"
	"os"
	"sync"

	"github.com/raftcheck/raftcheck/internal/antithesis"
	"github.com/raftcheck/raftcheck/internal/coverage"
)

// assertions follows the file to which an SDK of Antithesis writes.
type assertions struct {
	path string

	mu     sync.Mutex // guards the fields below
	offset int64      // how much of the file has been read
	goals  coverage.Goals
}

// maxFailedBytes bounds the lines that one call of read returns. The first is enough for a finding.
const maxFailedBytes = 64 << 10

// read reads the new lines, and returns those with failed assertions. exists says that there is a
// file. With ended it removes the file, which the next process would overwrite from its start.
func (a *assertions) read(ended bool) (failed []byte, exists bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	info, err := os.Lstat(a.path)
	if err != nil {
		return nil, false
	}
	if info.Size() < a.offset { // a second process has truncated it
		a.offset = 0
	}
	for a.offset < info.Size() {
		text, _ := readFile(a.path, a.offset, coverage.ChunkBytes) // the next poll tries again
		if end := bytes.LastIndexByte(text, '\n') + 1; end > 0 || len(text) < coverage.ChunkBytes {
			text = text[:end] // an incomplete line is read again, unless it is too long
		}
		if len(text) == 0 {
			break
		}
		a.offset += int64(len(text))
		for line := range bytes.Lines(text) {
			assertion := antithesis.Parse(line)
			if a.goals.Record(assertion); assertion.Failed() && len(failed) < maxFailedBytes {
				failed = append(failed, line...)
			}
		}
	}
	if ended && os.Remove(a.path) == nil {
		a.offset = 0
	}
	return failed, true
}

func (a *assertions) allGoals() coverage.Goals {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.goals)
}
