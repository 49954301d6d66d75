package nemesis

import (
	"maps"
	"reflect"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// effects converts s to the form that the history stores. It returns nil if no node is affected.
func (s faultStates) effects() map[sut.NodeID]history.Effect {
	all := map[sut.NodeID]history.Effect{}
	for _, id := range s.nodes() { // in order, so that the names in effects are sorted
		state, eff := s[id], all[id]
		for _, from := range union(state.cutFrom, state.cutDataFrom) {
			eff.CutFrom = append(eff.CutFrom, string(from))
		}
		switch {
		case state.hasNoProcess():
			eff.Process = "stopped"
		case state.process != "":
			eff.Process = "paused"
		}
		switch d := state.disk; {
		case state.damaged:
			eff.Disk = "damaged"
		case d.Read || d.Write || d.Sync:
			eff.Disk = "failing"
		case d.Full:
			eff.Disk = "full"
		case d.SyncDelay > 0:
			eff.Disk = "slow"
		}
		eff.NoClients, eff.Repeated = state.noClients || state.addressChanged, state.repeated
		eff.WrongClock = state.wall != nil || state.monotonic != nil
		eff.Limited = state.limits.CPU > 0 || state.limits.Memory > 0
		all[id] = eff
		for _, l := range state.degradedLinks(id) {
			to := all[l.to]
			to.DegradedFrom = append(to.DegradedFrom, string(id))
			all[l.to] = to
		}
	}
	maps.DeleteFunc(all, func(_ sut.NodeID, eff history.Effect) bool {
		return reflect.ValueOf(eff).IsZero()
	})
	if len(all) == 0 {
		return nil
	}
	delay := s.pureDelay()
	for id, eff := range all {
		eff.Delay = delay
		all[id] = eff
	}
	return all
}

// pureDelay returns the longest delay of syncs and packets if s consists only of such delays, and 0
// otherwise.
func (s faultStates) pureDelay() (longest time.Duration) {
	for _, rest := range s {
		for _, l := range rest.links {
			if l != (wire.Link{Delay: l.Delay, Jitter: l.Jitter}) {
				return 0
			}
			longest = max(longest, l.Delay+l.Jitter)
		}
		longest = max(longest, rest.disk.SyncDelay)
		rest.links, rest.seed, rest.disk.SyncDelay = nil, 0, 0
		if !reflect.ValueOf(rest).IsZero() {
			return 0
		}
	}
	return longest
}
