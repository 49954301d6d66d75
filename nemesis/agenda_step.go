package nemesis

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// stepState tracks the progress of one step through injection, heal and retries. These invariants
// hold between the calls of an [agenda], and checkSteps in the tests checks them:
//  1. The stage changes only to one of the successors that its constant lists.
//  2. 0 <= retries <= maxRetries, and a step that is retried belongs to no scenario.
//  3. harmedNodes is empty unless the fault may be in effect.
//  4. In the stages toHeal and healing, at >= healTime.
type stepState struct {
	step          Step
	fault         fault
	stage         stage
	at            time.Duration // time of the next action
	healTime      time.Duration // earliest time to heal it
	retries       int           // of injections and heals together
	outcome       Outcome       // of the latest injection that has ended
	harmedNodes   []sut.NodeID  // the nodes that the fault harms now
	deposesLeader bool          // the step forces an election
}

// stage says which action of a step is running or comes next.
type stage int

// The stages, each with its successors.
const (
	toInject     stage = iota // injecting; finished if it is too late
	injecting                 // toHeal, whatever the outcome
	toHeal                    // healing
	healing                   // finished; toInject or toHealAgain for a retry
	toHealAgain               // healingAgain; finished if it is too late
	healingAgain              // the same as for healing
	finished                  // toHealAgain, if an external program asks for a heal
)

// inFlight reports whether an action of s is running.
func (s *stepState) inFlight() bool {
	return s.stage == injecting || s.stage == healing || s.stage == healingAgain
}

// isOpen reports whether an action of s is running, or s is between its injection and its heal.
func (s *stepState) isOpen() bool { return s.inFlight() || s.stage == toHeal }

// injects reports whether the running or next action of s is an injection.
func (s *stepState) injects() bool { return s.stage == toInject || s.stage == injecting }

// mayBeInEffect reports whether an injection of s has ended without being skipped, and no heal has
// ended since.
func (s *stepState) mayBeInEffect() bool {
	return (s.stage == toHeal || s.stage == healing) && s.outcome != SkippedFault
}

// plannedTime returns the time that the plan has for the running or next action of s.
func (s *stepState) plannedTime() time.Duration {
	if s.injects() {
		return s.step.At
	}
	return s.step.At + s.step.For
}

func (s *stepState) isRetry() bool { return s.retries > 0 }

func (s *stepState) comesLast() bool { return s.fault.when == whenLast }

// coverageKey identifies what s tests: its fault, and the kind of node if it targets a kind. A run
// that is behind its plan drops steps whose key is already tested. The kind is in the key so that
// killing a gateway does not count as killing a voter, or the reverse.
func (s *stepState) coverageKey() string {
	if name := s.step.Target.kindName(); name != "" {
		return s.step.Fault + " " + name
	}
	return s.step.Fault
}

// excludes reports whether s is exclusive, and so must not be in effect together with other.
// Built-in exclusive faults tolerate background faults.
func (s *stepState) excludes(other *stepState) bool {
	return s.fault.exclusive && (!other.isMildBackground() || s.fault.custom != nil)
}

// isMildBackground reports whether s lasts for the whole run, and does no more harm than slowing a
// disk.
func (s *stepState) isMildBackground() bool {
	f := &s.fault
	isMild := f.harms == history.HarmsNothing || f.harms == history.SlowsDisk
	return f.when == whenThroughout && isMild && !f.exclusive && !f.changesMembersOrLeader
}

// takesTurns reports whether s has the parameter when=in-turn. Such steps run one at a time, in the
// order of the plan.
func (s Step) takesTurns() bool { return s.Params["when"] == whenInTurn }
