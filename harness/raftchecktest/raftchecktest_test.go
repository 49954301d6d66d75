package raftchecktest_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/raftchecktest"
)

// Whole runs are tested with the command, in virtual time.

func TestWithoutARunTheTestEndsAndSaysWhy(t *testing.T) {
	f := &ending{TB: t, ended: make(chan string, 1)}
	go func() {
		defer close(f.ended)
		raftchecktest.Run(f, raftchecktest.Config{Nodes: 99})
	}()
	why := <-f.ended
	if !strings.Contains(why, "did not start a run") ||
		!strings.Contains(strings.Join(f.log, "\n"), "nodes 99: want 1 to 15") {
		t.Errorf("it ends with %q; log %q", why, f.log)
	}
}

// ending is a test that records its log and a fatal error.
type ending struct {
	testing.TB
	log   []string
	ended chan string
}

func (e *ending) Log(args ...any) { e.log = append(e.log, fmt.Sprint(args...)) }

func (e *ending) Fatalf(format string, args ...any) {
	e.ended <- fmt.Sprintf(format, args...)
	runtime.Goexit()
}
