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
func (p memberStatus) isActive() bool { return p.member && p.responded }

// addOutsiders adds the [Outside] spans. Such a span begins with the request to remove a node, or
// with the run for a spare node. It ends when the node first responds as a member.
func (t *Timeline) addOutsiders(h *history.History) {
	seen := Observed(h, "membership", "status")
	for _, node := range t.kinds.Voting(t.Nodes) {
		first := len(h.Header.Nodes) == 0 || slices.Contains(h.Header.Nodes, node)
		now := memberStatus{member: first, responded: first}
		before := now // the status before the last request
		for _, o := range seen {
			was, member := now, slices.Contains(o.Members, node)
			switch {
			case o.Op.F == "status":
				now.responded = now.responded || now.member && o.Op.Node == node
			case o.Change != "set-members":
			case o.Type == "invoke":
				before = now
				if member != now.member {
					now = memberStatus{member: member, outsideSince: o.Op.Time}
					if !was.isActive() {
						now.outsideSince = was.outsideSince
					}
				}
			case o.Type == "fail" && before.member != now.member:
				now = before
			}
			if now.isActive() && !was.isActive() {
				t.addOutside(node, was.outsideSince, o.Op.Time)
			}
		}
		if !now.isActive() {
			t.addOutside(node, now.outsideSince, history.Never)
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
		for _, c := range slices.Backward(t.nemesisStates) {
			if s := r.Intersect(Interval{c.at, until}); s.Length() > 0 && t.isUndecided(node, s.From) {
				all = append(all, s)
			}
			until = c.at
		}
	}
	return all
}

// openRequestsHaveQuorum reports whether a quorum would be up no matter which open request took
// effect.
func (t *Timeline) openRequestsHaveQuorum(now map[string][]Span, at time.Duration) bool {
	isDown := func(node string) bool {
		return t.isDown(slices.DeleteFunc(slices.Clone(now[node]), func(s Span) bool {
			return s.State == Outside
		}), at)
	}
	return !slices.ContainsFunc(t.openRequests, func(r openRequest) bool {
		return r.From <= at && at < r.To &&
			!t.Topology(r.members).Suffice(slices.DeleteFunc(slices.Clone(r.members), isDown))
	})
}
