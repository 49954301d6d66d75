package crashphase

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// hangFactor scales the hang limit for slow stores: a node gets at least this multiple of the time
// that it took on its baseline, the state without data loss.
const hangFactor = 10

// startAndDetectHang starts the node on the current state. A silent start, in which the node
// neither responds nor fails, suggests a hang. That holds only if the node responds on its baseline
// and is not silent on an empty directory. The node is then started again with a much longer
// timeout. If it still stays silent, hungFor is set in the result.
func (c *nodeCheck) startAndDetectHang(ctx context.Context) (startResult, error) {
	s, err := c.startUntilRecovered(ctx)
	if err != nil || !s.isSilent() || !c.baseline.responded || c.hangLimit == 0 {
		return s, err
	}
	if waits, err := c.waitsForPeers(ctx); err != nil || waits {
		return s, err
	}
	if _, err := c.load(ctx, crashstate.Current); err != nil {
		return s, err
	}
	limit := max(c.hangLimit, hangFactor*c.baseline.took)
	lastQuarter, idleNearEnd := time.Now().Add(limit*3/4), false
	s, err = c.start(ctx, limit, func(s *startResult) bool {
		idleNearEnd = idleNearEnd || s.Idle && time.Now().After(lastQuarter)
		return c.pollStatus(ctx, s, timing.StatusTimeout)
	})
	// A hung node is either blocked or in an endless loop. A node that is neither idle nor using the
	// CPU is only waiting for a busy machine.
	if s.isSilent() && (idleNearEnd || s.CPU > limit*3/4) {
		s.hungFor = limit
	}
	return s, err
}

// waitsForPeers reports whether the node stays silent on an empty directory, too.
func (c *nodeCheck) waitsForPeers(ctx context.Context) (bool, error) {
	if c.isSilentWithoutData == nil {
		if err := c.loadEmpty(ctx); err != nil {
			return false, err
		}
		s, err := c.startUntilRecovered(ctx)
		if err != nil {
			return false, err
		}
		c.isSilentWithoutData = new(s.isSilent())
	}
	return *c.isSilentWithoutData, nil
}

// confirmHang records a hang on the current state, if the node still responds on its baseline.
func (c *nodeCheck) confirmHang(ctx context.Context, state crashstate.State, s *startResult) error {
	control, err := c.startOnBaseline(ctx, c.startLimit,
		func(s *startResult) bool { return c.pollStatus(ctx, s, shortStatusTimeout) })
	if err != nil || !control.responded {
		c.summary.Undecided++
		return err
	}
	// Stop looking for hangs: another hang would cost as much time, and repeat the same finding.
	c.hangLimit = 0
	return c.addFailure(ctx, state, s, false)
}
