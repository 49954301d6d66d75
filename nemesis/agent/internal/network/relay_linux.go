package network

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/harness/wire/relay"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
)

func relayFamily() op.Family {
	r := &relay.Relay{Network: &redirector{}}
	return op.Family{Capability: wire.RelayMessages,
		Needs: "nf_tables with nat and redirect, INET_DIAG_DESTROY, CAP_NET_ADMIN",
		Probe: func() error {
			if err := r.Probe(); err != nil {
				return err
			}
			return tryReset()
		},
		Close: r.Close,
		Ops: map[string]op.Handler{
			wire.OpMail: op.WithArgs(func(ctx context.Context, args wire.MessageArgs) (any, error) {
				return r.SetMessageFaults(ctx, args)
			}),
			wire.OpMailed: func(ctx context.Context, _ json.RawMessage) (any, error) {
				return r.MessageCounts(ctx)
			},
		}}
}

// redirector implements [relay.Network] in the node's own network namespace. Its rule is in a table
// of our own; a fault only changes its set of addresses. If the agent dies, the namespace and the
// rule disappear with it.
type redirector struct {
	filter *filter
	peers  *nftables.Set
	port   uint16
}

// Listen implements [relay.Network].
func (r *redirector) Listen(port uint16) (*net.TCPListener, error) {
	lis, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, wire.Errorf(wire.Unable, "listen for redirected connections: %v", err)
	}
	r.port = port
	r.filter, err = openFilter("raftcheck-mail", func(t *filter) {
		r.peers = t.addSet("relayed", false)
		out := t.AddChain(&nftables.Chain{Table: t.table, Name: "out", Type: nftables.ChainTypeNAT,
			Hooknum: nftables.ChainHookOutput, Priority: nftables.ChainPriorityNATDest})
		relayPort := uint16(lis.Addr().(*net.TCPAddr).Port)
		t.AddRule(&nftables.Rule{Table: t.table, Chain: out,
			Exprs: redirection(r.peers, port, relayPort)})
	})
	if err != nil {
		return nil, errors.Join(err, lis.Close())
	}
	return lis, nil
}

// Redirect implements [relay.Network].
func (r *redirector) Redirect(
	ctx context.Context, peers, added []netip.Addr,
) ([]netip.Addr, error) {
	r.filter.FlushSet(r.peers)
	if err := r.filter.addTo(r.peers, peers); err != nil {
		return nil, err
	}
	if err := r.filter.Flush(); err != nil {
		return nil, wire.Errorf(wire.Unable, "redirect connections to %v: %v", peers, err)
	}
	found, err := connections(added)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found,
		func(c connection) bool { return r.port != 0 && c.remote.Port() != r.port })
	if err := abortAndVerify(ctx, found); err != nil {
		return nil, err
	}
	return r.filter.readSet(r.peers, peers)
}

// Source implements [relay.Network].
func (*redirector) Source() net.Addr { return nil }

// Close implements [relay.Network].
func (r *redirector) Close() error { return r.filter.remove() }

// redirection returns the rule
//
//	ip daddr @set tcp dport port meta mark != relay.Mark redirect to :relayPort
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
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: native.PutUint32(relay.Mark)},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Cmp{Op: ports, Register: 1, Data: big.PutUint16(port)},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 16, Len: 4},
		lookup(set),
		&expr.Immediate{Register: 1, Data: big.PutUint16(relayPort)},
		&expr.Redir{RegisterProtoMin: 1},
	}
}
