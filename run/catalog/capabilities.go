package catalog

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Capability is an optional interface of package sut, which raftcheck finds by type assertion.
type Capability struct {
	// Interface is the name of the interface, and Purpose says what raftcheck does with it.
	Interface string `json:"interface"`
	Purpose   string `json:"purpose"`
	// Found says that the system implements the interface, and does not turn it off.
	Found bool `json:"found"`
}

// optionalInterface is an optional interface of systems.
type optionalInterface struct {
	iface   reflect.Type
	purpose string
	enabled bool // false if the system turns the interface off
}

func optionalOf[T any](purpose string, enabled bool) optionalInterface {
	return optionalInterface{reflect.TypeFor[T](), purpose, enabled}
}

// optionalInterfaces returns all optional interfaces, for a system with the capabilities c.
func optionalInterfaces(c capability.Set) []optionalInterface {
	p := c.Promises
	promisesLess := p.Reads.MayBeStale() || p.Consistency != "" || len(p.Waive) > 0 ||
		p.RestartAfterDiskError || p.NeedsStandby
	return []optionalInterface{
		optionalOf[sut.Able]("lists the abilities of the clients", true),
		optionalOf[sut.Acquainted]("clients need the addresses of all nodes", true),
		optionalOf[sut.Alarming]("defines which log lines report a bug", !c.Alarms.IsZero()),
		optionalOf[sut.AtomicRanger]("range reads are atomic", c.AtomicRanges),
		optionalOf[sut.Bounded]("limits the number of nodes", c.MaxNodes > 0),
		optionalOf[sut.Builder]("nodes are built from raftcheck's sources", true),
		optionalOf[sut.Conditional]("makes weaker promises under some faults", len(c.Without) > 0),
		optionalOf[sut.Described]("is defined by a system file", true),
		optionalOf[sut.Framed]("supports faults that hit individual messages",
			c.KeysFor(sut.FeatureFraming) == ""),
		optionalOf[sut.Grouped]("each Raft group is targeted and checked", len(c.Groups) > 0),
		optionalOf[sut.Heterogeneous]("has several kinds of node", len(c.Kinds) > 0),
		optionalOf[sut.Leaderless]("nodes do not report the leader", c.Leaderless),
		optionalOf[sut.Learning]("supports non-voting members", c.Learning != nil),
		optionalOf[sut.Limited]("may not support every operation of a workload", true),
		optionalOf[sut.Logging]("log lines can trigger faults", !c.LogEvents.IsZero()),
		optionalOf[sut.Maintained]("has maintenance tasks that can run as faults",
			len(c.Maintenance) > 0),
		optionalOf[sut.Membership]("membership faults", c.Membership != nil),
		optionalOf[sut.Networked]("nodes may reach other hosts", c.OpenNetwork),
		optionalOf[sut.Promising]("makes weaker promises than the default", promisesLess),
		optionalOf[sut.Quick]("has short timeouts for searches to use", len(c.QuickOptions) > 0),
		optionalOf[sut.Serving]("only the leader serves clients", c.OnlyLeader),
		optionalOf[sut.Sharded]("several Raft groups", c.Sharded),
		optionalOf[sut.Sized]("declares the maximum size of a value", c.MaxValueBytes > 0),
		optionalOf[sut.Sourced]("names the binary or image of its nodes", c.Source() != sut.Source{}),
		optionalOf[sut.Timing]("declares how long an election takes", true),
		optionalOf[sut.Traced]("nodes print a trace of Raft events", c.Traced),
		optionalOf[sut.Transferring]("leadership transfers", c.Transferring != nil),
		optionalOf[sut.Tunable]("lists option values for searches to try", len(c.OptionValues) > 0),
		optionalOf[sut.Varied]("lists alternative configurations for searches to try",
			len(c.Variants()) > 0),
	}
}

// Capabilities says which of the optional interfaces a system has.
func Capabilities(s sut.System) (all []Capability) {
	for _, o := range optionalInterfaces(capability.Of(s)) {
		found := o.enabled && reflect.TypeOf(s).Implements(o.iface)
		all = append(all, Capability{o.iface.String(), o.purpose, found})
	}
	return all
}

