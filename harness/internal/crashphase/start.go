package crashphase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// isolatedNode is a node that is cut off from all others.
type isolatedNode struct {
	id     sut.NodeID
	host   cluster.Pod
	status func(context.Context, sut.NodeID) (sut.Status, error)
	output *outputReader
}

// startResult is what an isolated node did from a start until it exited or was killed.
type startResult struct {
	processOutput
	crashstate.Activity // the last activity while it lived
	responded           bool
	exit                *cluster.Exit // nil if it was killed
	took                time.Duration
	hungFor             time.Duration // for how long it hung; 0 if it did not
}

// isSilent reports whether the node neither responded nor failed.
func (s *startResult) isSilent() bool { return !s.responded && !s.failed() }

// failed reports whether the node exited or raised an alarm.
func (s *startResult) failed() bool { return s.exit != nil || s.pattern != nil }

// symptom describes a failure without the words that differ from start to start.
func (s *startResult) symptom() string {
	switch lines := logexcerpt.LastLines(s.text); {
	case s.pattern != nil:
		return cause.Stable(s.line)
	case s.exit == nil:
		return ""
	case len(lines) == 0:
		return fmt.Sprintf("exit code %d", s.exit.Code)
	default:
		return fmt.Sprintf("exit code %d: %s", s.exit.Code, cause.Stable(lines[len(lines)-1]))
	}
}

// load replaces the files on the node's disk with those of s. The node must not be running.
func (n *isolatedNode) load(
	ctx context.Context, s crashstate.Source,
) (l crashstate.Loaded, err error) {
	err = n.host.CallAgent(ctx, crashstate.OpLoad, s, &l)
	return l, err
}

// start starts the node, and kills it when limit has passed, or when it is idle and isReady returns
// true. isReady is also called at the limit.
func (n *isolatedNode) start(
	ctx context.Context, limit time.Duration, isReady func(*startResult) bool,
) (s startResult, err error) {
	began := time.Now()
	n.output.take() // discard late output of the previous start, such as a crash report
	if err := n.host.Start(ctx); err != nil && !endedAtOnce(err) {
		return s, err
	}
	for end := time.Now().Add(limit); ; {
		var activity crashstate.Activity
		if err := n.host.CallAgent(ctx, crashstate.OpAwaitIdle, time.Until(end), &activity); err != nil {
			_, killErr := n.host.Finish(ctx)
			return s, cmp.Or(killErr, err)
		}
		if activity.Gone {
			break
		}
		s.Activity = activity
		if isReady(&s) || time.Now().After(end) {
			break
		}
	}
	exit, err := n.host.Finish(ctx)
	if !exit.Actions.Killed {
		s.exit = &exit
	}
	s.processOutput = n.output.take()
	s.took = time.Since(began)
	isSignalOrReport := s.pattern != nil && (s.pattern.Name == logalarm.FatalSignal || s.isReport)
	if s.exit != nil && isSignalOrReport {
		// Drop the alarm, so that the failure is named after the exit, as it would be during the run.
		s.pattern, s.line = nil, ""
	}
	return s, err
}

// shortStatusTimeout bounds a status request to an isolated node. It is short, since many stores
// accept the request and then wait for their peers.
const shortStatusTimeout = timing.StatusTimeout / 4

// pollStatus asks the node for its status, and records whether it responded.
func (n *isolatedNode) pollStatus(ctx context.Context, s *startResult, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, err := n.status(ctx, n.id)
	s.responded = err == nil
	return s.responded
}

// endedError is the error of a runtime for a process that ended as soon as it was started.
type endedError interface {
	error
	EndedAtOnce() (node sut.NodeID, code, lastWords string)
}

func endedAtOnce(err error) bool {
	_, ok := errors.AsType[endedError](err)
	return ok
}
