package nemesis

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// monitored is a system and its cluster, with a service that is not a node.
type monitored struct {
	sut.System
	cluster.Cluster
	isCutOff sync.Map // from the service, by node
}

func (*monitored) Deployment() *deploy.Cluster {
	return &deploy.Cluster{Others: []deploy.Service{{Name: "monitor"}}}
}

func (m *monitored) Host(id sut.NodeID) cluster.Host {
	return monitoredHost{m.Cluster.Host(id), func(cut bool) { m.isCutOff.Store(id, cut) }}
}

type monitoredHost struct {
	cluster.Host
	setCut func(bool)
}

func (h monitoredHost) Cut(ctx context.Context, from []sut.NodeID) error {
	nodes := without(from, []sut.NodeID{"service monitor"})
	h.setCut(len(nodes) < len(from))
	return h.Host.Cut(ctx, nodes)
}

func TestServicesStayWithTheMajority(t *testing.T) {
	for target, want := range map[Target][]sut.NodeID{"n2": {"n2"}, "n1+n2": {"n3"}} {
		synctest.Test(t, func(t *testing.T) {
			env := up(t, 3)
			m := &monitored{System: env.System, Cluster: env.Cluster}
			env.System, env.Cluster = m, m
			cutOff := func() []sut.NodeID {
				return slices.DeleteFunc(env.allIDs(), func(id sut.NodeID) bool {
					cut, ok := m.isCutOff.Load(id)
					return !ok || !cut.(bool)
				})
			}
			eff, err := isolate(t.Context(), env, Step{Target: target})
			if err != nil || !slices.Equal(cutOff(), want) || !env.majorityWorks() {
				t.Fatalf("%s: got %v, %v; want %v cut off, and a working majority", target, cutOff(), err,
					want)
			}
			if _, err := eff.Undo(t.Context()); err != nil || len(cutOff()) > 0 {
				t.Errorf("%s: %v are still cut off after the heal: %v", target, cutOff(), err)
			}
		})
	}
}
