package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// A cluster may have several kinds of node, such as storage nodes and gateways. These prefixes turn
// the name of a kind into a target, as in "one-gateway" and "all-gateway".
const (
	oneOfKind = "one-"
	allOfKind = "all-"
)

// kindName returns the kind of node that t targets, or "" if t is another target.
func (t Target) kindName() string {
	for _, prefix := range []string{oneOfKind, allOfKind} {
		if name, ok := strings.CutPrefix(string(t), prefix); ok {
			return name
		}
	}
	return ""
}

// nodeKind is a kind of node, with everything that decides which faults apply to it.
type nodeKind struct {
	topology.Kind[sut.NodeID]
	hasData    bool
	underTest  bool // the nodes run the build under test
	hasPrimary bool // one of the nodes may be the [Primary]
}

// nodeKindsOf returns the kinds of node of s. It returns nil if s is nil or has only one kind.
func nodeKindsOf(s sut.System) (all []nodeKind) {
	caps := capability.Of(s)
	numbered := kindsOf(s)
	var nodes []sut.Node // a plan is generated before the nodes have their addresses
	for _, k := range numbered {
		for _, id := range k.Nodes {
			nodes = append(nodes, sut.Node{ID: id, Addr: netip.IPv4Unspecified()})
		}
	}
	for i, k := range numbered {
		hasData := slices.ContainsFunc(nodes, func(n sut.Node) bool {
			return slices.Contains(k.Nodes, n.ID) && s.Command(n, nodes).DataDir != ""
		})
		source := capability.KindsOf(s)[i].Source
		all = append(all, nodeKind{k, hasData, i == 0 || source == sut.Source{},
			k.Serves && caps.HasPrimary()})
	}
	return all
}

func (k nodeKind) targetOne() Target { return Target(oneOfKind + k.Name) }
func (k nodeKind) targetAll() Target { return Target(allOfKind + k.Name) }

// trait is what a fault requires of a node. The zero value requires nothing.
type trait string

// The traits. Each completes the phrase "nodes that".
const (
	votes     trait = "vote"
	serves    trait = "serve clients"
	keepsData trait = "have a data directory"
	underTest trait = "run the build under test"
)

func (k nodeKind) has(t trait) bool {
	switch t {
	case votes:
		return k.Votes
	case serves:
		return k.Serves
	case keepsData:
		return k.hasData
	case underTest:
		return k.underTest
	}
	return true
}

// requiredTrait returns what f requires of the nodes of its target.
func (f fault) requiredTrait() trait {
	if f.changesMembersOrLeader || f.reactive {
		return votes
	}
	return f.nodeTrait
}

// filterByTrait returns the nodes of ids that have a trait, or a [Skip] error if none has it.
func (e *Env) filterByTrait(t trait, ids []sut.NodeID) ([]sut.NodeID, error) {
	eligible, top := slices.Clone(ids), e.topology()
	for _, k := range e.members().nodeKinds {
		eligible = slices.DeleteFunc(eligible, func(id sut.NodeID) bool {
			return !k.has(t) && top.Kinds.Of(id).Name == k.Name
		})
	}
	if len(eligible) == 0 && len(ids) > 0 {
		return nil, Skip("the fault hits only nodes that %s, which excludes %v", t, ids)
	}
	return eligible, nil
}

// targetedIf is like [targeted], but leaves out the nodes of the target that lack a trait.
func targetedIf(t trait, do targetedInjector) injector {
	return targeted(func(
		ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
	) (Effect, error) {
		nodes, err := env.filterByTrait(t, nodes)
		if err != nil {
			return Effect{}, err
		}
		return do(ctx, env, c, nodes)
	})
}

// nonVoters lists the nodes of the kinds that do not vote.
func (e *Env) nonVoters() []sut.NodeID { return e.topology().Kinds.NonVoters() }

// activeNodes lists the voting members and the nodes of the kinds that do not vote, in order.
func (e *Env) activeNodes() []sut.NodeID { return sorted(append(e.voters(), e.nonVoters()...)) }

// shouldRun reports whether a node should run: it is a member, or of a kind that does not vote.
func (e *Env) shouldRun(id sut.NodeID) bool {
	return e.topology().IsMember(id) || slices.Contains(e.nonVoters(), id)
}

// ofKind returns the [Env.activeNodes] of the named kind.
func (e *Env) ofKind(name string) []sut.NodeID {
	kinds := e.topology().Kinds
	return slices.DeleteFunc(e.activeNodes(),
		func(id sut.NodeID) bool { return kinds.Of(id).Name != name })
}

// resolveKind returns the nodes of a target such as "one-gateway" or "all-gateway".
func (e *Env) resolveKind(t Target, rng *rand.Rand) ([]sut.NodeID, error) {
	ids := e.ofKind(t.kindName())
	switch {
	case len(ids) == 0:
		return nil, Skip("there is no node of the kind %s", t.kindName())
	case strings.HasPrefix(string(t), allOfKind):
		return ids, nil
	}
	return e.pickOne(ids, rng, t)
}

// ErrWrongKind is wrapped by the error for a target whose kind of node the fault cannot hit.
var ErrWrongKind = errors.New("wrong kind of node")

// checkKinds returns an error if t names a kind of node that s does not have, or a kind or a node
// that f cannot hit. It accepts every target if s is nil.
func checkKinds(f Fault, t Target, s sut.System) error {
	if s == nil {
		return nil
	}
	all, need := nodeKindsOf(s), definitionOf(f).requiredTrait()
	for name := range strings.SplitSeq(strings.ReplaceAll(string(t), "=", "+"), "+") {
		named := Target(name).kindName()
		i := slices.IndexFunc(all, func(k nodeKind) bool {
			return k.Name == named || slices.Contains(k.Nodes, sut.NodeID(name)) ||
				k.hasPrimary && Target(name) == Primary
		})
		switch {
		case i >= 0 && !all[i].has(need):
			return fmt.Errorf("%w: %s hits only nodes that %s, and nodes of the kind %s do not",
				ErrWrongKind, f.Name(), need, all[i].Name)
		case i < 0 && Target(name) == Primary:
			return fmt.Errorf("%s has no primary among nodes that do not vote; use the target %s",
				s.Name(), Leader)
		case i < 0 && named != "":
			return fmt.Errorf("%s has no kind of node %q; the roles are %s", s.Name(), named,
				joinTargets(rolesOf(s)))
		}
	}
	return nil
}

// rolesOf returns the roles, followed by the targets for each kind of node of s.
func rolesOf(s sut.System) []Target {
	all := roles()
	if capability.Of(s).HasPrimary() {
		all = append(all, Primary)
	}
	for _, k := range nodeKindsOf(s) {
		all = append(all, k.targetOne(), k.targetAll())
	}
	return all
}
