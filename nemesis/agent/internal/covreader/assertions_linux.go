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

	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// assertions incrementally reads the file to which the node's Antithesis SDK writes one JSON line
// for each evaluated assertion.
type assertions struct {
	path string

	mu     sync.Mutex // guards the fields below
	offset int64      // how much of the file has been read
	goals  coverage.Goals
	failed []byte // the lines of failed assertions that the latest poll returned
	// problems say why assertions may be missing.
	problems []string
	// sawFile and sawLine are set once the file has existed and once a line has been read. endsMidLine
	// is true while the file's last line is incomplete.
	sawFile, sawLine, endsMidLine bool
}

// maxFailedBytes limits the size of the lines that one poll returns. Dropping the rest is harmless,
// because one failed assertion is enough for a finding.
const maxFailedBytes = 64 << 10

// Warnings about a file that is readable but may be incomplete.
const (
	warnNotFlushed = "failed assertions may be missing: the file of the Antithesis SDK was empty or " +
		"ended within a line; use an SDK that flushes each line"
	warnOverwritten = "failed assertions may be missing: the file of the Antithesis SDK was " +
		"truncated or had a damaged line; if several processes write it, use an SDK that appends"
)

// poll reads the new lines and returns the failed assertions; see [coverage.PollResult.Failed].
// exists reports whether the file has ever existed. If the node has exited, poll removes the file,
// because the next process would overwrite it from the beginning.
func (a *assertions) poll(args coverage.PollArgs) (failed []byte, exists bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !args.Repeat {
		a.failed = nil
	}
	if err := a.read(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		if text := antithesis.Unreadable + err.Error(); !slices.Contains(a.problems, text) {
			a.addProblem(text)
			a.failed = append(a.failed, text+"\n"...)
		}
	}
	if args.Ended && os.Remove(a.path) == nil {
		if a.endsMidLine {
			a.addProblem(warnNotFlushed)
		}
		a.offset, a.endsMidLine = 0, false
	}
	return a.failed, a.sawFile
}

// read records the new lines.
func (a *assertions) read() error {
	info, err := os.Lstat(a.path)
	if err != nil {
		return err
	}
	a.sawFile = true
	if info.Size() < a.offset {
		a.offset = 0
		a.addProblem(warnOverwritten)
	}
	for a.offset < info.Size() {
		text, err := readFile(a.path, a.offset, coverage.ChunkBytes)
		if err != nil || len(text) == 0 {
			return err
		}
		for line := range bytes.Lines(text) {
			// An incomplete line is read again, unless it is too long.
			a.endsMidLine = line[len(line)-1] != '\n' && len(line) < coverage.ChunkBytes &&
				!json.Valid(line)
			if !a.endsMidLine {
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
	line, a.sawLine = bytes.TrimSpace(line[hole:]), true
	if hole > 0 || len(line) > 0 && !json.Valid(line) {
		a.addProblem(warnOverwritten)
	}
	assertion := antithesis.Parse(line)
	a.goals.Record(assertion)
	if assertion.Failed() && len(a.failed) < maxFailedBytes {
		a.failed = append(append(a.failed, line...), '\n')
	}
}

func (a *assertions) addProblem(problem string) {
	a.problems = collect.AppendUnique(a.problems, problem)
}

// addTo adds the goals and the problems to a report.
func (a *assertions) addTo(r *coverage.Report) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.endsMidLine || a.sawFile && !a.sawLine && a.problems == nil {
		a.addProblem(warnNotFlushed)
	}
	r.Goals, r.Problems = maps.Clone(a.goals), append(r.Problems, a.problems...)
}
