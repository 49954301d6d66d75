package sqlclient

import (
	"context"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// deadlocked responds to COMMIT with a deadlock, and to other queries with readErr.
type deadlocked struct {
	connection
	readErr error
}

func (deadlocked) usable() bool { return true }

func (d deadlocked) query(_ context.Context, statement string, _ []string) (Result, error) {
	if statement == "COMMIT" {
		return Result{}, &Error{Code: "1213"}
	}
	return Result{}, d.readErr
}

func TestADeadlockAtCommitIsDefiniteOnlyInsideTheGroup(t *testing.T) {
	for readErr, want := range map[error]bool{nil: true, &Error{Code: "1047"}: false} {
		c := &Client{config: Config{Dialect: MySQL()}, conn: deadlocked{readErr: readErr}}
		if err := c.commit(t.Context()); !hasCode(err, "1213") || sut.Definite(err) != want {
			t.Errorf("the read gave %v: got %v, want a deadlock with definite = %t", readErr, err, want)
		}
	}
}
