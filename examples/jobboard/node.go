package main

import (
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// node is one member of the cluster.
type node struct {
	id      raft.ServerID
	raft    *raft.Raft
	logs    raft.LogStore
	machine *machine
	notes   notes
}

// openNode starts Raft on a data directory, and bootstraps the cluster if the directory is new.
func openNode(id, addr, cluster, data string) (*node, error) {
	if err := os.MkdirAll(data, 0o750); err != nil {
		return nil, err
	}
	store, err := openLog(data)
	if err != nil {
		return nil, fmt.Errorf("open log: %w", err)
	}
	snapshots, err := raft.NewFileSnapshotStore(data, 2, os.Stderr)
	if err != nil {
		return nil, fmt.Errorf("open snapshots: %w", err)
	}
	self := net.JoinHostPort(addr, peerPort)
	transport, err := raft.NewTCPTransport(self, nil, 3, 2*time.Second, os.Stderr)
	if err != nil {
		return nil, fmt.Errorf("listen for peers: %w", err)
	}
	n := &node{id: raft.ServerID(id), logs: store, machine: newMachine()}
	n.raft, err = raft.NewRaft(raftConfig(n.id), n.machine, n.logs, store, snapshots, transport)
	if err != nil {
		return nil, fmt.Errorf("start Raft: %w", err)
	}
	var members raft.Configuration
	for member := range strings.SplitSeq(cluster, ",") {
		name, host, _ := strings.Cut(member, "=")
		members.Servers = append(members.Servers, raft.Server{
			ID: raft.ServerID(name), Address: raft.ServerAddress(net.JoinHostPort(host, peerPort)),
		})
	}
	err = n.raft.BootstrapCluster(members).Error()
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return nil, fmt.Errorf("bootstrap: %w", err)
	}
	return n, nil
}

// openLog opens the log in a data directory. A new log gets its name only when it is complete,
// since BoltDB cannot open a file whose first write was cut short by a power failure.
func openLog(data string) (*raftboltdb.BoltStore, error) {
	path := filepath.Join(data, "raft.db")
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		return raftboltdb.NewBoltStore(path)
	}
	draft := path + ".new"
	if err := os.RemoveAll(draft); err != nil {
		return nil, err
	}
	store, err := raftboltdb.NewBoltStore(draft)
	if err != nil {
		return nil, err
	}
	if err := os.Rename(draft, path); err != nil {
		return nil, err
	}
	dir, err := os.Open(data)
	if err != nil {
		return nil, err
	}
	return store, errors.Join(dir.Sync(), dir.Close())
}

func raftConfig(id raft.ServerID) *raft.Config {
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.LogLevel = id, "INFO"
	cfg.HeartbeatTimeout, cfg.ElectionTimeout = 300*time.Millisecond, 300*time.Millisecond
	cfg.LeaderLeaseTimeout, cfg.CommitTimeout = 250*time.Millisecond, 20*time.Millisecond
	cfg.SnapshotThreshold, cfg.SnapshotInterval = 20, 100*time.Millisecond
	cfg.TrailingLogs = 5
	return cfg
}

// watchLeadership builds the [plan] when the node becomes the leader, and drops it afterwards.
func (n *node) watchLeadership() {
	for leading := range n.raft.LeaderCh() {
		if bug("cold-start") && leading {
			n.loadWorkerNames() // before the barrier
		}
		if !leading {
			n.machine.dropPlan()
		} else if _, err := n.takeOver(); err != nil {
			log.Printf("take over: %v", err) // the next read of the plan tries again
		} else if bug("clean-slate") {
			n.seedSettings()
		}
	}
}

// takeOver builds the plan unless it exists for the current term, and returns that term.
func (n *node) takeOver() (uint64, error) {
	term := n.raft.CurrentTerm()
	if n.machine.hasPlan(term) {
		return term, nil
	}
	// The barrier waits until everything that earlier leaders acknowledged is applied here.
	if err := n.raft.Barrier(time.Second).Error(); err != nil {
		return 0, err
	}
	if n.raft.CurrentTerm() != term {
		return 0, raft.ErrLeadershipLost
	}
	n.machine.buildPlan(term)
	return term, nil
}

// status serves GET /status.
func (n *node) status(*http.Request) response {
	stats := n.raft.Stats()
	// Raft's applied index runs ahead of the state machine, and the state machine's index counts only
	// commands. So start at the latter, and advance over the entries that are not commands.
	snapshot, _ := strconv.ParseUint(stats["last_snapshot_index"], 10, 64)
	applied := max(n.machine.index(), snapshot)
	for last := n.raft.AppliedIndex(); applied < last; applied++ {
		var entry raft.Log
		if n.logs.GetLog(applied+1, &entry) != nil || entry.Type == raft.LogCommand {
			break
		}
	}
	_, leader := n.raft.LeaderWithID()
	return ok(object{
		"id": n.id, "term": stats["term"], "role": strings.ToLower(stats["state"]),
		"leader": leader, "commit": max(n.raft.CommitIndex(), applied), "applied": applied,
	})
}

// transfer serves POST /transfer on the leader.
func (n *node) transfer(r *http.Request) response {
	to := raft.ServerID(r.URL.Query().Get("to"))
	for _, m := range n.raft.GetConfiguration().Configuration().Servers {
		if m.ID != to {
			continue
		}
		if to != n.id {
			if err := n.raft.LeadershipTransferToServer(m.ID, m.Address).Error(); err != nil {
				return unavailable(err)
			}
		}
		return ok(object{"leader": to})
	}
	return invalid("%q is not a member", to)
}
