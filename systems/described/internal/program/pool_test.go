package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// TestMain also runs the test binary as the client program.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "client-program" {
		serveRequests(os.Args[2])
		return
	}
	os.Exit(m.Run())
}

// serveRequests waits until readyFile exists, and then replies depending on the key.
func serveRequests(readyFile string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	exists := func() bool { _, err := os.Stat(readyFile); return err == nil }
	if wait.Until(ctx, time.Millisecond, exists) != nil {
		return
	}
	replies := map[string]string{
		"there": `"value":17`, "empty": `"value":""`, "pid": fmt.Sprintf(`"value":%d`, os.Getpid()),
		"gone": `"error":{"code":20}`, "busy": `"error":{"code":11}`,
		"unsure": `"error":{"code":11,"definite":false}`,
	}
	var req Request
	for in := json.NewDecoder(os.Stdin); in.Decode(&req) == nil; {
		if req.Key == "hangs" {
			time.Sleep(time.Hour) // select {} would be reported as a deadlock
		}
		fmt.Printf("{\"id\":%d,%s}\n", req.ID, replies[req.Key])
	}
}

func readyPool(t *testing.T) *Pool {
	t.Helper()
	pool, ready := slowPool(t)
	ready()
	return pool
}

func connect(t *testing.T, pool *Pool, node string) *Conn {
	c := pool.Conn(tmpl.NodeData{Node: tmpl.Node{ID: node}})
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// read returns the value of a key as JSON.
func read(ctx context.Context, c *Conn, key string) (string, error) {
	r, err := c.Send(ctx, Request{Function: "get", Key: key})
	return string(r.Value), err
}

func TestAProgramThatHangsIsEndedAndAnotherStarted(t *testing.T) {
	pool := readyPool(t)
	c := connect(t, pool, "n1")
	first, err := read(t.Context(), c, "pid")
	if err != nil {
		t.Fatal(err)
	}
	if again, err := read(t.Context(), c, "pid"); err != nil || again != first {
		t.Errorf("asked again: process %v, %v, want %v", again, err, first)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err = read(ctx, c, "hangs")
	if !errors.Is(err, context.DeadlineExceeded) || sut.Definite(err) {
		t.Errorf("got %v", err)
	}
	pool.programStartup = time.Hour // as if it were costly
	if next, err := read(t.Context(), c, "pid"); err != nil || next == first {
		t.Errorf("after that: process %v, %v, want another than %v", next, err, first)
	}
	hang := func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		defer cancel()
		_, err := read(ctx, c, "hangs")
		return err
	}
	if err := hang(); sut.Definite(err) {
		t.Errorf("got %v, want an indefinite error", err)
	}
	if err := hang(); !sut.Definite(err) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("while the program has a request: got %v, want that nothing was sent", err)
	}
	other := connect(t, pool, "n1")
	if _, err := read(t.Context(), other, "there"); err != nil {
		t.Fatal(err)
	}
	if _, err := read(t.Context(), c, "pid"); err != nil {
		t.Errorf("after the node answered another client: %v", err)
	}
}

// slowPool returns a pool whose program does not finish starting until ready is called.
func slowPool(t *testing.T) (pool *Pool, ready func()) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	readyFile := filepath.Join(t.TempDir(), "ready")
	spec, err := sysfile.Parse("p.yaml",
		"program: {command: ["+self+", client-program, "+readyFile+"]}")
	if err != nil {
		t.Fatal(err)
	}
	pool = NewPool(spec.Program, Launcher{}, time.Hour)
	t.Cleanup(pool.CloseIdle)
	return pool, func() {
		if err := os.WriteFile(readyFile, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAProgramThatBeginsSlowlyIsWaitedFor(t *testing.T) {
	pool, ready := slowPool(t)
	c := connect(t, pool, "n1")
	var started *clientProcess
	for i := range 5 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		v, err := read(ctx, c, "there")
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("while it starts: got %v, %v", v, err)
		}
		if i == 0 {
			started = c.proc
		}
	}
	ready()
	v, err := read(t.Context(), c, "there")
	if err != nil || v != "17" {
		t.Errorf("got %v, %v", v, err)
	}
	if c.proc != started {
		t.Error("another program was started")
	}
}

