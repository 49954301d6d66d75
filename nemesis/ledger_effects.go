package nemesis

import (
	"maps"
	"reflect"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// effects returns the effects on each node in the form of the history; nil for none.
func (h impacts) effects() map[sut.NodeID]history.Effect {
	all := map[sut.NodeID]history.Effect{}
	for _, id := range h.nodes() { // in order, so that the names in effects are sorted
		h, eff := h[id], all[id]
		for _, from := range union(h.cut, h.cutData) {
			eff.CutFrom = append(eff.CutFrom, string(from))
		}
		switch {
		case h.hasNoProcess():
			eff.Process = "stopped"
		case h.process != "":
			eff.Process = "paused"
		}
		switch d := h.disk; {
		case h.damaged:
			eff.Disk = "damaged"
		case d.Read || d.Write || d.Sync:
			eff.Disk = "failing"
		case d.Full:
			eff.Disk = "full"
		case d.SyncDelay > 0:
			eff.Disk = "slow"
		}
		eff.NoClients, eff.Repeated = h.noClients || h.moved, h.repeated
		eff.WrongClock = h.wall != nil || h.monotonic != nil
		eff.Limited = h.limits.CPU > 0 || h.limits.Memory > 0
		all[id] = eff
		for _, l := range h.degradedLinks(id) {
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
	delay := h.pureDelay()
	for id, eff := range all {
		eff.Delay = delay
		all[id] = eff
	}
	return all
}

// pureDelay returns the longest delay of syncs and packets, or 0 if h does anything else.
func (h impacts) pureDelay() (longest time.Duration) {
	for _, rest := range h {
		for _, l := range rest.links {
			if l != (cluster.Link{Delay: l.Delay, Jitter: l.Jitter}) {
				return 0
			}
			longest = max(longest, l.Delay+l.Jitter)
		}
		longest = max(longest, rest.disk.SyncDelay)
		if rest.links, rest.seed, rest.disk.SyncDelay = nil, 0, 0; !reflect.ValueOf(rest).IsZero() {
			return 0
		}
	}
	return longest
}
