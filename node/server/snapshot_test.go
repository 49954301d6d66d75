package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/node/kv"
	"github.com/raftcheck/raftcheck/node/raft"
	"github.com/raftcheck/raftcheck/node/snapshot"
)

func snapshotCluster(t *testing.T) *cluster {
	return startCluster(t, 3, func(cfg *Config) { cfg.SnapshotEntries, cfg.KeepTail = 100, 20 })
}

// fill puts n values from several clients at once.
func (c *cluster) fill(n int) {
	c.t.Helper()
	var at atomic.Value // the node to ask
	at.Store(c.leader())
	var wg sync.WaitGroup
	for client := range 8 {
		wg.Go(func() {
			for i := range n / 8 {
				body := putBody(fmt.Sprintf("%d-%d", client, i%50), "x")
				// With real elections the leader may change. Repeating such a put is harmless.
				eventually(c.t, "put "+body, func() bool {
					r, err := c.call(at.Load().(raft.ID), "put", body)
					if err == nil && r.Status == 200 {
						return true
					}
					at.Store(at.Load().(raft.ID)%raft.ID(len(c.peers)) + 1)
					return false
				})
			}
		})
	}
	wg.Wait()
}

func TestASlowFollowerCatchesUpThroughASnapshot(t *testing.T) {
	t.Parallel()
	c := snapshotCluster(t)
	leader := c.leader()
	slow := leader%3 + 1
	c.kill(slow)
	c.fill(800)
	eventually(t, "a snapshot that the log in memory does not reach back behind", func() bool {
		c.fill(8) // only a new entry starts a snapshot
		st := c.status(leader)
		return st.Snapshot > 600 && st.First > 500
	})
	c.start(slow)
	c.passTimeout()
	c.fill(80) // the leader serves meanwhile
	c.converged()
	if st := c.status(slow); st.Snapshot < 600 {
		t.Errorf("the follower came up without a snapshot: %+v", st)
	}
	// It continues from the snapshot, also after a crash.
	c.kill(slow)
	c.start(slow)
	c.fill(16)
	c.converged()
}

func TestRestartFromSnapshots(t *testing.T) {
	t.Parallel()
	c := snapshotCluster(t)
	for range 3 {
		c.fill(400)
		c.converged()
		for id := range c.nodes {
			eventually(t, "a snapshot", func() bool { return c.status(id).Snapshot >= 100 })
		}
		c.fill(8) // its mark in the log is synced with these entries
		for id := range c.nodes {
			eventually(t, "a saved log", func() bool {
				return c.status(id).Durable == c.status(c.leader()).LastIndex
			})
		}
		for id := range raft.ID(3) {
			c.kill(id + 1)
		}
		for id := range raft.ID(3) {
			c.start(id + 1)
			if st := c.status(id + 1); st.Snapshot < 100 {
				t.Errorf("no snapshot: %+v", st)
			}
		}
	}
	c.converged()
}

func TestADamagedOrMissingSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	// Snapshots are taken on request: a file that the log does not name yet would not be missed.
	c := startCluster(t, 1)
	for range 2 {
		c.fill(80)
		c.converged()
		c.admin("snapshot", `{}`)
	}
	c.do("put", `{"key":"a","value":"1"}`) // syncs the mark of the snapshot
	c.kill(1)
	files, err := filepath.Glob(filepath.Join(c.dir, "n1", "snap-*"))
	if err != nil || len(files) == 0 {
		t.Fatal("no snapshot files", err)
	}
	newest := files[len(files)-1]
	data, err := os.ReadFile(newest)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/2] ^= 1
	if err := os.WriteFile(newest, data, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, what := range []string{"damaged", "missing"} {
		_, err := Start(c.config(1))
		if _, ok := errors.AsType[*snapshot.DamagedError](err); !ok {
			t.Errorf("%s: %v", what, err)
		}
		if err := os.Remove(newest); err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
	}
}

// TestMemoryStaysBoundedWithAFollowerDown writes many times more than may stay in memory. A
// follower that is down must not prevent compaction.
func TestMemoryStaysBoundedWithAFollowerDown(t *testing.T) {
	const every, tail, size = 1000, 500, 1000
	t.Parallel()
	c := startCluster(t, 3, func(cfg *Config) { cfg.SnapshotEntries, cfg.KeepTail = every, tail })
	leader := c.leader()
	c.kill(leader%3 + 1)
	conn := c.dial(leader)
	value := strings.Repeat("x", size)
	for range 20 {
		var wg sync.WaitGroup
		for client := range 50 {
			wg.Go(func() {
				for range every / 50 {
					put := &kv.Command{Op: kv.OpPut, Key: fmt.Sprint(client), Value: value}
					if _, err := conn.Do(t.Context(), put); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		// While a snapshot is written the log grows; twice the interval and the tail are plenty.
		if got, limit := c.status(leader).LogBytes, (3*every+tail)*(size+100); got > limit {
			t.Fatalf("the log takes %d bytes in memory, the limit is %d", got, limit)
		}
		// The test does not depend on how fast a snapshot is written.
		eventually(t, "a snapshot", func() bool {
			c.do("put", `{"key":"a","value":"1"}`) // only a new entry starts a snapshot
			st := c.status(leader)
			return st.LastIndex-st.Snapshot <= every
		})
	}
	eventually(t, "at most 8 segments of 1 MiB are on disk", func() bool {
		files, err := filepath.Glob(filepath.Join(c.dir, leader.String(), "wal-*.seg"))
		return err == nil && len(files) <= 8
	})
	c.start(leader%3 + 1)
	c.passTimeout()
	c.converged()
}
