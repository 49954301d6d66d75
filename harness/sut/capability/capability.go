// Package capability resolves the optional interfaces of a [sut.System] into a struct, so that the
// rest of raftcheck needs no type assertions, and agrees on what a missing interface means.
package capability

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// Set holds the values that a system reports through the optional interfaces of package sut, which
// document the values. The zero Set is that of a system with none of these interfaces.
type Set struct {
	Described    bool // a file describes the system, so that advice may name its keys
	Traced       bool
	Leaderless   bool
	OnlyLeader   bool // only the leader serves clients
	AtomicRanges bool
	OpenNetwork  bool
	MaxNodes     int // 0 for no limit

	// FindsStandbys is set if OnlyLeader is not known until the cluster has booted and its read-only
	// standbys, if any, have been found; see [Set.AfterBoot]. RolesByAccess is set if a voter is
	// reported as the leader whenever it accepts writes.
	FindsStandbys, RolesByAccess bool
	// ReadsStandbys is set if the clients can read from a read-only standby.
	ReadsStandbys bool

	Kinds   topology.Kinds[sut.NodeID]
	Sharded bool // there are several Raft groups
	// Groups lists these groups if the system names them. Their members are known only after the boot.
	Groups topology.Groups[sut.NodeID]

	// Balancer is the load balancer of a running cluster, or "". hidden lists the nodes that can be
	// reached only through the load balancer.
	Balancer sut.NodeID
	hidden   []sut.NodeID

	// ClientsAreProcesses says that each client is a separate process.
	ClientsAreProcesses bool
	// Program is the image and the executable that the client driver needs for its clients. It is
	// empty if the clients send requests.
	Program sut.Source
	// API has the store's own requests. It is nil if there are none that a run may send.
	API *api.Description
	// MissingIndexes has "applied", "commit" or both, if no status in the system file has that key.
	MissingIndexes []string
	// ReadsAt returns the promise about reads if transactions have the given consistency. It may be
	// nil.
	ReadsAt func(consistency string) sut.Reads

	MaxValueBytes int                 // 0 if it is unknown
	OptionValues  map[string][]string // the values that a search chooses from, by option

	HasElectionTimeout bool // ElectionTimeout is known
	ElectionTimeout    time.Duration

	Promises     sut.Promises
	Without      []string          // the faults under which the system promises less
	QuickOptions map[string]string // the options for short runs
	Maintenance  []string          // the names of the work that Maintained starts
	Alarms       sut.Alarms
	LogEvents    sut.LogEvents
	Framing      sut.Framing

	// An interface is nil if the system does not implement it, or leaves its feature out.
	Builder      sut.Builder
	Acquainted   sut.Acquainted
	Membership   sut.Membership
	Learning     sut.Learning
	Transferring sut.Transferring
	// MemberList is for listing the members. It is set even if the system cannot change them.
	MemberList sut.Membership
	// JointChange means that Membership can change several members at once.
	JointChange bool
	// Maintained is set even if Maintenance is empty, since it also injects the custom faults of a
	// system file.
	Maintained sut.Maintained

	// The methods of these interfaces take arguments or may be slow, so they are called on demand.
	described sut.Described
	grouped   sut.Grouped
	limited   sut.Limited
	sourced   sut.Sourced
	varied    sut.Varied
}

// Filler is a system that sets the fields for which package sut has no interface. Only the systems
// that files describe have such capabilities.
type Filler interface{ Fill(c *Set) }

// Of returns the capabilities of s, which may be nil.
func Of(s sut.System) Set {
	c := Set{
		Traced:          valueOf(s, sut.Traced.Traced),
		Leaderless:      valueOf(s, sut.Leaderless.Leaderless),
		OnlyLeader:      valueOf(s, sut.Serving.Serves) == "leader",
		AtomicRanges:    valueOf(s, sut.AtomicRanger.AtomicRanges),
		OpenNetwork:     valueOf(s, sut.Networked.OpenNetwork),
		MaxNodes:        valueOf(s, sut.Bounded.MaxNodes),
		Kinds:           numberNodes(KindsOf(s)),
		Sharded:         valueOf(s, sut.Sharded.Sharded),
		MaxValueBytes:   valueOf(s, sut.Sized.MaxValueBytes),
		OptionValues:    valueOf(s, sut.Tunable.OptionValues),
		ElectionTimeout: valueOf(s, sut.Timing.ElectionTimeout),
		Promises:        valueOf(s, sut.Promising.Promises),
		Without:         valueOf(s, sut.Conditional.Without),
		QuickOptions:    valueOf(s, sut.Quick.Quick),
		Maintenance:     valueOf(s, sut.Maintained.Maintenance),
		Alarms:          valueOf(s, sut.Alarming.Alarms),
		LogEvents:       valueOf(s, sut.Logging.LogEvents),
		Framing:         valueOf(s, sut.Framed.Framing),
		Membership:      offered[sut.Membership](s, sut.FeatureMembership),
		Learning:        offered[sut.Learning](s, sut.FeatureLearners),
	}
	c.MemberList, _ = s.(sut.Membership)
	c.JointChange = c.Membership != nil && sut.Offers[sut.Membership](s, sut.FeatureJointChange)
	c.described, c.Described = s.(sut.Described)
	if filler, ok := s.(Filler); ok {
		filler.Fill(&c)
	}
	c.addGroups(s)
	c.addBalancer(attachspec.Of(s))
	_, c.HasElectionTimeout = s.(sut.Timing)
	c.Builder, _ = s.(sut.Builder)
	c.Acquainted, _ = s.(sut.Acquainted)
	c.Maintained, _ = s.(sut.Maintained)
	if sut.CanTransfer(s) {
		c.Transferring = s.(sut.Transferring)
	}
	c.limited, _ = s.(sut.Limited)
	c.sourced, _ = s.(sut.Sourced)
	c.varied, _ = s.(sut.Varied)
	return c
}

// Lacks reports whether the system does not support a function; see [sut.Limited].
func (c Set) Lacks(function string) bool { return c.limited != nil && c.limited.Lacks(function) }

// StandbyTime returns [topology.Standby.CatchUp] for the system. It is one election timeout, but
// even a store that elects quickly needs time to reconnect to a node and send it the log.
func (c Set) StandbyTime() time.Duration {
	if !c.Promises.NeedsStandby {
		return 0
	}
	return max(c.ElectionTimeout, 10*time.Second)
}

// Source returns what the nodes are built from by default; see [sut.Sourced].
func (c Set) Source() sut.Source { return valueOf(c.sourced, sut.Sourced.Source) }

// Variants returns the alternatives to the current options; see [sut.Varied].
func (c Set) Variants() []sut.Variant { return valueOf(c.varied, sut.Varied.Variants) }

// KeysFor returns the keys that add a feature to the file of the system, or "".
func (c Set) KeysFor(f sut.Feature) string {
	if c.described == nil {
		return ""
	}
	return c.described.KeysFor(f)
}

// KeysForWorkload returns the keys that add a workload to the file of the system, or "".
func (c Set) KeysForWorkload(name string, missing []sut.Ability) string {
	if c.described == nil {
		return ""
	}
	return c.described.KeysForWorkload(name, missing)
}

// valueOf calls a method of the interface I, or returns zero if system does not implement I.
func valueOf[I, V any](system any, method func(I) V) (zero V) {
	if i, ok := system.(I); ok {
		return method(i)
	}
	return zero
}

// offered returns s as I, the interface of a feature, or nil if s does not offer the feature.
func offered[I any](s sut.System, f sut.Feature) (none I) {
	if sut.Offers[I](s, f) {
		return s.(I)
	}
	return none
}
