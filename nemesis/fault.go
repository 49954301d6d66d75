// Package nemesis injects faults into clusters: a [Fault] is what breaks, a [Target] is where, and
// a [Schedule] is when. The [Nemesis] runs a schedule on a running cluster.
//
// This package is for users who add a fault of their own. They need [Fault], [Env], [Step],
// [Effect], [Target] and [Skip]; the example of [NewCatalog] shows a whole fault. The other
// exported names serve raftcheck itself.
//
// Every fault is planned from the seed of the run, injected, verified, healed, and verified again.
// The nemesis records each active fault with the state in which the fault puts its nodes. The
// states of overlapping faults are added up, and one function, Env.apply, applies the sum to the
// nodes.
package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Target is a role or the name of a node. It is resolved when the fault is injected.
type Target string

// The roles, of which only All includes nodes that do not vote. Any other Target is the name of a
// node, or stands for nodes of a [sut.Kind], as "one-gateway" and "all-gateway" do.
const (
	Leader   Target = "leader"
	Follower Target = "follower" // a node that is not the leader
	Minority Target = "minority" // as many nodes as the cluster can lose, chosen at random
	Majority Target = "majority" // one node more than Minority
	// LeaderMinority is the largest minority that includes the leader.
	LeaderMinority Target = "leader-minority"
	// FollowerMinority is a minority without the leader.
	FollowerMinority Target = "follower-minority"
	All              Target = "all"
)

// Primary is the node that accepts writes, in a cluster whose voters do not serve clients.
const Primary Target = "primary"

// roles lists the targets that are not names of nodes.
func roles() []Target {
	return []Target{Leader, Follower, Minority, Majority, LeaderMinority, FollowerMinority, All,
		subject, third, others}
}

// isAnyRole reports whether t is a role, or targets a kind of node.
func (t Target) isAnyRole() bool {
	return slices.Contains(roles(), t) || t == Primary || t.kindName() != ""
}

// exists reports whether each part of t, as in "leader+n2", is a role or a node from n1 to
// n<nodes>. A role that lists its nodes, "leader=n3", was resolved in an earlier run and is not
// checked here.
func (t Target) exists(nodes int) bool {
	if strings.Contains(string(t), "=") {
		return true
	}
	for name := range strings.SplitSeq(string(t), "+") {
		n := nodeNumber(name)
		inCluster := 1 <= n && n <= nodes
		if !inCluster && Target(name) != Struck && !Target(name).isAnyRole() {
			return false
		}
	}
	return true
}

// Fault is a way of breaking a cluster. It is immutable; [Effect] describes what it did.
//
// A custom fault, which another module passes to [NewCatalog], also has the method
//
//	Harms() history.Harms
//
// that declares what the fault may do to the nodes in [Effect.Nodes]. Checkers excuse only the
// failures that follow from these harms. The fault must leave other nodes alone. It finds its nodes
// with [Env.Resolve], and acts on them through the hosts of [Env.Cluster] or in any other way. It
// takes its random numbers from [Step.Seed]. It may have three more methods:
//
//	MinNodes() int   // the smallest cluster in which it works
//	Needs() []string // the capabilities that the machine must have, see [Needs]
//	Solitary() bool  // true if it must not overlap other faults, although it harms nothing
//
// The nemesis does the rest. It handles the parameters target, for and when, and records the target
// as Effect.Nodes if that is empty. After Undo it starts or continues the processes that the
// declared harms may have stopped. It calls Undo again only after an error.
//
// The nemesis cannot combine a custom fault with other faults on the same node. So a custom fault
// overlaps no other fault, unless it declares [history.HarmsNothing] or has the parameter
// when=throughout. A custom fault cannot change the members.
type Fault interface {
	// Name is the name for --faults, Family the group of the fault, Doc a one-line description.
	Name() string
	Family() string
	Doc() string
	// Targets lists the possible targets in a plan. A target that is listed twice is chosen twice as
	// often.
	Targets() []Target
	// Inject injects the fault and returns when it is seen to be in effect. A [Skip] error means
	// that nothing was done; after any other error it is unknown whether the fault is in effect. The
	// Effect is valid in every case, and its Undo must be called.
	Inject(ctx context.Context, env *Env, step Step) (Effect, error)
}

// injector injects a fault like [Fault.Inject]. Combined faults call the injectors of other faults,
// each with a part of the step.
type injector func(ctx context.Context, env *Env, step Step) (Effect, error)

// configureFunc reads the parameters of a fault, and returns an injector that uses them.
type configureFunc func(*paramReader) injector

