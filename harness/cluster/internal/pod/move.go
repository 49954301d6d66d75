package pod

import (
	"context"
	"errors"
	"maps"
	"math"
	"net/netip"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Move implements [cluster.ManagedHost].
func (p *Pod) Move(ctx context.Context, away bool) (newAddr netip.Addr, err error) {
	second, ok := secondAddress(p.Node.Addr)
	if !ok {
		return newAddr, cluster.Unable{Err: errors.New("the network has no free address for this node")}
	}
	args := wire.MoveArgs{From: second, To: p.Node.Addr}
	if away {
		args = wire.MoveArgs{From: p.Node.Addr, To: second}
	}
	return args.To, p.change("move", func() error {
		err := p.Agent.Move(ctx, args)
		if err == nil && p.command != nil {
			p.command = new(withAddress(*p.command, args.From, args.To))
		}
		return err
	})
}

// MoveBack gives the pod its original address again if [Pod.Move] has changed it. It does not
// update the address in the node's command, so call it only at the end of a run.
func (p *Pod) MoveBack(ctx context.Context) error {
	if second, ok := secondAddress(p.Node.Addr); ok {
		return p.Agent.Move(ctx, wire.MoveArgs{From: second, To: p.Node.Addr})
	}
	return nil
}

// secondAddress returns the address to which [Pod.Move] moves a node. These addresses come after
// the original addresses of all possible nodes. ok is false if the address does not fit into the
// subnet.
func secondAddress(first netip.Addr) (second netip.Addr, ok bool) {
	n := int(first.As4()[3]) + maxNodes
	return Address(netip.PrefixFrom(first, 24), n), n < math.MaxUint8
}

// withAddress returns cmd with the address to in place of from.
func withAddress(cmd sut.Command, from, to netip.Addr) sut.Command {
	replace := func(text string) string {
		return deploy.ReplaceAddrs(text, map[netip.Addr]netip.Addr{from: to})
	}
	cmd.Args, cmd.Entrypoint = slices.Clone(cmd.Args), slices.Clone(cmd.Entrypoint)
	for _, words := range [][]string{cmd.Args, cmd.Entrypoint} {
		for i, word := range words {
			words[i] = replace(word)
		}
	}
	cmd.Env, cmd.Files = maps.Clone(cmd.Env), maps.Clone(cmd.Files)
	for _, texts := range []map[string]string{cmd.Env, cmd.Files} {
		for name, value := range texts {
			texts[name] = replace(value)
		}
	}
	return cmd
}
