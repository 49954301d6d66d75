package crashphase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashresult"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
)

const (
	// minStatesPerNode is the number of states that a node tests however long they take.
	minStatesPerNode = 3
	// maxFailuresPerNode is the number of failing states after which the check of a node ends.
	maxFailuresPerNode = 2
)

// nodeCheck starts one node alone on its crash states. It reports a failure only if the node fails
// that way neither on a state without data loss nor on an empty directory.
type nodeCheck struct {
	loneNode
	phase *Phase
	// limit is how long a start may take.
	limit time.Duration
	// hangLimit is the least time after which a silent node hangs; 0 for never.
	hangLimit time.Duration
	// hasSavedStates says that the states come from an earlier run.
	hasSavedStates bool

	baseline loneStart
	// withoutData is the symptom of a start on an empty directory, if that has failed. Many nodes need
	// their peers until they have joined the cluster.
	withoutData string
	// isSilentWithoutData caches [nodeCheck.waitsForPeers].
	isSilentWithoutData *bool

	summary  crashresult.Summary
	failures []crashresult.Failure
}

// untestableError says why the crash states of a node cannot be tested.
type untestableError string

func (e untestableError) Error() string { return string(e) }

// checkAll checks up to most states, for about the given time after the baseline.
func (c *nodeCheck) checkAll(ctx context.Context, most int, within time.Duration) error {
	began := time.Now()
	err := c.startBaseline(ctx)
	end := time.Now().Add(within)
	for n := 0; err == nil && n < most && len(c.failures) < maxFailuresPerNode &&
		(n < minStatesPerNode || time.Now().Before(end)); n++ {
		var next crashstate.Loaded
		next, err = c.load(ctx, crashstate.Next)
		c.summary.Skipped += next.Skipped
		c.summary.Outside = cmp.Or(c.summary.Outside, next.Outside)
		if n == 0 && !next.Found && next.Skipped > 0 {
			err = untestableError(crashstate.DescribeOutside(next.Outside))
		}
		if err != nil || !next.Found {
			break
		}
		if err = c.check(ctx, next.State); err == nil {
			c.summary.Keys = append(c.summary.Keys, next.Keys...)
		}
	}
	c.summary.Took += time.Since(began)
	_, isUnable := errors.AsType[cluster.Unable](err)
	if _, is := errors.AsType[untestableError](err); is || isUnable {
		c.summary.Untestable, err = fmt.Sprintf("%s: %v", c.id, err), nil
	}
	return err
}

// startBaseline measures how the isolated node behaves on an undamaged state.
func (c *nodeCheck) startBaseline(ctx context.Context) (err error) {
	c.baseline, err = c.startOnBaseline(ctx, c.limit,
		func(s *loneStart) bool { return s.UsedDisk && c.answers(ctx, s, loneStatusTimeout) })
	if err == nil && !c.baseline.UsedDisk {
		return untestableError(fmt.Sprintf("started without its peers, the node opens no file in its "+
			"data directory within %v", c.limit.Round(time.Second)))
	}
	return err
}

// startOnBaseline is [loneNode.start] on the baseline. A failure is an error.
func (c *nodeCheck) startOnBaseline(
	ctx context.Context, limit time.Duration, isReady func(*loneStart) bool,
) (loneStart, error) {
	switch loaded, err := c.load(ctx, crashstate.Baseline); {
	case err != nil:
		return loneStart{}, err
	case !loaded.Found:
		return loneStart{}, untestableError("could not capture a state without data loss: " +
			cmp.Or(loaded.Why, "the node joined the cluster too late"))
	}
	s, err := c.start(ctx, limit, isReady)
	if err == nil && s.failed() {
		err = untestableError("without its peers, the node does not start even on a state with no " +
			"data loss (" + s.symptom() + ")")
		// Only now does the agent know whether the baseline was complete.
		if loaded, _ := c.load(ctx, crashstate.Baseline); loaded.Outside != "" {
			err = fmt.Errorf("%s; %w", crashstate.DescribeOutside(loaded.Outside), err)
		}
	}
	return s, err
}

// hasRecovered reports whether a start got as far as the baseline. If the baseline did not respond,
// the only signs are that the node has used its disk and a good share of the baseline's CPU time. A
// start script that sleeps does neither.
func (c *nodeCheck) hasRecovered(s *loneStart) bool {
	const cpuShare = 3
	if c.baseline.answered {
		return s.answered
	}
	return s.UsedDisk && s.CPU >= c.baseline.CPU/cpuShare
}