// AdapterWarnings lists the interfaces that a user's adapter almost implements, in a sentence each.
// It returns nothing for built-in systems and files.
//
// To see the type of a connection it calls Dial, with a node that has no address and a context that
// has ended. If that fails, only the methods of the system are examined.
func (c Catalog) AdapterWarnings(s sut.System) []string {
	if !slices.ContainsFunc(c.systems, func(own System) bool { return own.Name == s.Name() }) {
		return nil
	}
	interfaces := []reflect.Type{reflect.TypeFor[sut.System]()}
	for _, o := range optionalInterfaces(capability.Set{}) {
		interfaces = append(interfaces, o.iface)
	}
	all := nearMisses(reflect.TypeOf(s), interfaces)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	conn, err := s.Dial(ctx, sut.Node{})
	if err != nil || conn == nil {
		return all
	}
	defer func() { _ = conn.Close() }() // it has not connected
	all = append(all, nearMisses(reflect.TypeOf(conn),
		// No [sut.Ability] corresponds to these interfaces.
		[]reflect.Type{reflect.TypeFor[sut.Repeater](), reflect.TypeFor[sut.Selective]()})...)
	for _, a := range sut.Abilities(s) {
		_, isDoer := conn.(sut.Doer)
		needsDoer := strings.HasPrefix(string(a), string(sut.AbleAll("")))
		lacksInterface := sut.Can(allClientInterfaces{}, a) && !sut.Can(conn, a)
		if lacksInterface || needsDoer && !isDoer {
			all = append(all, fmt.Sprintf("the system has the ability %q, but the type %T lacks the "+
				"methods for that ability", a,
				conn))
		}
	}
	return all
}

// allClientInterfaces implements the interface of every client capability ([sut.Ability]) that
// package sut defines. Passing it to [sut.Can] distinguishes those capabilities from custom ones.
// Its methods are never called.
type allClientInterfaces struct {
	sut.KV
	sut.Deleter
	sut.Appender
	sut.Incrementer
	sut.Ranger
	sut.Pager
	sut.Transactor
	sut.Guarder
	sut.Retrier
	sut.StaleReader
	sut.VersionedWriter
	sut.VersionedDeleter
	sut.OldReader
	sut.Watcher
	sut.Leaser
}

// nearMisses returns a warning for each interface that t seems meant to implement, but does not.
// The sign is a stray method: it serves no interface that t implements, and its name equals or
// resembles the name of a method in the missing interface.
func nearMisses(t reflect.Type, interfaces []reflect.Type) (warnings []string) {
	usedMethods := map[string]bool{}
	for _, iface := range interfaces {
		for m := range iface.Methods() {
			usedMethods[m.Name] = usedMethods[m.Name] || t.Implements(iface)
		}
	}
	pointerType := t
	if t.Kind() != reflect.Pointer {
		pointerType = reflect.PointerTo(t) // with the methods that a value of t lacks
	}
	for _, iface := range interfaces {
		if t.Implements(iface) {
			continue
		}
		for m := range pointerType.Methods() {
			if !usedMethods[m.Name] && resembles(m.Name, iface) {
				warnings = append(warnings, fmt.Sprintf("%v has a method %s, but does not implement %v: %s",
					t, m.Name, iface, whyNotImplemented(t, iface)))
				break
			}
		}
	}
	return warnings
}

// resembles reports whether a method of an interface has a name, or nearly that name.
func resembles(name string, iface reflect.Type) bool {
	for m := range iface.Methods() {
		if m.Name == name || strings.HasPrefix(phrase.Suggest(name, []string{m.Name}), ": did you mean") {
			return true
		}
	}
	return false
}

// whyNotImplemented names a method of an interface that t lacks.
func whyNotImplemented(t, iface reflect.Type) string {
	if t.Kind() != reflect.Pointer && reflect.PointerTo(t).Implements(iface) {
		return "only a pointer to the type implements the interface"
	}
	for want := range iface.Methods() {
		if _, has := t.MethodByName(want.Name); !has ||
			reflect.Zero(t).MethodByName(want.Name).Type() != want.Type {
			return "it lacks " + want.Name + strings.TrimPrefix(want.Type.String(), "func")
		}
	}
	return "its methods differ"
}
