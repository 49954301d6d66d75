package run

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// isAllWritable reports whether the boot has shown that no node is a read-only standby, in a system
// that could have standbys. See [history.Header.AllWritable].
func (r *activeRun) isAllWritable() bool {
	caps := r.Capabilities
	return caps.FindsStandbys && !r.onlyOneServes && (caps.RolesByAccess || caps.HasPrimary())
}

// withStandbys returns h with what the boot has shown about the nodes that serve.
func (r *activeRun) withStandbys(h history.Header) history.Header {
	h.Standbys = r.Capabilities.ReadsStandbys && (r.onlyOneServes || h.Attached.IsBalanced() ||
		slices.ContainsFunc(h.Kinds, func(k topology.Kind[string]) bool { return !k.Serves }))
	if h.StandbyTime > 0 {
		h.StandbySetup = r.timing.Pace.StandbySetup()
	}
	if !r.Capabilities.FindsStandbys {
		return h
	}
	if r.onlyOneServes {
		r.say("one node accepts writes, and the others are read-only standbys")
		h.Serves = check.OnlyLeader
		return h
	}
	h.AllWritable = r.isAllWritable()
	if h.AllWritable && r.NodeCount() > 1 {
		r.say("no node is a read-only standby, so each has to serve")
	}
	if r.Capabilities.RolesByAccess { // there will be no elections to see or to react to
		h.LeaderChange = false
		for _, f := range r.Faults {
			if f.Family() == "reactive" && !slices.Contains(h.Optional, f.Name()) {
				h.Optional = append(h.Optional, f.Name())
			}
		}
	}
	return h
}
