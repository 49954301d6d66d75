package crashphase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
)

const (
	// minStatesPerNode is the number of states that a node tests however long they take.
	minStatesPerNode = 3
	// maxFailuresPerNode is the number of failing states after which the check of a node ends.
	maxFailuresPerNode = 2
)

// nodeCheck tests the crash states of one isolated node. Two control experiments rule out other
// causes of a failure: a start on the baseline, which is a state without data loss, and a start on
// an empty directory.
type nodeCheck struct {
	isolatedNode
	phase *Phase
	// startLimit is how long a start may take.
	startLimit time.Duration
	// hangLimit is the minimum time without a response that counts as a hang; 0 disables the
	// detection of hangs.
	hangLimit time.Duration
	// hasSavedStates says that the states come from an earlier run.
	hasSavedStates bool

	// baseline is the result of the first start on the baseline.
	baseline startResult
	// emptyDirSymptom caches the symptom of a failed start on an empty directory. Such failures are
	// common, since many nodes need their peers until they have joined the cluster.
	emptyDirSymptom string
	// isSilentWithoutData caches [nodeCheck.waitsForPeers].
	isSilentWithoutData *bool

	summary  crashstate.Summary
	failures []crashstate.Failure
}

// untestableError says why the crash states of a node cannot be tested.
type untestableError string

func (e untestableError) Error() string { return string(e) }

// checkAll measures the baseline, and then checks up to maxStates states for about timeLimit.
func (c *nodeCheck) checkAll(ctx context.Context, maxStates int, timeLimit time.Duration) error {
	began := time.Now()
	err := c.measureBaseline(ctx)
	end := time.Now().Add(timeLimit)
	for n := 0; err == nil && n < maxStates && len(c.failures) < maxFailuresPerNode &&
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
	if _, isUntestable := errors.AsType[untestableError](err); isUntestable || isUnable {
		c.summary.Untestable, err = fmt.Sprintf("%s: %v", c.id, err), nil
	}
	return err
}

// measureBaseline measures how the isolated node behaves on an undamaged state.
func (c *nodeCheck) measureBaseline(ctx context.Context) (err error) {
	c.baseline, err = c.startOnBaseline(ctx, c.startLimit,
		func(s *startResult) bool { return s.UsedDisk && c.pollStatus(ctx, s, shortStatusTimeout) })
	if err == nil && !c.baseline.UsedDisk {
		return untestableError(fmt.Sprintf("started without its peers, the node opens no file in its "+
			"data directory within %v", c.startLimit.Round(time.Second)))
	}
	return err
}

// startOnBaseline loads the baseline and calls [isolatedNode.start]. If the node fails, the error
// is an [untestableError].
func (c *nodeCheck) startOnBaseline(
	ctx context.Context, limit time.Duration, isReady func(*startResult) bool,
) (startResult, error) {
	switch loaded, err := c.load(ctx, crashstate.Baseline); {
	case err != nil:
		return startResult{}, err
	case !loaded.Found:
		return startResult{}, untestableError("could not capture a state without data loss: " +
			cmp.Or(loaded.Why, "the node joined the cluster too late"))
	}
	s, err := c.start(ctx, limit, isReady)
	if err == nil && s.failed() {
		err = untestableError("without its peers, the node does not start even on a state with no " +
			"data loss (" + s.symptom() + ")")
		// The failed start may have shown the agent that the node uses files outside the captured
		// directory. Load the baseline again to get that explanation.
		if loaded, _ := c.load(ctx, crashstate.Baseline); loaded.Outside != "" {
			err = fmt.Errorf("%s; %w", crashstate.DescribeOutside(loaded.Outside), err)
		}
	}
	return s, err
}

