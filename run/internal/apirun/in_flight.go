package apirun

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// InFlight adds to a generator the writes that faults meet; see [nemesis.Step.Meets]. Clients wait
// while such a fault is injected, and then send one write. No other follows until the heal, so that
// the next checkpoint shows what has become of it.
type InFlight struct {
	generator.Generator
	// Client supplies the write if it is set, and otherwise API does.
	Client *Client
	API    *api.Generator

	// BacksOff makes the client pause after a write with an unknown outcome, and longer after each
	// further one. A reference run has to try both outcomes of each.
	BacksOff bool

	meeting       *meeting // nil unless such a fault is open
	pause, nextAt time.Duration
}

// These bound the pauses of [InFlight.BacksOff].
const minPause, maxPause = 10 * time.Millisecond, 320 * time.Millisecond

// meeting is a fault that meets a write.
type meeting struct {
	step   int
	leader string // before the fault
	node   string // gets the write; "" until the fault is in effect
	isSent bool
}

// Next implements [generator.Generator].
func (f *InFlight) Next(now time.Duration, worker int) (history.Op, generator.State) {
	m := f.meeting
	if m == nil && now < f.nextAt {
		return history.Op{Time: f.nextAt}, generator.Wait
	}
	if m == nil || m.isSent {
		return f.Generator.Next(now, worker)
	}
	if m.node == "" {
		return history.Op{}, generator.Wait
	}
	m.isSent = true
	choose := f.API.Likely
	if f.Client != nil {
		choose = f.Client.meet
	}
	r, ok := choose()
	if !ok {
		return f.Generator.Next(now, worker)
	}
	op := r.Op(api.Send)
	op.Node = m.node
	return op, generator.Ready
}

// Update implements [generator.Generator].
func (f *InFlight) Update(done history.Op) {
	f.Generator.Update(done)
	switch {
	case done.OnlyReads(), !f.BacksOff:
	case done.Type == history.Info:
		f.pause = min(max(2*f.pause, minPause), maxPause)
		f.nextAt = done.Time + f.pause
	case done.Type == history.Ok:
		f.pause = 0
	}
}

// holdsWrites reports whether clients must not write now. The steps of a story are never held.
func (f *InFlight) holdsWrites() bool {
	return f.meeting != nil && f.meeting.isSent && (f.Client == nil || f.Client.due() == nil)
}

// beforeFault reports whether op injects a fault that is to meet a write.
func (f *InFlight) beforeFault(op *history.Op, leader string) bool {
	var record timeline.FaultRecord
	meets := record.Decode(op.Value) && record.Meets != "" && record.Action == "inject"
	if !meets || leader == "" || f.meeting != nil {
		return false
	}
	f.meeting = &meeting{step: record.Step, leader: leader}
	return true
}

// afterFault takes note of the result of an injection or a heal. nodes are those that serve.
func (f *InFlight) afterFault(done *history.Op, nodes []string) {
	var record timeline.FaultRecord
	m := f.meeting
	if m == nil || !record.Decode(done.Value) || record.Step != m.step {
		return
	}
	m.node = m.leader
	if record.Meets == api.Follower {
		for _, node := range slices.Backward(slices.Concat(record.Nodes, nodes)) {
			if node != m.leader && slices.Contains(nodes, node) {
				m.node = node
			}
		}
	}
	if record.Outcome != "installed" { // it was skipped, or is healed
		f.meeting = nil
	}
}
