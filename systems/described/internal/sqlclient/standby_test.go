package sqlclient

import (
	"errors"
	"io"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAReadOnAStandbyFailsDefinitelyAndWithoutAConflict(t *testing.T) {
	conflict := &Error{Code: "40001", Message: "canceling statement due to conflict with recovery"}
	for err, want := range map[error]error{conflict: standby.ErrReadOnly, io.EOF: io.EOF} {
		if got := standbyError(err); !errors.Is(got, want) || !sut.Definite(got) {
			t.Errorf("%v: got %v, want a definite %v", err, got, want)
		}
	}
}
