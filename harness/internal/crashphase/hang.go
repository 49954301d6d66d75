package crashphase

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// hangFactor is how many times longer than on its baseline a node may always take to respond.
const hangFactor = 10

// startPatiently is [nodeCheck.startAndSettle] on the current state. If the node responds on its
// baseline and on an empty directory, but not here, it gets a second and much longer start.
func (c *nodeCheck) startPatiently(ctx context.Context) (loneStart, error) {
	s, err := c.startAndSettle(ctx)
	if err != nil || !s.isSilent() || !c.baseline.answered || c.hangLimit == 0 {
		return s, err
	}
	if waits, err := c.waitsForPeers(ctx); err != nil || waits {
		return s, err
	}
	if _, err := c.load(ctx, crashstate.Current); err != nil {
		return s, err
	}
	limit := max(c.hangLimit, hangFactor*c.baseline.took)
	late, isIdleLate := time.Now().Add(limit*3/4), false
	s, err = c.start(ctx, limit, func(s *loneStart) bool {
		isIdleLate = isIdleLate || s.Idle && time.Now().After(late)
		return c.answers(ctx, s, timing.StatusTimeout)
	})
	// A node that neither sleeps nor spins is waiting for a busy machine.
	if s.isSilent() && (isIdleLate || s.CPU > limit*3/4) {
		s.hung = limit
	}
	return s, err
}

// waitsForPeers reports whether the node stays silent on an empty directory, too.
func (c *nodeCheck) waitsForPeers(ctx context.Context) (bool, error) {
	if c.isSilentWithoutData == nil {
		if err := c.loadEmpty(ctx); err != nil {
			return false, err
		}
		s, err := c.startAndSettle(ctx)
		if err != nil {
			return false, err
		}
		c.isSilentWithoutData = new(s.isSilent())
	}
	return *c.isSilentWithoutData, nil
}

// confirmHang records a hang on the current state, if the node still responds on its baseline.
func (c *nodeCheck) confirmHang(ctx context.Context, state crashstate.State, s *loneStart) error {
	control, err := c.startOnBaseline(ctx, c.limit,
		func(s *loneStart) bool { return c.answers(ctx, s, loneStatusTimeout) })
	if err != nil || !control.answered {
		c.summary.Undecided++
		return err
	}
	c.hangLimit = 0 // a second hang would take as long, and have the same name
	return c.addFailure(ctx, state, s, false)
}
