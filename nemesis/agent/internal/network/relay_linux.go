package network

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
)

// relay forwards the messages of the node to some of its peers one by one, and injects faults.
//
//	node ── dials n2 ─▶ nat: redirect ─▶ relay, [messageRelay] injects faults ── marked ─▶ n2
//
// It runs in the node's own network namespace, so n2 sees the node's address, and cut or slow links
// stay as they are. The rule is in a table of our own; a fault only changes its set of addresses.
// The rule applies to new connections only, so existing connections are reset. If the agent dies,
// the namespace and the rule disappear with it.
type relay struct {
	messages messageRelay

	mu      sync.Mutex // one change at a time; guards the fields below
	filter  *filter    // nil while nothing is redirected
	relayed *nftables.Set
	framing wire.Framing
	lis     *net.TCPListener
	to      []netip.Addr // peers whose messages are relayed

	conns relayedConns
}

// relayMark marks the relay's own connections, which are not redirected.
const relayMark = 0x5250

func (r *relay) family() op.Family {
	return op.Family{Capability: wire.RelayMessages,
		Needs: "nf_tables with nat and redirect, INET_DIAG_DESTROY, CAP_NET_ADMIN",
		Probe: r.probe, Close: r.close,
		Ops: map[string]op.Handler{
			wire.OpMail:   op.WithArgs(r.setFaults), // sets the message faults
			wire.OpMailed: r.counts,                 // returns the message counts
		}}
}

// probe creates the table. Its empty set redirects nothing.
func (r *relay) probe() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.open(wire.Framing{Port: 1}); err != nil {
		return err
	}
	return tryReset()
}

func (r *relay) setFaults(ctx context.Context, args wire.MessageArgs) (any, error) {
	if err := checkMessageArgs(args); err != nil {
		return nil, err
	}
	if args.Seed == 0 {
		args.Seed = rand.Uint64()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.filter == nil && len(args.To) == 0 {
		return wire.MessageResult{Installed: []netip.Addr{}}, nil // nothing has been redirected yet
	}
	if len(args.To) > 0 {
		if err := r.open(args.Framing); err != nil {
			return nil, err
		}
	}
	r.messages.setFaults(args.To, args.Seed)
	return r.redirect(ctx, args.To)
}

// redirect changes the peers whose messages are relayed, and resets the connections that still take
// the previous path. The caller holds mu.
func (r *relay) redirect(
	ctx context.Context, to map[netip.Addr]wire.MessageFaults,
) (res wire.MessageResult, err error) {
	var peers, added []netip.Addr
	for a := range to {
		peers = append(peers, a)
		if !slices.Contains(r.to, a) {
			added = append(added, a)
		}
	}
	slices.SortFunc(peers, netip.Addr.Compare)
	r.filter.FlushSet(r.relayed)
	if err := r.filter.addTo(r.relayed, peers); err != nil {
		return res, err
	}
	if err := r.filter.Flush(); err != nil {
		return res, wire.Errorf(wire.Unable, "redirect connections to %v: %v", peers, err)
	}
	r.to = peers
	r.conns.abortMatching(func(to netip.Addr) bool { return !slices.Contains(peers, to) })
	if err := r.resetConnectionsTo(ctx, added); err != nil {
		return res, err
	}
	res.Counts = r.messages.copyCounts()
	res.Installed, err = r.filter.readSet(r.relayed, peers)
	return res, err
}

// resetConnectionsTo resets the node's connections to the ports on which the peers listen. If the
// port is not known, it resets all connections with the peers.
func (r *relay) resetConnectionsTo(ctx context.Context, peers []netip.Addr) error {
	found, err := connections(peers)
	if err != nil {
		return err
	}
	found = slices.DeleteFunc(found, func(c connection) bool {
		return r.framing.Port != 0 && c.remote.Port() != r.framing.Port
	})
	return abortAndVerify(ctx, found)
}

func (r *relay) counts(context.Context, json.RawMessage) (any, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return wire.MessageResult{Installed: slices.Clone(r.to), Counts: r.messages.copyCounts()}, nil
}

// open creates the table and the listener on first use, and again when the framing has changed. The
// caller holds mu.
func (r *relay) open(f wire.Framing) error {
	if r.filter != nil && r.framing == f {
		return nil
	}
	if err := r.closeLocked(); err != nil {
		return err
	}
	lis, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return wire.Errorf(wire.Unable, "listen for redirected connections: %v", err)
	}
	r.filter, err = openFilter("raftcheck-mail", func(t *filter) {
		r.relayed = t.addSet("relayed", false)
		out := t.AddChain(&nftables.Chain{Table: t.table, Name: "out", Type: nftables.ChainTypeNAT,
			Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityNATDest})
		relayPort := uint16(lis.Addr().(*net.TCPAddr).Port)
		t.AddRule(&nftables.Rule{Table: t.table, Chain: out,
			Exprs: redirection(r.relayed, f.Port, relayPort)})
	})
	if err != nil {
		return errors.Join(err, lis.Close())
	}
	r.framing, r.lis, r.to = f, lis, nil
	r.conns.serve(lis, f, &r.messages)
	return nil
}

// redirection returns the rule
//
//	ip daddr @set tcp dport port meta mark != relayMark redirect to :relayPort
//
// Port 0 matches every port.
func redirection(set *nftables.Set, port, relayPort uint16) []expr.Any {
	big, native := binaryutil.BigEndian, binaryutil.NativeEndian
	ports := expr.CmpOpEq
	if port == 0 {
		ports = expr.CmpOpNeq
	}
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_TCP}},
		&expr.Meta{Key: expr.MetaKeyMARK, Register: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: native.PutUint32(relayMark)},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Cmp{Op: ports, Register: 1, Data: big.PutUint16(port)},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 16, Len: 4},
		lookup(set),
		&expr.Immediate{Register: 1, Data: big.PutUint16(relayPort)},
		&expr.Redir{RegisterProtoMin: 1},
	}
}

// close removes the redirection.
func (r *relay) close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.closeLocked()
}

// closeLocked is close for a caller that holds mu.
func (r *relay) closeLocked() error {
	if r.filter == nil {
		return nil
	}
	err := r.filter.remove()
	r.filter, r.to = nil, nil
	_ = r.lis.Close()
	r.conns.abortMatching(func(netip.Addr) bool { return true })
	r.conns.wait()
	return err
}
