package clustertest

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testLogs checks that no line is missing or duplicated across restarts.
func testLogs(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	var mu sync.Mutex // guards received
	var received []byte
	c, spec := startClusterWith(t, cfg, 3, func(spec *cluster.Spec) {
		spec.Lines = func(id sut.NodeID, line []byte) {
			mu.Lock()
			defer mu.Unlock()
			if id == "n1" {
				received = append(append(received, bytes.TrimSuffix(line, []byte("\n"))...), '\n')
			}
		}
	})
	h := c.Host("n1")
	for range 3 {
		awaitPings(t, spec, "n2", "n1")
		must(t, h.Signal(t.Context(), cluster.Kill))
		must(t, h.Start(t.Context()))
	}
	awaitPings(t, spec, "n2", "n1")
	must(t, h.Signal(t.Context(), cluster.Kill))
	must(t, c.Collect(t.Context(), spec.LogDir))
	text := logText(t, spec, "n1")
	if !strings.HasSuffix(text, "\n") {
		t.Error("the log ends in the middle of a line")
	}
	mu.Lock()
	if string(received) != text {
		t.Errorf("Lines received %d bytes that differ from the %d of the log", len(received), len(text))
	}
	mu.Unlock()
	all, err := readLooks(spec, "n1", 0)
	must(t, err)
	var prev Look
	for i, l := range all {
		if l.Boot < prev.Boot || l.Boot == prev.Boot && l.Line != prev.Line+1 ||
			l.Boot > prev.Boot && (l.Boot != prev.Boot+1 || l.Line != 1) {
			t.Fatalf("line %d of the log: start %d line %d comes after start %d line %d", i+1,
				l.Boot, l.Line, prev.Boot, prev.Line)
		}
		prev = l
	}
	if prev.Boot != 4 || strings.Count(text, "\n") != len(all) {
		t.Errorf("%d starts in %d lines, %d of them looks; want 4 starts and nothing else",
			prev.Boot, strings.Count(text, "\n"), len(all))
	}
}

// testLongLog makes a node write much more than the limit of its log.
func testLongLog(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	const limit = 64 << 10
	c, spec := startClusterWith(t, cfg, 2, func(spec *cluster.Spec) { spec.LogLimit = limit })
	awaitPings(t, spec, "n2", "n1") // wait until n1 listens
	ask, n1 := startDriver(t, c), c.Nodes()[0]
	for i := range 60 {
		ask(fmt.Sprintf("send %s print line %d %s", addrOf(n1), i, strings.Repeat("x", 5000)))
	}
	must(t, c.Host("n1").Signal(t.Context(), cluster.Kill))
	must(t, c.Collect(t.Context(), spec.LogDir))
	text := logText(t, spec, "n1")
	first, _, _ := strings.Cut(text, "\n")
	if len(text) > limit || !strings.Contains(first, `"line":1,`) ||
		!strings.Contains(text, `"ev":"cut"`) || !strings.Contains(text, "line 59 x") {
		t.Errorf("%d bytes of its log are left, want at most %d with the first line and the last; it "+
			"begins with %.200s", len(text), limit, first)
	}
}

func testDriver(t *testing.T, cfg Config) {
	needPrograms(t, cfg)
	c, spec := startCluster(t, cfg, 2)
	dh, ok := c.(cluster.DriverHost)
	if !ok {
		t.Skip("this runtime has no client driver")
	}
	d, err := dh.Driver(t.Context())
	must(t, err)
	rw := bufio.NewReadWriter(bufio.NewReader(d), bufio.NewWriter(d))
	if got := ask(t, rw, "echo hello"); got != "hello" {
		t.Errorf("echo: got %q, want %q", got, "hello")
	}
	awaitPings(t, spec, "n2", "n1") // wait until n1 listens
	n1, long := c.Nodes()[0], strings.Repeat("x", 50_000)
	if got := ask(t, rw, "send "+addrOf(n1)+" print "+long); got != "printed" {
		t.Errorf("a node, from the driver: got %q, want %q", got, "printed")
	}
	eventually(t, "a long line in the log, whole", func() error {
		if !slices.Contains(strings.Split(logText(t, spec, "n1"), "\n"), long) {
			return errors.New("the line is missing")
		}
		return nil
	})
	must(t, c.Host("n1").Signal(t.Context(), cluster.Kill))
	if got := ask(t, rw, "dial "+addrOf(n1)); !strings.Contains(got, "refused") {
		t.Errorf("a dial to a node that was killed: got %q, want it refused at once", got)
	}
	must(t, d.Close())
	must(t, d.Close())
	if n, err := d.Read(make([]byte, 1)); err == nil {
		t.Errorf("read from a closed driver: got %d bytes and no error", n)
	}
}
