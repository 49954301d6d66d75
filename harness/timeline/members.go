package timeline

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// memberStatus is the membership status of a node.
type memberStatus struct {
	member    bool
	responded bool // as a member
	// outsideSince is when isActive last became false.
	outsideSince time.Duration
}

// isActive reports whether the node is a member, and has responded since it became one.
func (s memberStatus) isActive() bool { return s.member && s.responded }

// addOutsiders adds the [Outside] spans. Such a span begins with the request to remove a node, or
// with the run for a spare node. It ends when the node first responds as a member.
func (t *Timeline) addOutsiders(h *history.History) {
	observations := Observed(h, "membership", "status")
	for _, node := range t.kinds.Voting(t.Nodes) {
		isInitialMember := len(h.Header.Nodes) == 0 || slices.Contains(h.Header.Nodes, node)
		status := memberStatus{member: isInitialMember, responded: isInitialMember}
		beforeRequest := status // the status before the last request
		for _, o := range observations {
			previous, isListed := status, slices.Contains(o.Members, node)
			switch {
			case o.Op.F == "status":
				status.responded = status.responded || status.member && o.Op.Node == node
			case o.Change != "set-members":
			case o.Type == "invoke":
				beforeRequest = status
				if isListed != status.member {
					status = memberStatus{member: isListed, outsideSince: o.Op.Time}
					if !previous.isActive() {
						status.outsideSince = previous.outsideSince
					}
				}
			case o.Type == "fail" && beforeRequest.member != status.member:
				status = beforeRequest
			}
			if status.isActive() && !previous.isActive() {
				t.addOutside(node, previous.outsideSince, o.Op.Time)
			}
		}
		if !status.isActive() {
			t.addOutside(node, status.outsideSince, history.Never)
		}
	}
}

func (t *Timeline) addOutside(node string, from, to time.Duration) {
	s := Span{State: Outside, From: from, To: to, Cause: Raftcheck}
	for cause, f := range t.During(Interval{from, from}) {
		if f.Harms.Any(history.ChangesMembers) {
			s.Cause = cause
		}
	}
	t.add(node, s)
}

// openRequest is a membership change with an unknown outcome. It may take effect at any time, until
// a later change succeeds.
type openRequest struct {
	Interval
	members []string // with the nodes that do not vote
}

func openRequests(h *history.History) (all []openRequest) {
	for _, o := range Observed(h, "membership") {
		switch {
		case o.Change != "set-members":
		case o.Type == "info":
			all = append(all, openRequest{Interval{o.Op.Time, history.Never},
				h.Header.Kinds.WithNonVoters(o.Members)})
		case o.Type == "ok":
			for i := range all {
				all[i].To = min(all[i].To, o.Op.Time)
			}
		}
	}
	return all
}

// isUndecided reports whether an open request may have added or removed a node at a time.
func (t *Timeline) isUndecided(node string, at time.Duration) bool {
	return slices.ContainsFunc(t.openRequests, func(r openRequest) bool {
		return r.From <= at && at < r.To &&
			slices.Contains(r.members, node) != slices.Contains(t.nemesisStateAt(at).members, node)
	})
}

// undecidedTimes returns the times in which [Timeline.isUndecided] holds.
func (t *Timeline) undecidedTimes(node string) (all []Interval) {
	for _, r := range t.openRequests {
		until := history.Never
		for _, state := range slices.Backward(t.nemesisStates) {
			if s := r.Intersect(Interval{state.at, until}); s.Length() > 0 && t.isUndecided(node, s.From) {
				all = append(all, s)
			}
			until = state.at
		}
	}
	return all
}

// openRequestsHaveQuorum reports whether a quorum would be up no matter which open request took
// effect.
func (t *Timeline) openRequestsHaveQuorum(spans map[string][]Span, at time.Duration) bool {
	isDown := func(node string) bool {
		return t.isDown(slices.DeleteFunc(slices.Clone(spans[node]), func(s Span) bool {
			return s.State == Outside
		}), at)
	}
	return !slices.ContainsFunc(t.openRequests, func(r openRequest) bool {
		return r.From <= at && at < r.To &&
			!t.Topology(r.members).Suffice(slices.DeleteFunc(slices.Clone(r.members), isDown))
	})
}
