// Package nemesis injects faults into clusters: a [Fault] is what breaks, a [Target] is where, and
// a [Schedule] is when. The [Nemesis] runs a schedule on a running cluster.
//
// This package is for users who add a fault of their own. They need [Fault], [Env], [Step],
// [Effect], [Target] and [Skip]; the example of [NewCatalog] shows a whole fault. The other
// exported names serve raftcheck itself.
//
// Every fault is planned from the seed of the run, injected, verified, healed, and verified again.
// While a fault is injected it has an entry in a ledger, which holds its impact on each node. The
// ledger adds up faults that overlap, and one function, Env.impose, applies the sum to the nodes.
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
	Majority Target = "majority" // one more than that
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

// isAnyRole reports whether t is a role, or is aimed at a kind of node.
func (t Target) isAnyRole() bool {
	return slices.Contains(roles(), t) || t == Primary || t.kindName() != ""
}

// exists reports whether t names only roles and nodes from n1 to n<nodes>. A role
// that lists its nodes, "leader=n3", was resolved in an earlier run and is not checked here.
func (t Target) exists(nodes int) bool {
	if strings.Contains(string(t), "=") {
		return true
	}
	for name := range strings.SplitSeq(string(t), "+") {
		n := numberOf(name)
		if (n <= 0 || n > nodes) && Target(name) != Struck && !Target(name).isAnyRole() {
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
// that declares what the fault may do to the nodes in [Effect.Nodes]. Checkers excuse nothing else,
// and the fault must leave other nodes alone. It finds its nodes with [Env.Resolve], and acts on
// them through the hosts of [Env.Cluster] or in any other way. It takes its random numbers from
// [Step.Seed]. It may have three more methods:
//
//	MinNodes() int   // the smallest cluster in which it works
//	Needs() []string // the capabilities that the machine must have, see [Needs]
//	Solitary() bool  // true if it must not overlap other faults, although it harms nothing
//
// The nemesis does the rest. It handles the parameters target, for and when, and records the target
// as Effect.Nodes if that is empty. After Undo it starts or continues the processes that the
// declared harms may have stopped. It calls Undo again only after an error.
//
// Since the nemesis cannot combine a custom fault with other faults on the same node, no other
// fault is in effect at the same time, unless the fault declares [history.HarmsNothing] or has the
// parameter when=throughout. A custom fault cannot change the members.
type Fault interface {
	// Name is the name for --faults, Family the group of the fault, Doc a one-line description.
	Name() string
	Family() string
	Doc() string
	// Targets lists the possible targets in a plan. A target that is listed twice is chosen twice as
	// often.
	Targets() []Target
	// Inject injects the fault and returns when it is seen to be in effect. An error of [Skip] means
	// that nothing was done; after any other error it is unknown whether the fault is in effect. The
	// Effect is valid in every case, and its Undo must be called.
	Inject(ctx context.Context, env *Env, step Step) (Effect, error)
}

// injector injects a fault like [Fault.Inject]. Combined faults call the injectors of other faults,
// each with a part of the step.
type injector func(ctx context.Context, env *Env, step Step) (Effect, error)

// fault is a [Fault]. Everything that differs between faults is data, so that no code depends on
// names.
type fault struct {
	name, family, doc string
	// harms is what the fault may do to its nodes. Checkers excuse nothing else.
	harms history.Harms
	// targets is the result of Targets; min is the smallest size of the cluster, 0 for one node.
	targets []Target
	min     int
	// requires is what the nodes of the target must have, see [fault.requirement].
	requires trait
	// prefersVoters: random plans do not aim the fault at kinds of node.
	prefersVoters bool
	// needs lists the capabilities that the machine must have, by their names in package wire.
	needs []string
	// commands is what the fault needs on a cluster that is already running.
	commands commandUse
	// lacks returns a feature that the fault needs and the system does not have, or "". nil means that
	// the fault works with every system.
	lacks func(sut.System) string
	// tentative reports whether only a run can show if the fault works with a system. nil means no.
	tentative func(sut.System) bool

	// standard faults form the group "standard"; the standard and the usual faults form the group
	// "usual".
	// An optional fault is in no group, because it needs another option, or a promise that not every
	// store makes.
	standard, usual, optional bool
	// The group "default" has the essential faults, and the faults of the group "usual" that are not
	// lengthy. A lengthy fault starts a new node or several in turn, which takes seconds on Docker.
	essential, lengthy bool
	// deposes: if the fault affects the leader for long enough, another leader must be elected.
	deposes bool
	// majority says whether the fault can leave a majority of the members working.
	majority majorityRule
	// available: Raft guarantees that the cluster serves clients during the fault and its healing.
	available bool
	// solitary: no other fault is in effect at the same time.
	solitary bool
	// phased: a plan has two fixed times for the fault, see [UpgradeFault].
	phased bool
	// changesMembers: the fault changes the members or the leader. It is healed after all other
	// faults, since members can change only when the cluster works.
	changesMembers bool
	// reacts: the fault provokes a situation such as an election, and then affects the nodes that have
	// a certain role in that situation.
	reacts bool
	// spares returns how many spare nodes a cluster of n needs as future members; nil means none.
	spares func(n int) int
	// loses: each injection loses a node permanently.
	loses bool

	// configure returns the injector for the parameters in s. It reads all parameters that the fault
	// has, whether they are set or not.
	configure func(s *settings) injector

	// custom is the fault of another module that this value adapts; nil for a built-in fault.
	custom Fault

	// The fields below are set by [Configure].
	params        Params
	chosenTargets []Target      // replaces targets unless nil
	duration      time.Duration // 0 for the duration in the plan
	when          string        // the parameter "when"; empty for a fault that comes in rounds
}

// The values of the parameter "when". A random plan has such a fault only once.
const (
	throughout = "throughout" // beside all others
	last       = "last"       // after all others
	inTurn     = "in-turn"    // after the earlier steps with this value
)

// majorityRule says when a fault leaves a majority of the members working.
type majorityRule int

const (
	byTarget majorityRule = iota // depends on the target
	always                       // it affects one node at a time
	never
)

func (f fault) Name() string   { return f.name }
func (f fault) Family() string { return f.family }
func (f fault) Doc() string    { return f.doc }

func (f fault) Targets() []Target {
	if f.chosenTargets != nil {
		return f.chosenTargets
	}
	return f.targets
}

// Harms returns what the fault may do to the nodes that it affects.
func (f fault) Harms() history.Harms { return f.harms }

// MinNodes returns how many nodes the cluster must have.
func (f fault) MinNodes() int { return f.min }

func (f fault) Inject(ctx context.Context, env *Env, step Step) (Effect, error) {
	inject, err := f.injector(env.System)
	if err != nil {
		return Effect{}, err
	}
	return inject(ctx, env, step)
}

// injector returns the function that injects the fault with its parameters. The error is one of
// [Skip] if the system does not support the fault.
func (f fault) injector(s sut.System) (injector, error) {
	if err := Suits(f, s); err != nil {
		return nil, Skip("%v", err)
	}
	return f.configure(&settings{fault: f.name, given: f.params}), nil
}

// fixed returns a configure function for faults without parameters of their own.
func fixed(inject injector) func(*settings) injector {
	return func(*settings) injector { return inject }
}

// dataOf returns the data of f, or the zero value if f is nil.
func dataOf(f Fault) fault {
	if own, ok := f.(fault); ok || f == nil {
		return own
	}
	return adapt(f)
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

// skip is the error of a fault that was not injected at all.
type skip struct {
	reason    string
	permanent bool // another attempt would be skipped, too
}

func (s skip) Error() string { return s.reason }

// Skip returns an error for a fault that was not injected, with the reason. Findings quote the
// reason, and known issues may match its text.
func Skip(format string, args ...any) error { return skip{reason: fmt.Sprintf(format, args...)} }

// Skipped reports whether err is an error of [Skip].
func Skipped(err error) bool {
	_, ok := errors.AsType[skip](err)
	return ok
}

// asSkip converts a [cluster.Unable] error to one of [Skip].
func asSkip(err error) error {
	if u, ok := errors.AsType[cluster.Unable](err); ok {
		return skip{reason: err.Error(), permanent: !u.Later}
	}
	return err
}
