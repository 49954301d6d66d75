package nemesis

import (
	"maps"
	"reflect"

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
	return all
}