// startAndSettle starts the node on the files of its disk, and waits until it has recovered.
func (c *nodeCheck) startAndSettle(ctx context.Context) (loneStart, error) {
	return c.start(ctx, c.limit, func(s *loneStart) bool {
		return (!c.baseline.answered || c.answers(ctx, s, loneStatusTimeout)) && c.hasRecovered(s)
	})
}

// check starts the node on the state that was loaded, and then on the files that its recovery left.
func (c *nodeCheck) check(ctx context.Context, state crashstate.State) error {
	s, err := c.startPatiently(ctx)
	if err == nil && !s.failed() && c.hasRecovered(&s) {
		var left crashstate.Loaded
		if left, err = c.load(ctx, crashstate.AsItIs); err != nil || !left.Found {
			c.summary.Undecided++
			return err
		}
		state = crashstate.State{Crash: crashstate.Kill, At: left.State.At, Earlier: new(state)}
		s, err = c.startPatiently(ctx)
	}
	switch {
	case err != nil:
		return err
	case s.failed():
		return c.confirm(ctx, state, &s)
	case s.hung > 0:
		return c.confirmHang(ctx, state, &s)
	case c.hasRecovered(&s):
		c.summary.Recovered++
	default:
		c.summary.Undecided++
	}
	return nil
}

// confirm records a failed start on the current state, unless it may have another cause than the
// state. An exit without an alarm must also repeat.
func (c *nodeCheck) confirm(ctx context.Context, state crashstate.State, s *loneStart) error {
	needsPeers, err := c.needsPeers(ctx, s)
	if err != nil {
		return err
	}
	var again loneStart
	if !needsPeers {
		if _, err = c.load(ctx, crashstate.Current); err == nil {
			again, err = c.start(ctx, survivalTimeFor(s), never)
		}
	}
	switch {
	case err != nil:
		return err
	case needsPeers, s.exit != nil && s.exit.OOM, s.pattern == nil && !again.failed():
		c.summary.Undecided++
		return nil
	}
	// The node may give up some time after it has answered.
	if _, err := c.startOnBaseline(ctx, survivalTimeFor(s), never); err != nil {
		return err
	}
	return c.addFailure(ctx, state, s, !again.failed())
}

// addFailure records and saves a failure on the current state. once says that it did not repeat.
func (c *nodeCheck) addFailure(
	ctx context.Context, state crashstate.State, s *loneStart, once bool,
) error {
	f := crashresult.Failure{Launch: c.host.Launched(), State: state, Line: s.line,
		Once: once, Hung: s.hung, Lines: logexcerpt.LastLines(s.text)}
	if !c.hasSavedStates { // a node may write before the clock of the run starts
		f.Time = max(state.First().At.Sub(c.phase.RunBegan), time.Millisecond)
	}
	if s.exit != nil {
		f.Code = &s.exit.Code
	}
	if s.pattern != nil {
		f.Pattern = s.pattern.Name
	}
	err := c.save(ctx, &f, s.text)
	c.failures = append(c.failures, f)
	return err
}

// needsPeers reports whether the node fails in the same way on an empty directory.
func (c *nodeCheck) needsPeers(ctx context.Context, s *loneStart) (bool, error) {
	if c.withoutData == "" {
		if err := c.loadEmpty(ctx); err != nil {
			return false, err
		}
		empty, err := c.start(ctx, survivalTimeFor(s), never)
		if err != nil {
			return false, err
		}
		c.withoutData = empty.symptom()
	}
	return c.withoutData == s.symptom(), nil
}

// loadEmpty removes everything that the node has written from its disk.
func (c *nodeCheck) loadEmpty(ctx context.Context) error {
	loaded, err := c.load(ctx, crashstate.Empty)
	if err == nil && !loaded.Found {
		return untestableError("could not capture the files that it began with: " + loaded.Why)
	}
	return err
}

// survivalTimeFor returns how long another start must live to show that it does not fail as s did.
func survivalTimeFor(s *loneStart) time.Duration { return 2*s.took + time.Second }

// never keeps a node running until its limit.
func never(*loneStart) bool { return false }
