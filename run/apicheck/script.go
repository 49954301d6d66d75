package apicheck

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run/internal/reference"
)

// Script returns the requests of a history that a reference run can repeat.
func Script(h *history.History) (reference.Script, error) {
	t, err := newTable(&check.Input{History: h, Promises: check.PromisesOf(h)})
	if err != nil {
		return reference.Script{}, err
	}
	return t.script(), nil
}

func (t *table) script() reference.Script {
	s := reference.Script{Started: t.in.Promises.Started, Booted: t.in.History.Ops.At(0).Time,
		ChangesByItself: t.drift() > 0 || slices.ContainsFunc(t.checkpoints,
			func(c *checkpoint) bool { return c.Settle > 0 }),
		Steps: slices.Concat(t.writeSteps(), t.lookupSteps(), t.readSteps())}
	ends := map[int64]int64{} // writes that overlap have mostly taken effect as they ended
	for _, w := range t.writes {
		if w.end.Type == history.Ok {
			ends[w.begin.Index] = w.end.Index
		}
	}
	slices.SortFunc(s.Steps, func(a, b reference.Step) int {
		return cmp.Compare(cmp.Or(ends[a.Op], a.Op), cmp.Or(ends[b.Op], b.Op))
	})
	end, why := t.endOfScript()
	if i := slices.IndexFunc(s.Steps, func(s reference.Step) bool { return s.Time >= end }); i >= 0 {
		s.Steps, s.Cut = s.Steps[:i], why
	}
	from, read := t.divergence()
	for i := range s.Steps {
		if s.Steps[i].Time >= from {
			s.Steps[i].Diverged = read
		}
	}
	for len(s.Steps) > 0 && s.Steps[len(s.Steps)-1].Kind == reference.Open { // it proves nothing
		s.Steps = s.Steps[:len(s.Steps)-1]
	}
	return s
}

// The reasons for which a script ends before its history does.
const (
	crashed        api.Reason = "a node crashed"
	changedByFault api.Reason = "a fault may change the responses"
)

// endOfScript returns the time from which a calm cluster may rightly differ from the history, or
// could not repeat it.
func (t *table) endOfScript() (end time.Duration, why reference.Gap) {
	end = history.Never
	endAt := func(at time.Duration, reason api.Reason, detail string) {
		if at < end {
			end, why = at, reference.Gap{Reason: reason, Detail: detail}
		}
	}
	for op := range t.in.History.Ops.Others() {
		var f timeline.FaultRecord
		var exit struct{ Asked bool }
		switch {
		case op.F == "exit" && json.Unmarshal(op.Value, &exit) == nil && !exit.Asked:
			endAt(op.Time, crashed, op.Node)
		case op.Process != history.Nemesis || !f.Decode(op.Value):
		case op.F == faultname.Upgrade, op.F == faultname.Maintenance, f.Custom,
			len(f.Members)+len(f.Undecided) > 0:
			faults := t.in.History.Faults()
			i := slices.IndexFunc(faults, func(o history.Fault) bool { return o.Step == f.Step })
			if i >= 0 {
				endAt(faults[i].Asked, changedByFault, faults[i].Name)
			}
		}
	}
	return end, why
}

// divergence returns the time from which responses may come from a state that another checker has
// found wrong, and the read that showed it.
func (t *table) divergence() (from time.Duration, read string) {
	from = history.Never
	for _, r := range t.rows() {
		if r.Across.Differs() && r.at.Began < from {
			from, read = r.at.Began, r.Name
		}
		if !r.Between.Differs() || r.doubt != "" {
			continue
		}
		var agreedAt time.Duration
		if r.at.previous != nil {
			agreedAt = r.at.previous.Began
		}
		replies := r.Responses()
		slices.SortStableFunc(replies, func(a, b api.Reply) int { return len(b.Nodes) - len(a.Nodes) })
		var usual []string // the nodes with the most common response
		if len(replies[0].Nodes) > len(replies[1].Nodes) {
			usual = replies[0].Nodes
		}
		for _, w := range t.writes {
			isUsual := slices.Contains(usual, cmp.Or(w.end.ServedBy, w.begin.Node))
			if !isUsual && agreedAt < w.begin.Time && w.begin.Time < from {
				from, read = w.begin.Time, r.Name
			}
		}
	}
	return from, read
}