// fault is the definition of a fault, and implements [Fault]. Everything that differs between
// faults is a field here, so that no code depends on the names of faults.
type fault struct {
	name, family, doc string
	// harms is what the fault may do to its nodes. Checkers excuse no other failure.
	harms history.Harms
	// targets lists the default targets, see [Fault.Targets].
	targets []Target
	// minNodes is the smallest cluster in which the fault works; 0 for any size.
	minNodes int
	// nodeTrait is the trait that a node needs for the fault to apply, see [fault.requiredTrait].
	nodeTrait trait
	// prefersVoters keeps random plans from giving the fault targets such as "one-gateway".
	prefersVoters bool
	// needs lists the capabilities that the machine must have, by their names in package wire.
	needs []string
	// commands is what the fault needs on a cluster that is already running.
	commands commandUse
	// missingFeature returns a feature that the fault needs and the system does not have, or "". nil
	// means that the fault works with every system.
	missingFeature func(sut.System) string
	// tentative reports whether only a run can show if the fault works with a system. nil means no.
	tentative func(sut.System) bool

	// groups lists the groups of --faults that select the fault, besides "all" and its family. Not
	// even those two select an optional fault, which needs another option, or a promise that not every
	// store makes. For essential, see [IsEssential].
	groups              []string
	optional, essential bool
	// deposesLeader is set if the fault forces an election when it affects the leader for long enough.
	deposesLeader bool
	// majority says whether the fault can leave a majority of the members working.
	majority majorityRule
	// staysAvailable is set if the cluster must serve clients even while the fault is being injected
	// or healed.
	staysAvailable bool
	// exclusive is set if no other fault may be in effect at the same time.
	exclusive bool
	// twoPhase is set if a plan injects the fault at two fixed times, see [UpgradeFault].
	twoPhase bool
	// changesMembersOrLeader is set if the fault changes the members or the leader. It is healed
	// after all other faults, since members can change only when the cluster works.
	changesMembersOrLeader bool
	// reactive is set if the fault provokes a situation such as an election, and then affects the
	// nodes that have a certain role in that situation.
	reactive bool
	// spares returns how many spare nodes a cluster of n needs as future members; nil means none.
	spares func(n int) int
	// losesNode is set if each injection destroys a node permanently.
	losesNode bool
	// stops is [history.Fault.Stops].
	stops bool

	// configure returns the injector for the user's parameters. It reads all parameters that the fault
	// has, whether they are set or not.
	configure configureFunc

	// custom is the fault of another module that this value adapts; nil for a built-in fault.
	custom Fault

	// The fields below are set by [Catalog.Configure].
	params      Params
	userTargets []Target      // replaces targets unless nil
	duration    time.Duration // 0 for the duration in the plan
	when        string        // the parameter "when"; empty for a fault in the rounds of [Plan]
}

// The values of the parameter "when". A random plan has such a fault only once.
const (
	whenThroughout = "throughout" // during all other faults
	whenLast       = "last"       // after all others
	whenInTurn     = "in-turn"    // after the earlier steps with this value
)

// majorityRule says when a fault leaves a majority of the members working.
type majorityRule int

const (
	keptByTarget majorityRule = iota // depends on the target
	alwaysKept                       // it affects one node at a time
	neverKept
)

func (f fault) Name() string   { return f.name }
func (f fault) Family() string { return f.family }
func (f fault) Doc() string    { return f.doc }

func (f fault) Targets() []Target {
	if f.userTargets != nil {
		return f.userTargets
	}
	return f.targets
}

// Harms returns what the fault may do to the nodes that it affects.
func (f fault) Harms() history.Harms { return f.harms }

// MinNodes returns how many nodes the cluster must have.
func (f fault) MinNodes() int { return f.minNodes }

func (f fault) Inject(ctx context.Context, env *Env, step Step) (Effect, error) {
	inject, err := f.injector(env.System)
	if err != nil {
		return Effect{}, err
	}
	return inject(ctx, env, step)
}

// injector returns the function that injects the fault with its parameters. It returns a [Skip]
// error if the system does not support the fault.
func (f fault) injector(s sut.System) (injector, error) {
	if err := Suits(f, s); err != nil {
		return nil, Skip("%v", err)
	}
	return f.configure(&paramReader{fault: f.name, given: f.params}), nil
}

// noParams returns a configure function for faults without parameters of their own.
func noParams(inject injector) configureFunc {
	return func(*paramReader) injector { return inject }
}

// definitionOf returns the definition of a built-in or custom fault, or the zero value if f is nil.
func definitionOf(f Fault) fault {
	if def, ok := f.(fault); ok || f == nil {
		return def
	}
	return adaptCustom(f)
}

// Effect describes what a fault did.
type Effect struct {
	// Nodes lists the nodes of the target.
	Nodes []sut.NodeID
	// InForce is when the whole fault was in effect according to the runtime. The evidence may come
	// later, when a node is affected. InForce is zero if the fault did not wait for evidence.
	InForce time.Time
	// Evidence shows, as JSON, that the fault was in effect; nil if that was not seen.
	Evidence any
	// Undo heals the fault and returns when that is verified. It is idempotent. nil if there is
	// nothing to heal.
	Undo func(ctx context.Context) (evidence any, err error)
}

// skipError is the error of a fault that was not injected at all.
type skipError struct {
	reason    string
	permanent bool // another attempt would be skipped, too
	lacksRole bool // no node was the leader or the primary
}

func (s skipError) Error() string { return s.reason }

// Skip returns an error for a fault that was not injected, with the reason. Findings quote the
// reason, and known issues may match its text.
func Skip(format string, args ...any) error {
	return skipError{reason: fmt.Sprintf(format, args...)}
}

// Skipped reports whether err is a [Skip] error.
func Skipped(err error) bool {
	_, ok := errors.AsType[skipError](err)
	return ok
}

// asSkip converts a [cluster.Unable] error to a [Skip] error.
func asSkip(err error) error {
	if u, ok := errors.AsType[cluster.Unable](err); ok {
		return skipError{reason: err.Error(), permanent: !u.Later}
	}
	return err
}
