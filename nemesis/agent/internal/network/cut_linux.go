package network

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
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

// firewall cuts links: it drops packets that arrive from the addresses in a set.
//
//	table ip raftcheck {
//	  set cut     { type ipv4_addr }            # drop every packet from these
//	  set data    { type ipv4_addr }            # drop new connections and data
//	  set counted { type ipv4_addr; counter }   # every address ever cut, so that counts only grow
//	  chain in { type filter hook input priority -150
//	    ip saddr @cut                                            ip saddr @counted drop
//	    ip saddr @data tcp flags & (syn|ack) == syn              ip saddr @counted drop
//	    ip saddr @data tcp flags & psh != 0                      ip saddr @counted drop
//	    ip saddr @data meta l4proto tcp ip length > 80           ip saddr @counted drop
//	    ip saddr @data meta l4proto != tcp                       ip saddr @counted drop }
//	}
//
// The lookup in counted does the counting; it contains all addresses of the other sets. IPv4 and
// TCP headers take at most 80 bytes, so a longer packet carries data, and a shorter packet carries
// data only if PSH is set.
//
// A link is cut only at the receiver. Dropping packets at the sender would make send(2) fail, which
// no real network does.
type firewall struct {
	mu      sync.Mutex // guards the fields below; netlink batches must not mix
	filter  *filter    // nil before the first cut
	cut     *nftables.Set
	data    *nftables.Set
	counted *nftables.Set
	from    []netip.Addr // the addresses in cut and data
}

func (f *firewall) family() op.Family {
	return op.Family{Capability: wire.CutLinks,
		Needs: "nf_tables with sets and counters, CAP_NET_ADMIN",
		Probe: f.probe, Close: f.close,
		Ops: map[string]op.Handler{wire.OpCut: op.WithArgs(f.setCut), wire.OpDropped: f.dropped}}
}

func (f *firewall) setCut(_ context.Context, args wire.CutArgs) (any, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := checkAddrs(args.From, args.Data); err != nil {
		return nil, err
	}
	if f.filter == nil && len(args.From)+len(args.Data) == 0 {
		return wire.CutResult{Installed: []netip.Addr{}}, nil // nothing has been cut yet
	}
	if err := f.open(); err != nil {
		return nil, err
	}
	f.filter.FlushSet(f.cut)
	f.filter.FlushSet(f.data)
	err := errors.Join(f.filter.addTo(f.counted, slices.Concat(args.From, args.Data)),
		f.filter.addTo(f.cut, args.From), f.filter.addTo(f.data, args.Data))
	if err != nil {
		return nil, err
	}
	if err := f.filter.Flush(); err != nil {
		return nil, wire.Errorf(wire.Unable, "set the partition rules to %+v: %v", args, err)
	}
	f.from = slices.Concat(args.From, args.Data)
	return f.readBack(args)
}

// readBack reads the sets back from the kernel.
func (f *firewall) readBack(args wire.CutArgs) (res wire.CutResult, err error) {
	if res.Installed, err = f.filter.readSet(f.cut, args.From); err != nil {
		return res, err
	}
	if res.Data, err = f.filter.readSet(f.data, args.Data); err != nil {
		return res, err
	}
	res.Dropped, err = f.counts()
	return res, err
}

func (f *firewall) dropped(context.Context, json.RawMessage) (any, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.filter == nil { // nothing has been cut yet
		return wire.DroppedResult{Dropped: map[netip.Addr]uint64{}}, nil
	}
	for _, a := range f.from {
		sendProbe(a)
	}
	counts, err := f.counts()
	return wire.DroppedResult{Dropped: counts}, err
}

// sendProbe makes sure that a cut link drops a packet even if the store sends nothing, so that the
// counters prove the cut. It sends a UDP datagram to the peer's discard port. Either the peer drops
// the datagram, or this node drops the ICMP error that comes back.
func sendProbe(a netip.Addr) {
	const discard = 9
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(a, discard)))
	if err != nil {
		return // the counters say whether the link is cut
	}
	_, _ = conn.Write([]byte{0})
	_ = conn.Close()
}

func (f *firewall) counts() (map[netip.Addr]uint64, error) {
	elems, err := f.filter.GetSetElements(f.counted)
	if err != nil {
		return nil, fmt.Errorf("read set %s: %w", f.counted.Name, err)
	}
	counts := make(map[netip.Addr]uint64, len(elems))
	for _, e := range elems {
		a, ok := netip.AddrFromSlice(e.Key)
		if !ok || e.Counter == nil {
			return nil, wire.Errorf(wire.Unable, "this kernel does not count packets by address")
		}
		counts[a] = e.Counter.Packets
	}
	return counts, nil
}

// open creates the table on first use.
func (f *firewall) open() (err error) {
	if f.filter != nil {
		return nil
	}
	f.filter, err = openFilter("raftcheck", func(t *filter) {
		f.cut, f.data = t.addSet("cut", false), t.addSet("data", false)
		f.counted = t.addSet("counted", true)
		priority := nftables.ChainPriority(-150) // before any filter that the image installs
		in := t.AddChain(&nftables.Chain{Table: t.table, Name: "in", Type: nftables.ChainTypeFilter,
			Hooknum: nftables.ChainHookInput, Priority: &priority})
		for _, match := range append([][]expr.Any{{lookup(f.cut)}}, carriesData(lookup(f.data))...) {
			exprs := slices.Concat([]expr.Any{source()}, match,
				[]expr.Any{source(), lookup(f.counted), &expr.Verdict{Kind: expr.VerdictDrop}})
			t.AddRule(&nftables.Rule{Table: t.table, Chain: in, Exprs: exprs})
		}
	})
	return err
}

// probe creates the table. Its empty sets cut nothing.
func (f *firewall) probe() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.open()
}

// close removes the table, which heals every cut.
func (f *firewall) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.filter == nil {
		return nil
	}
	err := f.filter.remove()
	f.filter = nil
	return err
}

// source returns an expression that loads the packet's source address into register 1.
func source() expr.Any {
	return &expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 12, Len: 4}
}

// carriesData returns the rules that match packets that carry data or open a connection; see
// [firewall]. Each rule starts with the expression from.
func carriesData(from expr.Any) [][]expr.Any {
	const syn, psh, ack = 0x02, 0x08, 0x10
	l4 := func(op expr.CmpOp) []expr.Any {
		return []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
			&expr.Cmp{Op: op, Register: 1, Data: []byte{unix.IPPROTO_TCP}}}
	}
	flags := func(mask byte, op expr.CmpOp, value byte) []expr.Any {
		return append(l4(expr.CmpOpEq),
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 13, Len: 1},
			&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{mask},
				Xor: []byte{0}},
			&expr.Cmp{Op: op, Register: 1, Data: []byte{value}})
	}
	long := append(l4(expr.CmpOpEq),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 2, Len: 2},
		&expr.Cmp{Op: expr.CmpOpGt, Register: 1, Data: binaryutil.BigEndian.PutUint16(80)})
	var rules [][]expr.Any
	for _, match := range [][]expr.Any{flags(syn|ack, expr.CmpOpEq, syn),
		flags(psh, expr.CmpOpNeq, 0), long, l4(expr.CmpOpNeq)} {
		rules = append(rules, append([]expr.Any{from}, match...))
	}
	return rules
}

// checkAddrs returns an error if an address is not IPv4.
func checkAddrs(lists ...[]netip.Addr) error {
	for _, a := range slices.Concat(lists...) {
		if !a.Is4() {
			return wire.Errorf(wire.Refused, "address %v: want IPv4", a)
		}
	}
	return nil
}
