package program

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

func TestIsDrained(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	if _, err := w.WriteString("x"); err != nil || isDrained(w) {
		t.Errorf("a pipe with an unread byte is drained (error %v)", err)
	}
	if _, err := r.Read(make([]byte, 1)); err != nil || !isDrained(w) {
		t.Errorf("an empty pipe is not drained (error %v)", err)
	}
}

// A request that a fault has swallowed must not make a node that serves again look unavailable.
func TestAProgramWhoseFirstRequestHangsIsReplaced(t *testing.T) {
	pool := readyPool(t)
	other := connect(t, pool, "n1")
	if _, err := read(t.Context(), other, "there"); err != nil {
		t.Fatal(err)
	}
	c := connect(t, pool, "n1")
	hang := func() error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		_, err := read(ctx, c, "hangs")
		return err
	}
	if err := hang(); err == nil {
		t.Fatal("the request did not hang")
	}
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout/2)
	defer cancel()
	err := wait.Until(ctx, wait.Interval, func() bool { return sut.Definite(hang()) && c.proc.stuck })
	if err != nil {
		t.Fatalf("the program still counts as starting: %v", err)
	}
	if _, err := read(ctx, c, "there"); err != nil {
		t.Errorf("the next request did not reach the node: %v", err)
	}
}
