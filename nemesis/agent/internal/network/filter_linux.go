package network

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// filter is a packet filter table of our own. Its rules never change: they look addresses up in
// sets, and a fault changes only the sets, in one atomic batch.
type filter struct {
	*nftables.Conn
	table *nftables.Table
}

// openFilter creates a table, to which fill adds sets and rules. It replaces a table that a
// previous agent left behind.
func openFilter(name string, fill func(*filter)) (*filter, error) {
	conn, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return nil, wire.Errorf(wire.Unable, "open nftables: %v", err)
	}
	f := &filter{Conn: conn, table: &nftables.Table{Family: nftables.TableFamilyIPv4, Name: name}}
	conn.AddTable(f.table) // so that the delete succeeds
	conn.DelTable(f.table)
	conn.AddTable(f.table)
	fill(f)
	if err := conn.Flush(); err != nil {
		_ = conn.CloseLasting()
		return nil, wire.Errorf(wire.Unable, "create nftables table %s: %v", name, err)
	}
	return f, nil
}

// addSet adds an empty set of addresses, with a counter for each address if counter is set.
func (f *filter) addSet(name string, counter bool) *nftables.Set {
	s := &nftables.Set{Table: f.table, Name: name, KeyType: nftables.TypeIPAddr,
		KeyByteOrder: binaryutil.BigEndian, Counter: counter}
	_ = f.AddSet(s, nil) // it fails only for anonymous sets
	return s
}

// addTo adds addresses to a set with the next Flush.
func (f *filter) addTo(set *nftables.Set, addrs []netip.Addr) error {
	if len(addrs) == 0 {
		return nil
	}
	var elems []nftables.SetElement
	for _, a := range distinct(addrs) {
		elems = append(elems, nftables.SetElement{Key: a.AsSlice()})
	}
	return f.SetAddElements(set, elems)
}

// readSet reads a set from the kernel, and returns an error if it differs from want.
func (f *filter) readSet(set *nftables.Set, want []netip.Addr) ([]netip.Addr, error) {
	elems, err := f.GetSetElements(set)
	if err != nil {
		return nil, fmt.Errorf("read set %s: %w", set.Name, err)
	}
	got := []netip.Addr{}
	for _, e := range elems {
		if a, ok := netip.AddrFromSlice(e.Key); ok {
			got = append(got, a)
		}
	}
	got = distinct(got)
	want = distinct(want)
	if !slices.Equal(got, want) {
		return got, wire.Errorf(wire.Unverified, "wrote %v to the nftables set %s, but the set "+
			"contains %v", want, set.Name, got)
	}
	return got, nil
}

// distinct returns the addresses in order and without duplicates.
func distinct(addrs []netip.Addr) []netip.Addr {
	addrs = slices.Clone(addrs)
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs)
}

// remove removes the table, and with it the effect of all its rules.
func (f *filter) remove() error {
	f.DelTable(f.table)
	err := f.Flush()
	_ = f.CloseLasting()
	if err != nil {
		return fmt.Errorf("remove nftables table %s: %w", f.table.Name, err)
	}
	return nil
}

// lookup returns an expression that matches if register 1 is in the set.
func lookup(s *nftables.Set) expr.Any {
	return &expr.Lookup{SourceRegister: 1, SetName: s.Name, SetID: s.ID}
}
