package history

import "time"

// Effect is what a fault does to one node, as the nemesis records it; see FORMAT.md. The zero value
// is no effect.
type Effect struct {
	// Process is "stopped" if the fault ended the node's process, "paused" if it suspended it, and
	// otherwise empty.
	Process string `json:"process,omitempty"`
	// CutFrom lists the nodes whose packets do not reach this node. DegradedFrom lists the nodes whose
	// packets or messages arrive late, twice, out of order or only in part.
	CutFrom      []string `json:"cut_from,omitempty"`
	DegradedFrom []string `json:"degraded_from,omitempty"`
	// NoClients says that no client reaches the node.
	NoClients bool `json:"no_clients,omitempty"`
	// Disk is "failing", "full", "slow" or "damaged".
	Disk string `json:"disk,omitempty"`
	// Delay is set if the fault only delays the node's disk syncs or incoming packets. It is the
	// longest such delay.
	Delay time.Duration `json:"delay_ns,omitempty"`
	// WrongClock says that the node reads a clock that is wrong or runs at the wrong speed.
	WrongClock bool `json:"wrong_clock,omitempty"`
	// Limited says that the node's CPU time or memory is restricted.
	Limited bool `json:"limited,omitempty"`
	// Repeated says that the fault begins and ends repeatedly. In between, the node may work, or
	// the fault may have another effect.
	Repeated bool `json:"repeated,omitempty"`
}
