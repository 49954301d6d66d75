package nemesis

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// startingNode is an Admin whose node n1 does not respond before a time.
type startingNode struct {
	Admin
	until time.Time
}

func (s startingNode) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	if id == "n1" && time.Now().Before(s.until) {
		return sut.Status{}, errors.New("connection refused")
	}
	return s.Admin.Status(ctx, id)
}

func TestAStartingNodeIsNoPartOfAKeptMajority(t *testing.T) {
	for _, c := range []struct {
		step           Step
		boot           time.Duration
		waits, skipped bool
	}{
		{Step{Target: "n2", KeepMajority: true}, 5 * time.Second, true, false},
		{Step{Target: "n2", KeepMajority: true}, time.Hour, true, true},
		{Step{Target: "n1", KeepMajority: true}, time.Hour, false, false},
		{Step{Target: "n2"}, time.Hour, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			env := up(t, 3)
			began := time.Now()
			env.Admin = startingNode{env.Admin, began.Add(c.boot)}
			_, err := mustConfigure(t, "kill").Inject(t.Context(), env, c.step)
			took := time.Since(began)
			if Skipped(err) != c.skipped || (took >= 5*time.Second) != c.waits {
				t.Errorf("%+v: got %v after %v", c, err, took)
			}
		})
	}
}