// hasRecovered reports whether the start s got as far as the start on the baseline. If the node did
// not respond even on the baseline, s counts as recovered when it has used the disk and a third of
// the baseline's CPU time. A start script that only sleeps does neither.
func (c *nodeCheck) hasRecovered(s *startResult) bool {
	const cpuShare = 3
	if c.baseline.responded {
		return s.responded
	}
	return s.UsedDisk && s.CPU >= c.baseline.CPU/cpuShare
}

// startUntilRecovered starts the node on the files of its disk, and waits until it has recovered.
func (c *nodeCheck) startUntilRecovered(ctx context.Context) (startResult, error) {
	return c.start(ctx, c.startLimit, func(s *startResult) bool {
		return (!c.baseline.responded || c.pollStatus(ctx, s, shortStatusTimeout)) && c.hasRecovered(s)
	})
}

// check starts the node on the state that was loaded, and then on the files that its recovery left.
func (c *nodeCheck) check(ctx context.Context, state crashstate.State) error {
	s, err := c.startAndDetectHang(ctx)
	if err == nil && !s.failed() && c.hasRecovered(&s) {
		var afterRecovery crashstate.Loaded
		if afterRecovery, err = c.load(ctx, crashstate.AsItIs); err != nil || !afterRecovery.Found {
			c.summary.Undecided++
			return err
		}
		state = crashstate.State{Crash: crashstate.Kill, At: afterRecovery.State.At, Earlier: new(state)}
		s, err = c.startAndDetectHang(ctx)
	}
	switch {
	case err != nil:
		return err
	case s.failed():
		return c.confirmFailure(ctx, state, &s)
	case s.hungFor > 0:
		return c.confirmHang(ctx, state, &s)
	case c.hasRecovered(&s):
		c.summary.Recovered++
	default:
		c.summary.Undecided++
	}
	return nil
}

// confirmFailure records the failed start s, if control experiments show that the current state
// caused it. If the node exited without logging an alarm, it must also fail on a second attempt.
func (c *nodeCheck) confirmFailure(
	ctx context.Context, state crashstate.State, s *startResult,
) error {
	needsPeers, err := c.needsPeers(ctx, s)
	if err != nil {
		return err
	}
	var retry startResult
	if !needsPeers {
		if _, err = c.load(ctx, crashstate.Current); err == nil {
			retry, err = c.start(ctx, survivalTimeFor(s), neverReady)
		}
	}
	switch {
	case err != nil:
		return err
	case needsPeers, s.exit != nil && s.exit.OOM, s.pattern == nil && !retry.failed():
		c.summary.Undecided++
		return nil
	}
	// The first start on the baseline ended as soon as the node responded. Check that the node does
	// not exit there too if it runs for longer.
	if _, err := c.startOnBaseline(ctx, survivalTimeFor(s), neverReady); err != nil {
		return err
	}
	return c.addFailure(ctx, state, s, !retry.failed())
}

// addFailure records and saves a failure on the current state. once says that it did not repeat.
func (c *nodeCheck) addFailure(
	ctx context.Context, state crashstate.State, s *startResult, once bool,
) error {
	f := crashstate.Failure{Launch: c.host.Launched(), State: state, Line: s.line,
		Once: once, Hung: s.hungFor, Lines: logexcerpt.LastLines(s.text)}
	if !c.hasSavedStates {
		// A state may predate the clock of the run. Keep the time positive, since 0 stands for a state of
		// an earlier run.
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
func (c *nodeCheck) needsPeers(ctx context.Context, s *startResult) (bool, error) {
	if c.emptyDirSymptom == "" {
		if err := c.loadEmpty(ctx); err != nil {
			return false, err
		}
		empty, err := c.start(ctx, survivalTimeFor(s), neverReady)
		if err != nil {
			return false, err
		}
		c.emptyDirSymptom = empty.symptom()
	}
	return c.emptyDirSymptom == s.symptom(), nil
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
func survivalTimeFor(s *startResult) time.Duration { return 2*s.took + time.Second }

// neverReady is an isReady function that keeps the node running until the time limit.
func neverReady(*startResult) bool { return false }
