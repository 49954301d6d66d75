// Package beside controls a node through the fault agent beside it. All runtimes with such agents
// share it: however an agent was started, a cut, a slow link and a wrong clock are requested,
// verified and counted in the same way.
package beside

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Host controls one node. A runtime embeds it in its [cluster.Host] and sets all fields
// before the first use. Its methods may be called concurrently.
type Host struct {
	// Node is the name and address of the node.
	Node sut.Node
	// Agent is the connection to the node's fault agent.
	Agent *wire.Client
	// Relay injects the faults of messages. If it is nil, Agent does.
	Relay Relay
	// Peers holds the hosts of all nodes of the cluster, including this one, and the addresses of its
	// other services. The map is shared and must not change any more.
	Peers map[sut.NodeID]*Host
	// Clients lists the addresses of clients.
	Clients []netip.Addr
	// LastWords returns the last output of the agent to its standard error; it may be nil.
	LastWords func() string
	// Frozen reports whether the node's processes are frozen; nil if they never are.
	Frozen func() bool

	cutsMu sync.Mutex // guards cuts, and serializes changes
	cuts   cuts

	// clocksMu guards skew. It is also held while the agent is attached with ptrace to a process of
	// the node to read or change its clocks; see [Host.Freeze].
	clocksMu sync.Mutex
	skew     *wire.SkewArgs // nil if the node's clocks are not skewed

	disk diskFaultState // the active disk faults
}

// Explain converts an error of the agent: to [cluster.Unable] if an operation is not supported
// here, and to an error with the agent's last output if the agent has ended.
func (h *Host) Explain(err error) error {
	if errors.Is(err, wire.ErrClosed) && h.LastWords != nil {
		return WithLastWords(err, h.LastWords())
	}
	e, ok := errors.AsType[*wire.Error](err)
	if ok && (e.Kind == wire.Unable || e.Kind == wire.Unknown) {
		return cluster.Unable{Err: err}
	}
	return err
}

// wrapError wraps an error of the agent as "<action> <node>: <error>". It returns nil if err is
// nil.
func (h *Host) wrapError(action string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", action, h.Node.ID, h.Explain(err))
}

// Unattended implements [cluster.Pod].
func (h *Host) Unattended() <-chan struct{} { return h.Agent.Done() }

// AgentErr implements [cluster.Pod].
func (h *Host) AgentErr() error {
	if err := h.Agent.Err(); err != nil {
		return h.Explain(err)
	}
	return nil
}

// WithLastWords adds a program's last output to err.
func WithLastWords(err error, output string) error {
	if output == "" {
		return fmt.Errorf("%w (it wrote nothing)", err)
	}
	return fmt.Errorf("%w; its last output:\n  %s", err, strings.ReplaceAll(output, "\n", "\n  "))
}

// cuts holds the addresses whose packets a node drops. Each request to the agent replaces all cuts,
// so a request that changes one kind of cut must repeat the other kinds.
type cuts struct {
	peers   []netip.Addr // set by Cut
	data    []netip.Addr // set by CutData
	clients []netip.Addr // set by CutClients
}

// changeCut changes one kind of cut and keeps the other kinds. After an error it is unknown which
// cut is in effect, and h.cuts keeps the previous cut.
func (h *Host) changeCut(ctx context.Context, from []sut.NodeID,
	change func(*cuts, []netip.Addr)) error {
	addrs, err := h.addrs(from)
	if err != nil {
		return h.wrapError("cut links to", err)
	}
	h.cutsMu.Lock()
	defer h.cutsMu.Unlock()
	next := h.cuts
	change(&next, addrs)
	_, err = h.Agent.Cut(ctx, wire.CutArgs{From: slices.Concat(next.peers, next.clients),
		Data: next.data})
	if err != nil {
		return h.wrapError(fmt.Sprintf("cut links from %v to", from), err)
	}
	h.cuts = next
	return nil
}

// addrs returns the addresses of nodes.
func (h *Host) addrs(ids []sut.NodeID) ([]netip.Addr, error) {
	addrs := make([]netip.Addr, 0, len(ids))
	for _, id := range ids {
		peer, ok := h.Peers[id]
		if !ok {
			return nil, fmt.Errorf("there is no node %s", id)
		}
		addrs = append(addrs, peer.Node.Addr)
	}
	return addrs, nil
}

// byAddress converts a map keyed by node ID to a map keyed by the nodes' addresses.
func byAddress[V any](h *Host, to map[sut.NodeID]V) (map[netip.Addr]V, error) {
	all := map[netip.Addr]V{}
	for id, v := range to {
		addrs, err := h.addrs([]sut.NodeID{id})
		if err != nil {
			return nil, err
		}
		all[addrs[0]] = v
	}
	return all, nil
}

// byNode converts a map keyed by address to a map keyed by node ID. It omits addresses that belong
// to no node.
func byNode[V any](h *Host, counts map[netip.Addr]V) map[sut.NodeID]V {
	all := map[sut.NodeID]V{}
	for id, peer := range h.Peers {
		if v, ok := counts[peer.Node.Addr]; ok {
			all[id] = v
		}
	}
	return all
}

// Cut implements [cluster.Host].
func (h *Host) Cut(ctx context.Context, from []sut.NodeID) error {
	return h.changeCut(ctx, from, func(c *cuts, addrs []netip.Addr) { c.peers = addrs })
}

// CutData implements [cluster.ManagedHost].
func (h *Host) CutData(ctx context.Context, from []sut.NodeID) error {
	return h.changeCut(ctx, from, func(c *cuts, addrs []netip.Addr) { c.data = addrs })
}

// CutClients implements [cluster.ManagedHost].
func (h *Host) CutClients(ctx context.Context, cut bool) error {
	return h.changeCut(ctx, nil, func(c *cuts, _ []netip.Addr) {
		c.clients = nil
		if cut {
			c.clients = h.Clients
		}
	})
}

// Dropped implements [cluster.Host].
func (h *Host) Dropped(ctx context.Context) (map[sut.NodeID]uint64, error) {
	counts, err := h.Agent.Dropped(ctx)
	all := byNode(h, counts)
	for _, addr := range h.Clients {
		if n, ok := counts[addr]; ok {
			all[cluster.Clients] += n
		}
	}
	return all, h.wrapError("count the packets dropped by", err)
}
