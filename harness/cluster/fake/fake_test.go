package fake_test

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/clustertest"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// TestRuntime runs the part of the suite that needs no programs.
func TestRuntime(t *testing.T) {
	clustertest.Run(t, clustertest.Config{
		New:    func(*testing.T) cluster.Runtime { return fake.New(fake.Behaviour{}) },
		System: fake.New(fake.Behaviour{}),
	})
}

// TestLocalReadsAreLate checks that followers return the previous value of a key with LocalReads,
// and the current one otherwise.
func TestLocalReadsAreLate(t *testing.T) {
	for want, behaviour := range map[string]fake.Behaviour{"new": {}, "old": {LocalReads: true}} {
		store := fake.New(behaviour)
		up, err := store.Up(t.Context(), cluster.Spec{Nodes: 3})
		if err != nil {
			t.Fatal(err)
		}
		kv := make([]sut.KV, 0, 3)
		for _, n := range up.Nodes() {
			conn, err := store.Dial(t.Context(), n)
			if err != nil {
				t.Fatal(err)
			}
			kv = append(kv, conn.(sut.KV))
		}
		for _, value := range []string{"old", "new"} { // n1 leads at first
			if err := kv[0].Put(t.Context(), "k", value); err != nil {
				t.Fatal(err)
			}
		}
		for i, wanted := range []string{"new", want, want} {
			if v, err := kv[i].Get(t.Context(), "k"); err != nil || v.Data != wanted {
				t.Errorf("%+v: n%d reads %q, %v; want %q", behaviour, i+1, v.Data, err, wanted)
			}
		}
	}
}

// TestNodeWithOldDataDoesNotLead checks that a node without the latest writes is not elected, even
// if no other node can talk to a majority.
func TestNodeWithOldDataDoesNotLead(t *testing.T) {
	store := fake.New(fake.Behaviour{})
	up, err := store.Up(t.Context(), cluster.Spec{Nodes: 5})
	if err != nil {
		t.Fatal(err)
	}
	nodes := up.Nodes()
	cut := func(at int, from ...sut.NodeID) {
		if err := up.Host(nodes[at-1].ID).Cut(t.Context(), from); err != nil {
			t.Fatal(err)
		}
	}
	dial := func(at int) sut.KV {
		conn, err := store.Dial(t.Context(), nodes[at-1])
		if err != nil {
			t.Fatal(err)
		}
		return conn.(sut.KV)
	}
	cut(2, "n1", "n3", "n4", "n5")
	if err := dial(1).Put(t.Context(), "k", "new"); err != nil {
		t.Fatal(err)
	}
	cut(1, "n2", "n3", "n4", "n5")
	cut(4, "n1", "n2", "n3", "n5")
	cut(3, "n5")
	cut(2) // only n2 can talk to a majority: n3 and n5
	if v, err := dial(2).Get(t.Context(), "k"); err == nil {
		t.Errorf("n2 reads %+v without the latest write, want an error", v)
	}
}
