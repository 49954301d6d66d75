package covreader

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/internal/observe/antithesis"
	"github.com/raftcheck/raftcheck/internal/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// assertions follows the file to which an SDK of Antithesis writes.
type assertions struct {
	path string

	mu     sync.Mutex // guards the fields below
	offset int64      // how much of the file has been read
	goals  coverage.Goals
	failed []byte // the result of the latest poll
	// problems say why assertions may be missing.
	problems []string
	// created says that there has been a file, and written that it has had a line. unfinished says
	// that the current file ends within a line.
	created, written, unfinished bool
}

// maxFailedBytes bounds the lines that one poll returns. The first is enough for a finding.
const maxFailedBytes = 64 << 10

// The problems of a file that can be opened.
const (
	notFlushed = "failed assertions may be missing: the file of the Antithesis SDK was empty or " +
		"ended within a line; use an SDK that flushes each line"
	overwritten = "failed assertions may be missing: the file of the Antithesis SDK was truncated " +
		"or had a damaged line; if several processes write it, use an SDK that appends"
)

// poll reads the new lines, and returns [coverage.PollResult.Failed]. exists says that there has
// been a file. After the end of a process it removes the file, which the next process would
// overwrite from its start.
func (a *assertions) poll(args coverage.PollArgs) (failed []byte, exists bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !args.Repeat {
		a.failed = nil
	}
	if err := a.read(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		if text := antithesis.Unreadable + err.Error(); !slices.Contains(a.problems, text) {
			a.note(text)
			a.failed = append(a.failed, text+"\n"...)
		}
	}
	if args.Ended && os.Remove(a.path) == nil {
		if a.unfinished {
			a.note(notFlushed)
		}
		a.offset, a.unfinished = 0, false
	}
	return a.failed, a.created
}

// read records the new lines.
func (a *assertions) read() error {
	info, err := os.Lstat(a.path)
	if err != nil {
		return err
	}
	if a.created = true; info.Size() < a.offset {
		a.offset = 0
		a.note(overwritten)
	}
	for a.offset < info.Size() {
		text, err := readFile(a.path, a.offset, coverage.ChunkBytes)
		if err != nil || len(text) == 0 {
			return err
		}
		for line := range bytes.Lines(text) {
			// An incomplete line is read again, unless it is too long.
			a.unfinished = line[len(line)-1] != '\n' && len(line) < coverage.ChunkBytes && !json.Valid(line)
			if !a.unfinished {
				a.offset += int64(len(line))
				a.record(line)
			} else if len(text) < coverage.ChunkBytes {
				return nil
			}
		}
	}
	return nil
}

// record records a line. Zero bytes precede it if another process has truncated the file.
func (a *assertions) record(line []byte) {
	hole := bytes.LastIndexByte(line, 0) + 1
	line, a.written = bytes.TrimSpace(line[hole:]), true
	if hole > 0 || len(line) > 0 && !json.Valid(line) {
		a.note(overwritten)
	}
	assertion := antithesis.Parse(line)
	if a.goals.Record(assertion); assertion.Failed() && len(a.failed) < maxFailedBytes {
		a.failed = append(append(a.failed, line...), '\n')
	}
}

func (a *assertions) note(problem string) { a.problems = collect.AppendUnique(a.problems, problem) }

// addTo adds the goals and the problems to a report.
func (a *assertions) addTo(r *coverage.Report) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.unfinished || a.created && !a.written && a.problems == nil {
		a.note(notFlushed)
	}
	r.Goals, r.Problems = maps.Clone(a.goals), append(r.Problems, a.problems...)
}
