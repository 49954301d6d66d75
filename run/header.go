package run

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// header returns the first line of the history, without the nodes: everything that checkers need.
func (s *Spec) header() (history.Header, error) {
	cfg := s.Config
	raw, err := json.Marshal(cfg)
	if err != nil {
		return history.Header{}, fmt.Errorf("save the configuration: %w", err)
	}
	h := history.Header{
		Workload: s.Workload.Name(), Model: s.Workload.Model(), System: s.System.Name(),
		Seed: cfg.Seed, Functions: s.Workload.Functions(), Config: raw,
		Restart: s.Schedule.Uses(faultname.Kill), Drawn: s.groupFaults, Waived: s.Promises.Waive,
		CrashStates: TestsCrashStates(cfg), Attached: s.attachedHeader(),
	}
	if h.Plan, err = json.Marshal(s.Schedule); err != nil {
		return history.Header{}, fmt.Errorf("save the plan: %w", err)
	}
	if len(h.Plan) > history.MaxLine/4 { // a replay then reads the faults from the operations
		h.Plan = nil
	}
	if s.Promises.Reads.MayBeStale() {
		h.Reads = string(s.Promises.Reads)
	}
	if !txn.Consistency(s.Promises.Consistency).IsStrict() {
		h.Consistency = s.Promises.Consistency
	}
	h.Functions = slices.DeleteFunc(slices.Clone(h.Functions), s.lacksFunction)
	for _, f := range s.Faults {
		h.Faults = append(h.Faults, f.Name())
	}
	caps := s.Capabilities
	if caps.OnlyLeader {
		h.Serves = check.OnlyLeader
	}
	h.Kinds, h.Sharded, h.StandbyTime = caps.Kinds.Strings(), caps.Sharded, caps.StandbyTime()
	h.AtomicRanges = caps.AtomicRanges
	s.addAPINames(&h)
	h.Installing = caps.LogEvents.Patterns["installing"]
	if !caps.Alarms.IsZero() {
		if h.Alarms, err = json.Marshal(caps.Alarms); err != nil {
			return history.Header{}, fmt.Errorf("save the alarms: %w", err)
		}
	}
	if election := caps.ElectionTimeout; caps.HasElectionTimeout {
		if s.slowElections {
			// The faults are planned to last only one election timeout, but they are extended until clients
			// are served, so shorter faults depose the leader too.
			election /= 2
		}
		hasOneLeader := !caps.Leaderless && !caps.Sharded
		canLoseNode := topology.Minority(cfg.Nodes) > 0
		h.LeaderChange = hasOneLeader && canLoseNode && s.Schedule.DeposesLeader(election)
	}
	return h, nil
}

// startOrder returns [history.Header.After].
func (s *Spec) startOrder(nodes []sut.Node) map[string][]string {
	after := map[string][]string{}
	for _, n := range nodes {
		for _, id := range s.System.Command(n, nodes).After {
			after[string(n.ID)] = append(after[string(n.ID)], string(id))
		}
	}
	return after
}
