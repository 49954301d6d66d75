package covreader

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// Collector records the coverage of a node during one run.
type Collector struct {
	dir        string
	living     func() ([]procfs.Stat, error)
	assertions assertions

	lock     chan struct{} // guards programs; a channel, so that locking can time out
	programs programs
}

// New returns a collector for the files in dir, and for the processes that living returns.
func New(dir string, living func() ([]procfs.Stat, error)) *Collector {
	return &Collector{dir: dir, living: living, lock: make(chan struct{}, 1),
		assertions: assertions{path: filepath.Join(dir, coverage.AssertionsFile)},
		programs: programs{dir: dir, executables: map[fileID]*executable{},
			byID: map[string]*program{}}}
}

// Family returns the ops of package [coverage].
func (c *Collector) Family() op.Family {
	return op.Family{Ops: map[string]op.Handler{
		coverage.OpPrepare: c.prepare, coverage.OpPoll: op.WithArgs(c.poll),
		coverage.OpReport: c.report, coverage.OpRead: op.WithArgs(c.read),
	}}
}

func (c *Collector) prepare(context.Context, json.RawMessage) (any, error) {
	files, err := os.ReadDir(c.dir)
	for _, f := range files {
		err = errors.Join(err, os.RemoveAll(filepath.Join(c.dir, f.Name())))
	}
	return nil, errors.Join(err, os.Chmod(c.dir, 0o777))
}

// Timeouts for reading the memory of the node's processes.
const (
	sampleTimeout = 100 * time.Millisecond
	reportTimeout = 2 * time.Second
)

// withPrograms reads the counters of the living processes, and returns the result of do. It returns
// false if that takes longer than limit: the memory of a process may be locked while its disk
// hangs, and a kill must not wait for that.
func withPrograms[T any](c *Collector, limit time.Duration, do func(*programs) T) (_ T, ok bool) {
	result, timeout := make(chan T, 1), time.After(limit)
	select {
	case c.lock <- struct{}{}:
		go func() {
			defer func() { <-c.lock }()
			living, _ := c.living() // other ops report this error
			for _, process := range living {
				c.programs.sample(process)
			}
			result <- do(&c.programs)
		}()
		select {
		case r := <-result:
			return r, true
		case <-timeout:
		}
	case <-timeout:
	}
	return *new(T), false
}

// Sample reads the coverage counters of the living processes. It reports whether counters have been
// found in any process so far.
func (c *Collector) Sample() bool {
	found, _ := withPrograms(c, sampleTimeout, func(p *programs) bool { return len(p.byID) > 0 })
	return found
}

func (c *Collector) poll(_ context.Context, args coverage.PollArgs) (any, error) {
	failed, hasAssertions := c.assertions.poll(args)
	hasCounters := !args.Ended && c.Sample()
	return coverage.PollResult{Failed: failed, Instrumented: hasAssertions || hasCounters}, nil
}

func (c *Collector) report(context.Context, json.RawMessage) (any, error) {
	r, ok := withPrograms(c, reportTimeout, (*programs).report)
	if !ok {
		return nil, errors.New("the memory of the node's processes cannot be read in time")
	}
	c.assertions.addTo(&r)
	return r, nil
}

func (c *Collector) read(_ context.Context, args coverage.ReadArgs) (any, error) {
	return readFile(filepath.Join(c.dir, filepath.Base(args.Name)), args.Offset, coverage.ChunkBytes)
}

// readFile reads up to limit bytes from an offset. The node may have put anything at the path, so
// only a regular file is read.
func readFile(path string, offset, limit int64) ([]byte, error) {
	if info, err := os.Lstat(path); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, errors.New(path + " is not a regular file")
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.NewSectionReader(f, offset, limit))
}

// filesIn returns the names of the non-empty files in dir that have the given prefix and suffix.
func filesIn(dir, prefix, suffix string) (names []string) {
	files, _ := os.ReadDir(dir) // without the directory there is no coverage
	for _, f := range files {
		if info, err := f.Info(); err == nil && info.Size() > 0 &&
			strings.HasPrefix(f.Name(), prefix) && strings.HasSuffix(f.Name(), suffix) {
			names = append(names, f.Name())
		}
	}
	return names
}
