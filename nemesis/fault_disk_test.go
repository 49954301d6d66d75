package nemesis

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// damageable is a cluster whose disks can be damaged, without any effect on its nodes.
type damageable struct{ cluster.Managed }

type damageableHost struct {
	pod
	id sut.NodeID
}

func (d damageable) Host(id sut.NodeID) cluster.Host {
	return damageableHost{pod: podOf(d.Managed.Host(id)), id: id}
}

func (damageableHost) DamageDisk(context.Context, string, uint64) (wire.DamageResult, error) {
	return wire.DamageResult{}, nil
}

func (damageableHost) DiskCounts(context.Context) (cluster.DiskCounts, error) {
	return cluster.DiskCounts{Writes: 1, Syncs: 1}, nil
}

func (damageableHost) RestoreDisk(context.Context) error { return nil }

func (h damageableHost) CopyDisk(ctx context.Context) (wire.DiskCopy, error) {
	st, err := h.State(ctx)
	if err == nil && st != cluster.Running {
		err = errors.New("it is stopped too early")
	}
	return wire.DiskCopy{Packed: []byte(h.id)}, err
}

func (damageableHost) ReplaceDisk(
	_ context.Context, files wire.DiskCopy,
) (wire.DamageResult, error) {
	return wire.DamageResult{File: string(files.Packed)}, nil
}

func TestNodeGetsStaleOrForeignFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for fault, own := range map[string]bool{"disk-old": true, "disk-foreign": false} {
			env := up(t, 3)
			env.Cluster = damageable{env.Cluster.(cluster.Managed)}
			f, err := Catalog{}.Configure(fault, nil)
			if err != nil {
				t.Fatal(err)
			}
			eff, err := f.Inject(t.Context(), env, Step{ID: 1, Fault: fault, Target: "follower=n2"})
			if err != nil {
				t.Fatalf("%s: %v", fault, err)
			}
			seen := eff.Evidence.(map[string]any)["damaged"].(map[sut.NodeID]any)["n2"].(map[string]any)
			if owner := seen["file"]; owner == "" || (owner == "n2") != own {
				t.Errorf("%s: n2 got the files of %v", fault, owner)
			}
			if _, err := eff.Undo(t.Context()); err != nil {
				t.Errorf("%s: %v", fault, err)
			}
		}
	})
}

// Nodes that are not members now count, too: they may become members, or may have been members and
// ask for votes.
func TestNodeWithDamagedDiskIsIsolated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, fault := range []string{"disk-truncate", "disk-old", "disk-foreign"} {
			env := up(t, 3)
			env.Cluster = damageable{env.Cluster.(cluster.Managed)}
			n := injectAll(t, env, Step{ID: 1, Fault: fault, Target: "n2", Params: map[string]Params{
				"disk-old": {"age": "1ms"}}[fault]})
			cut := cutNow(env)
			for _, id := range env.allIDs() {
				if id != "n2" && (!cut[link{id, "n2"}] || !cut[link{"n2", id}]) {
					t.Errorf("%s: %s and n2 can talk", fault, id)
				}
			}
			n.Heal(t.Context())
			if cut := cutNow(env); len(cut) > 0 {
				t.Errorf("%s: after the heal %v are cut", fault, cut)
			}
		}
	})
}

// noDiskFaults is a cluster that does not support disk faults, and reports that only when one is
// injected.
type noDiskFaults struct{ damageable }

type noDiskFaultsHost struct{ damageableHost }

func (w noDiskFaults) Host(id sut.NodeID) cluster.Host {
	return noDiskFaultsHost{w.damageable.Host(id).(damageableHost)}
}

func (noDiskFaultsHost) DiskCounts(context.Context) (c cluster.DiskCounts, err error) {
	return c, cluster.Unable{Err: errors.New("there is no /dev/fuse")}
}

// Healing a fault that was never injected would kill the node.
func TestUnsupportedDiskFaultIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := up(t, 3)
		env.Cluster = noDiskFaults{damageable{env.Cluster.(cluster.Managed)}}
		for _, f := range diskFaults() {
			eff, err := f.Inject(t.Context(), env, Step{ID: 1, Fault: f.Name(), Target: "n2"})
			if !Skipped(err) || eff.Undo != nil || len(heldNow(env)) > 0 {
				t.Errorf("%s: got %v, %v; held are %v", f.Name(), eff, err, heldNow(env))
			}
		}
	})
}

// counting is a cluster whose disks have the given counters, and accept every fault.
type counting struct {
	damageable
	counts func() cluster.DiskCounts
}

type countingHost struct {
	damageableHost
	counts func() cluster.DiskCounts
}

func (c counting) Host(id sut.NodeID) cluster.Host {
	return countingHost{c.damageable.Host(id).(damageableHost), c.counts}
}

func (h countingHost) DiskCounts(context.Context) (cluster.DiskCounts, error) {
	return h.counts(), nil
}

func (h countingHost) BreakDisk(context.Context, wire.DiskFaults) (cluster.DiskCounts, error) {
	return h.counts(), nil
}

func (h countingHost) FailPower(
	ctx context.Context, _ wire.CrashArgs,
) (wire.CrashResult, error) {
	return wire.CrashResult{}, h.Signal(ctx, cluster.Kill)
}

func TestNoFaultCountsOnAnUnusedDisk(t *testing.T) {
	for _, c := range []struct {
		name   string
		atBoot cluster.DiskCounts
		pause  time.Duration // between later writes
		unused bool
	}{
		{"nothing is written", cluster.DiskCounts{}, time.Hour, true},
		{"only a PID file is written", cluster.DiskCounts{Writes: 1}, time.Hour, true},
		{"an idle store has saved its term", cluster.DiskCounts{Writes: 1, Syncs: 1}, time.Hour, false},
		{"a slow store never syncs", cluster.DiskCounts{}, 2 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			for _, f := range diskFaults() {
				env, began := up(t, 3), time.Now()
				env.Cluster = counting{damageable{env.Cluster.(cluster.Managed)}, func() cluster.DiskCounts {
					n := c.atBoot
					n.Writes += uint64(time.Since(began) / c.pause)
					return n
				}}
				eff, err := f.Inject(t.Context(), env, Step{ID: 1, Fault: f.Name(), Target: "n2"})
				if errors.Is(err, errUnusedDisk) != c.unused || eff.Undo == nil {
					t.Errorf("%s, %s: got %v, %v", c.name, f.Name(), eff, err)
				}
			}
		})
	}
}
