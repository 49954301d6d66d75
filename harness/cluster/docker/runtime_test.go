package docker

import (
	"context"
	"os"
	"os/exec"
	"testing"
)

// makeProvider sets up testcontainers, as the first cluster of a process does.
func makeProvider() error {
	e, err := Connect(context.Background(), nil)
	if err != nil {
		return err
	}
	defer e.Close()
	_, err = New(e, Config{}).testcontainers()
	return err
}

// TestTestcontainersPrintsNothing needs a new process, since testcontainers describes the engine
// only once.
func TestTestcontainersPrintsNothing(t *testing.T) {
	t.Parallel()
	testEngine(t)
	out, err := exec.CommandContext(t.Context(), os.Args[0], "provider", "only").CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Errorf("got %v and the output %q, want none", err, out)
	}
}
