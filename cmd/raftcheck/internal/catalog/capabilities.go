package catalog

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/suggest"
)

// Capability is an optional interface of package sut, which raftcheck finds by type assertion.
type Capability struct {
	// Interface is the name of the interface, and Purpose says what raftcheck does with it.
	Interface string `json:"interface"`
	Purpose   string `json:"purpose"`
	// Found says that the system implements the interface, and does not turn it off.
	Found bool `json:"found"`
}

// optional is an optional interface of systems.
type optional struct {
	iface   reflect.Type
	purpose string
	has     func(sut.System) bool
}

// optionalIf describes the interface T. on reports whether a system that implements T uses it; nil
// means that every such system does.
func optionalIf[T any](purpose string, on func(T) bool) optional {
	return optional{reflect.TypeFor[T](), purpose, func(s sut.System) bool {
		t, ok := s.(T)
		return ok && (on == nil || on(t))
	}}
}

// feature describes the interface T of a feature that the file of a system may leave out.
func feature[T any](purpose string, f sut.Feature) optional {
	return optional{reflect.TypeFor[T](), purpose, func(s sut.System) bool {
		return sut.Offers[T](s, f)
	}}
}

func optionals() []optional {
	return []optional{
		optionalIf[sut.Able]("lists what its clients can do", nil),
		optionalIf[sut.Acquainted]("its clients are told of all nodes", nil),
		optionalIf("its own patterns for bugs in logs",
			func(s sut.Alarming) bool { return !s.Alarms().IsZero() }),
		optionalIf("a range read sees one moment", sut.AtomicRanger.AtomicRanges),
		optionalIf("limits the number of nodes", func(s sut.Bounded) bool { return s.MaxNodes() > 0 }),
		optionalIf[sut.Builder]("its node is built from raftcheck's sources", nil),
		optionalIf("promises less under some faults",
			func(s sut.Conditional) bool { return len(s.Without()) > 0 }),
		optionalIf[sut.Described]("a file describes it", nil),
		feature[sut.Framed]("faults of single messages", sut.FeatureFraming),
		optionalIf("its nodes do not report the leader", sut.Leaderless.Leaderless),
		feature[sut.Learning]("members that do not vote", sut.FeatureLearners),
		optionalIf[sut.Limited]("may lack some functions of a workload", nil),
		optionalIf("faults wait for events in ordinary logs",
			func(s sut.Logging) bool { return !s.LogEvents().IsZero() }),
		optionalIf("maintenance as a fault",
			func(s sut.Maintained) bool { return len(s.Maintenance()) > 0 }),
		feature[sut.Membership]("faults that change the members", sut.FeatureMembership),
		optionalIf("promises less than the default", func(s sut.Promising) bool {
			p := s.Promises()
			return p.Reads.MayBeStale() || p.Consistency != "" || len(p.Waive) > 0
		}),
		optionalIf("short timeouts in searches", func(s sut.Quick) bool { return len(s.Quick()) > 0 }),
		optionalIf("only the leader serves clients",
			func(s sut.Serving) bool { return s.Serves() == "leader" }),
		optionalIf("names the binary or image of its nodes",
			func(s sut.Sourced) bool { return s.Source() != sut.Source{} }),
		optionalIf[sut.Timing]("faults last long enough for an election", nil),
		optionalIf("checks of Raft's rules in a trace", sut.Traced.Traced),
		{reflect.TypeFor[sut.Transferring](), "transfers of leadership", sut.CanTransfer},
		optionalIf("other settings in searches",
			func(s sut.Varied) bool { return len(s.Variants()) > 0 }),
	}
}

// Capabilities says which of the optional interfaces a system has.
func Capabilities(s sut.System) (all []Capability) {
	for _, o := range optionals() {
		all = append(all, Capability{o.iface.String(), o.purpose, o.has(s)})
	}
	return all
}

// Suspicions returns a sentence for each sign that the adapter of a system of the program was meant
// to implement an interface, but does not. It returns nothing for other systems.
//
// To see the type of a connection it calls Dial, with a node that has no address and a context that
// has ended. If that fails, only the methods of the system are examined.
func (c Catalog) Suspicions(s sut.System) []string {
	if !slices.ContainsFunc(c.systems, func(own System) bool { return own.Name == s.Name() }) {
		return nil
	}
	interfaces := []reflect.Type{reflect.TypeFor[sut.System]()}
	for _, o := range optionals() {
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
		// No ability stands for these interfaces.
		[]reflect.Type{reflect.TypeFor[sut.Repeater](), reflect.TypeFor[sut.Selective]()})...)
	for _, a := range sut.Abilities(s) {
		_, isDoer := conn.(sut.Doer)
		needsDoer := strings.HasPrefix(string(a), string(sut.AbleAll("")))
		if sut.Can(everyAbility{}, a) && !sut.Can(conn, a) || needsDoer && !isDoer {
			all = append(all, fmt.Sprintf("the system has the ability %q, but %T lacks its methods", a,
				conn))
		}
	}
	return all
}

// everyAbility implements the interfaces of all abilities that package sut defines, so [sut.Can]
// tells these from the abilities that a program defines. Its methods are never called.
type everyAbility struct {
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

// nearMisses describes the interfaces that t almost implements: t has a method that belongs to none
// of the interfaces that it does implement, and whose name is, or resembles, that of a method of
// the interface.
func nearMisses(t reflect.Type, interfaces []reflect.Type) (all []string) {
	used := map[string]bool{}
	for _, iface := range interfaces {
		for m := range iface.Methods() {
			used[m.Name] = used[m.Name] || t.Implements(iface)
		}
	}
	methods := t
	if t.Kind() != reflect.Pointer {
		methods = reflect.PointerTo(t) // with the methods that a value of t lacks
	}
	for _, iface := range interfaces {
		if t.Implements(iface) {
			continue
		}
		for m := range methods.Methods() {
			if !used[m.Name] && resembles(m.Name, iface) {
				all = append(all, fmt.Sprintf("%v has a method %s, but does not implement %v: %s", t, m.Name,
					iface, whyNot(t, iface)))
				break
			}
		}
	}
	return all
}

// resembles reports whether a method of an interface has a name, or nearly that name.
func resembles(name string, iface reflect.Type) bool {
	for m := range iface.Methods() {
		if m.Name == name || strings.HasPrefix(suggest.Name(name, []string{m.Name}), ": did you mean") {
			return true
		}
	}
	return false
}

// whyNot names a method of an interface that t lacks.
func whyNot(t, iface reflect.Type) string {
	if t.Kind() != reflect.Pointer && reflect.PointerTo(t).Implements(iface) {
		return "only a pointer to it does"
	}
	for want := range iface.Methods() {
		if _, has := t.MethodByName(want.Name); !has ||
			reflect.Zero(t).MethodByName(want.Name).Type() != want.Type {
			return "it lacks " + want.Name + strings.TrimPrefix(want.Type.String(), "func")
		}
	}
	return "its methods differ"
}