func TestTheNextClientGetsAProgramThatIsStillStarting(t *testing.T) {
	pool, ready := slowPool(t)
	hasty := connect(t, pool, "n1")
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	_, err := read(ctx, hasty, "there")
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("got %v, want no time to start", err)
	}
	started := hasty.proc
	_ = hasty.Close()
	ready()
	next := connect(t, pool, "n1")
	v, err := read(t.Context(), next, "empty")
	if err != nil || v != `""` {
		t.Errorf("got %v, %v, want the answer to its own request", v, err)
	}
	if next.proc != started {
		t.Error("another program was started")
	}
}

// programAfterReads reads keys through c, and returns the program that has responded.
func programAfterReads(t *testing.T, c *Conn, keys ...string) *clientProcess {
	t.Helper()
	for _, key := range keys {
		if _, err := read(t.Context(), c, key); c.proc == nil {
			t.Fatalf("the program has ended at a read of %q: %v", key, err)
		}
	}
	t.Cleanup(c.proc.stop)
	return c.proc
}

// poolWithSpare returns a pool whose only client has read keys on n1 and has closed, and the
// program of that client.
func poolWithSpare(t *testing.T, keys ...string) (*Pool, *clientProcess) {
	t.Helper()
	pool := readyPool(t)
	c := connect(t, pool, "n1")
	defer c.Close()
	return pool, programAfterReads(t, c, keys...)
}

func TestTheNextClientGetsAProgramThatWasOnlyRefused(t *testing.T) {
	for _, c := range []struct {
		name   string
		keys   []string
		next   string
		reused bool
	}{
		{"refused", []string{"busy", "busy"}, "n1", true},
		{"refused by another node", []string{"busy"}, "n2", false},
		{"served earlier", []string{"there", "busy"}, "n1", false},
		{"told that a key is absent", []string{"gone"}, "n1", false},
		{"unknown outcome", []string{"unsure"}, "n1", false},
	} {
		pool, first := poolWithSpare(t, c.keys...)
		next := programAfterReads(t, connect(t, pool, c.next), "there")
		if reused := next == first; reused != c.reused {
			t.Errorf("%s: the program is reused: %v, want %v", c.name, reused, c.reused)
		}
	}
}

func TestASpareProgramThatStaysRefusedIsReplaced(t *testing.T) {
	pool, spare := poolWithSpare(t, "busy")
	c := connect(t, pool, "n1")
	if programAfterReads(t, c, "busy") != spare {
		t.Fatal("the spare program was not taken")
	}
	spare.startedAt = spare.startedAt.Add(-2 * pool.electionTimeout)
	if programAfterReads(t, c, "busy") == spare {
		t.Error("the spare program is still in use after two election timeouts")
	}
}

func TestASpareProgramThatHasExitedGetsNoRequest(t *testing.T) {
	pool, spare := poolWithSpare(t, "busy")
	spare.stop()
	if v, err := read(t.Context(), connect(t, pool, "n1"), "there"); v != "17" {
		t.Errorf("got %v, %v, want 17", v, err)
	}
}

func TestAdministrativeRequestsHaveTheirOwnPrograms(t *testing.T) {
	pool, spare := poolWithSpare(t, "busy")
	c := pool.Private(tmpl.NodeData{Node: tmpl.Node{ID: "n1"}})
	_, err := read(t.Context(), c, "busy")
	_ = c.Close()
	if !HasCode(err, CodeUnavailable) || spare.lastID != 1 || len(pool.spares["n1"]) != 1 {
		t.Errorf("got %v, %d requests to the spare and %d spares; want a refusal, 1 and 1",
			err, spare.lastID, len(pool.spares["n1"]))
	}
}