func (t *table) stepOf(r request, kind reference.Kind) reference.Step {
	p := &t.in.Promises
	return reference.Step{Result: r.Result, Kind: kind, Op: r.begin.Index, Time: r.begin.Time,
		Ended: r.end.Time, Node: cmp.Or(r.end.ServedBy, r.begin.Node),
		MetFault: !r.undisturbed && r.hadLeader || r.metFault,
		ViaFollower: r.hadLeader && !r.atLeader && r.end.ServedBy == "" && !p.Sharded &&
			p.Serves != check.OnlyLeader}
}

// heldUpLatency is the latency from which a write without a response may still be on its way. After
// a quicker error, Raft commits a write before the next one, or never.
const heldUpLatency = 200 * time.Millisecond

// writeSteps returns the writes that may have taken effect, or have got a response.
func (t *table) writeSteps() (steps []reference.Step) {
	var declined *reference.Step
	// The lines of a history are in the order of one client. Its times come from two clocks.
	var busyUntil int64 // the last line of the earlier writes
	writes := slices.DeleteFunc(slices.Clone(t.writes),
		func(w request) bool { return w.end.Type == history.Fail })
	for i, w := range writes {
		s := t.stepOf(w, reference.Write)
		s.Declined, declined = declined, nil
		next := request{begin: history.Op{Index: math.MaxInt64}}
		if i+1 < len(writes) {
			next = writes[i+1]
		}
		s.Overlaps = w.begin.Index < busyUntil || next.begin.Index < w.end.Index
		busyUntil = max(busyUntil, w.end.Index)
		switch isRepeated := next.end.Type == history.Ok && next.ID() == w.ID(); {
		case w.end.Type != history.Ok:
			s.Kind = reference.Open
			if w.end.Time-w.begin.Time >= heldUpLatency {
				s.LandsBy = t.landsBy(w)
			}
		case !w.Refused || !s.ViaFollower:
		case !isRepeated: // the follower may have been behind
			s.Kind, s.MetFault = reference.Open, false
		case next.accepted():
			if isAcceptedNext(writes, i) {
				declined = &s
			}
			continue
		}
		steps = append(steps, s)
	}
	return steps
}

// landsBy returns the time after which a write that was held up no longer takes effect.
func (t *table) landsBy(w request) time.Duration {
	heldUntil := w.end.Time
	for _, f := range t.in.History.Faults() {
		if f.Asked <= w.end.Time && f.To != history.Never {
			heldUntil = max(heldUntil, f.To)
		}
	}
	return timing.LandsBy(w.begin.Time, heldUntil)
}

// lookupSteps returns the reads that were the first to return an ID.
func (t *table) lookupSteps() (steps []reference.Step) {
	all := slices.Concat(t.writes, t.reads)
	slices.SortFunc(all, func(a, b request) int { return cmp.Compare(a.begin.Index, b.begin.Index) })
	isKnown := map[[2]string]bool{}
	for _, r := range all {
		isFirst := false
		for pool, ids := range r.Captured {
			for _, id := range ids {
				key := [2]string{pool, string(id)}
				isFirst, isKnown[key] = isFirst || !isKnown[key], true
			}
		}
		if isFirst && r.begin.OnlyReads() {
			steps = append(steps, t.stepOf(r, reference.Lookup))
		}
	}
	return steps
}

// readSteps returns the reads of the checkpoints that followed writes, if a calm cluster should
// give their responses.
func (t *table) readSteps() (steps []reference.Step) {
	for _, r := range t.rows() {
		if reply, _ := r.ResponseOf(r.at.Leader); !r.at.NoWrites && t.whyNoStep(r) == "" {
			steps = append(steps, reference.Step{Kind: reference.Read, Op: r.index, Time: r.at.Began,
				Result: api.Result{Request: r.Request, Sent: r.Sent, Response: reply.Response},
				Node:   r.source(), Ended: r.at.ended})
		}
	}
	return steps
}

// whyNoStep says why a row has no response to set beside that of a calm cluster, or returns "".
func (t *table) whyNoStep(r *row) api.Reason {
	switch _, responds := r.ResponseOf(r.at.Leader); {
	case r.doubt != "":
		return r.doubt
	case !responds:
		return api.NoResponse
	case len(r.Fields()) > 0:
		return reference.Diverged
	case r.Drift > 0:
		return drifts
	}
	return ""
}
