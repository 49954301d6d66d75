package run

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
)

const (
	// usualOverhead is how long a healthy run takes to start its nodes. Ending the run takes as long.
	usualOverhead = 2 * time.Second
	// noticeableError is the least error of an estimate that is worth a correction.
	noticeableError = 15 * time.Second
)

// announceEstimate says how long the run should take, if the cluster serves after one election.
func (r *activeRun) announceEstimate() {
	if !r.Rights().RealTime {
		return
	}
	startupTime := usualOverhead + r.Capabilities.ElectionTimeout
	r.estimate = time.Since(r.began) + startupTime + r.expectedRemainingTime(0)
	r.say("the run should take about %s", timing.RoundUp(r.estimate))
}

// correctEstimate announces a new estimate if the measured boot time changes the first estimate by
// more than a quarter, and by more than noticeableError.
func (r *activeRun) correctEstimate(boot time.Duration) {
	total := time.Since(r.began) + r.expectedRemainingTime(boot)
	if r.estimate > 0 && (total-r.estimate).Abs() > max(noticeableError, r.estimate/4) {
		r.say("the run is now expected to take about %s in total", timing.RoundUp(total))
	}
}

// expectedRemainingTime returns how long a correct store needs from the start of the work to the
// verdict. Faults outlast the time limit if they wait for slow elections and restarts.
func (s *Spec) expectedRemainingTime(boot time.Duration) time.Duration {
	var faultTime time.Duration
	for _, step := range s.Schedule.FaultSteps() {
		faultTime += step.For
		if deposesLeader(step) {
			faultTime += max(s.Capabilities.ElectionTimeout-step.For, 0)
		}
		if s.slowElections {
			faultTime += s.Capabilities.StandbyTime()
		}
		if step.Fault == faultname.Kill {
			faultTime += boot
		}
	}
	faultTime /= time.Duration(max(s.Schedule.AtOnce(), 1))
	return max(s.Config.TimeLimit, faultTime) + usualOverhead
}

// deposesLeader reports whether a step causes an election if it lasts long enough.
func deposesLeader(step nemesis.Step) bool {
	return nemesis.Schedule{Steps: []nemesis.Step{step}}.DeposesLeader(0)
}
