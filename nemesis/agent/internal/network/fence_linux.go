package network

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/net/dns/dnsmessage"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
)

const (
	dnsPort = 53
	// maxRefused is how many names, and how many addresses, a fence remembers.
	maxRefused = 64
)

// fence refuses the packets that a node sends to other hosts, and remembers these hosts.
//
//	table ip raftcheck-fence {
//	  set refused { type ipv4_addr; flags dynamic }
//	  chain out { type filter hook output priority -150
//	    oif lo                                accept
//	    ip daddr SUBNET ip daddr != GATEWAY   accept
//	    ip daddr GATEWAY th dport 53          accept   # Podman's name server
//	    add @refused { ip daddr }
//	    meta l4proto tcp                      reject with tcp reset
//	                                          reject }
//	}
//
// The runtime's network has no way out either. The fence makes attempts fail at once, and also
// stops broadcasts, which a bridge passes on to its machine.
type fence struct {
	mu      sync.Mutex // guards the fields below
	filter  *filter    // nil without nf_tables
	refused *nftables.Set
	lookups net.PacketConn // nil before the network is closed
	names   map[string]bool
}

func (f *fence) family() op.Family {
	return op.Family{Close: f.close, Ops: map[string]op.Handler{
		outside.OpClose: op.WithArgs(f.closeNetwork), outside.OpRefused: f.refusedHosts}}
}

func (f *fence) closeNetwork(_ context.Context, n outside.Network) (_ any, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.filter, err = openFilter("raftcheck-fence", func(t *filter) { f.fill(t, n) }); err != nil {
		return nil, err
	}
	// A raw socket gets copies of these packets, and leaves the port to the store.
	if f.lookups, err = net.ListenPacket("ip4:udp", ""); err != nil {
		return nil, fmt.Errorf("watch name lookups: %w", err)
	}
	f.names = map[string]bool{}
	go f.watchLookups(f.lookups)
	// Many programs learn their own address from the route to a public one, without sending anything.
	if err := netlink.RouteReplace(&netlink.Route{Gw: n.Gateway.AsSlice()}); err != nil {
		return nil, fmt.Errorf("add a default route: %w", err)
	}
	return nil, nil
}

// fill adds the set and the rules to the table.
func (f *fence) fill(t *filter, n outside.Network) {
	f.refused = &nftables.Set{Table: t.table, Name: "refused", KeyType: nftables.TypeIPAddr,
		Dynamic: true, Size: maxRefused}
	_ = t.AddSet(f.refused, nil) // it fails only for anonymous sets
	out := t.AddChain(&nftables.Chain{Table: t.table, Name: "out", Type: nftables.ChainTypeFilter,
		Hooknum: nftables.ChainHookOutput, Priority: new(nftables.ChainPriority(-150))})
	is := func(value []byte) expr.Any { return &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: value} }
	to := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 16, Len: 4}
	port := &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}
	subnetOf := &expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4,
		Mask: net.CIDRMask(n.Subnet.Bits(), 32), Xor: make([]byte, 4)}
	accept := &expr.Verdict{Kind: expr.VerdictAccept}
	const loopbackIndex = 1
	for _, rule := range [][]expr.Any{
		{&expr.Meta{Key: expr.MetaKeyOIF, Register: 1},
			is(binaryutil.NativeEndian.PutUint32(loopbackIndex)), accept},
		{to, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: n.Gateway.AsSlice()},
			subnetOf, is(n.Subnet.Addr().AsSlice()), accept},
		{to, is(n.Gateway.AsSlice()), port, is(binaryutil.BigEndian.PutUint16(dnsPort)), accept},
		{to, &expr.Dynset{SrcRegKey: 1, SetName: f.refused.Name, SetID: f.refused.ID,
			Operation: unix.NFT_DYNSET_OP_ADD}},
		{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, is([]byte{unix.IPPROTO_TCP}),
			&expr.Reject{Type: unix.NFT_REJECT_TCP_RST}},
		{&expr.Reject{Type: unix.NFT_REJECT_ICMP_UNREACH}},
	} {
		t.AddRule(&nftables.Rule{Table: t.table, Chain: out, Exprs: rule})
	}
}

// watchLookups remembers the names that did not resolve, until conn is closed.
func (f *fence) watchLookups(conn net.PacketConn) {
	packet := make([]byte, 512)
	for {
		size, _, err := conn.ReadFrom(packet)
		if err != nil {
			return
		}
		if name := unresolvedName(packet[:size]); name != "" {
			f.mu.Lock()
			if len(f.names) < maxRefused {
				f.names[name] = true
			}
			f.mu.Unlock()
		}
	}
}

// unresolvedName returns the name in a UDP packet that arrives at the node, if that is an error
// from the engine's name server, or a query because there is no such server. It leaves out reverse
// lookups, and names without a dot, which only a container of the run could have.
func unresolvedName(packet []byte) string {
	const udpHeader = 8
	isDNS := func(port []byte) bool { return binary.BigEndian.Uint16(port) == dnsPort }
	if len(packet) < udpHeader || !isDNS(packet) && !isDNS(packet[2:]) {
		return ""
	}
	var p dnsmessage.Parser
	h, err := p.Start(packet[udpHeader:])
	if err != nil || h.Response && h.RCode == dnsmessage.RCodeSuccess {
		return ""
	}
	q, err := p.Question()
	name := strings.TrimSuffix(q.Name.String(), ".")
	if err != nil || q.Type == dnsmessage.TypePTR || !strings.Contains(name, ".") {
		return ""
	}
	return name
}

func (f *fence) refusedHosts(context.Context, json.RawMessage) (any, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	hosts := slices.Collect(maps.Keys(f.names))
	if f.filter == nil {
		return hosts, nil
	}
	addrs, err := f.filter.GetSetElements(f.refused)
	for _, e := range addrs {
		a, _ := netip.AddrFromSlice(e.Key)
		hosts = append(hosts, a.String())
	}
	return hosts, err
}

// close leaves the table in effect, since the route stays too.
func (f *fence) close() (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lookups != nil {
		err = f.lookups.Close()
	}
	if f.filter != nil {
		err = errors.Join(err, f.filter.CloseLasting())
	}
	return err
}
