// The program dragonboat is a small store on the library lni/dragonboat, to be put to the test by
// raftcheck. Every node answers whatever it is asked: reads by ReadIndex, with ?read=index, or by
// what it has, with ?read=local. With several shards, each path begins with the number of a shard,
// as in /1/status.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/statemachine"

	"examples/kv"
)

const (
	peerPort   = "7101"
	clientPort = "7100"
	tick       = 10 * time.Millisecond
	patience   = time.Second
)

func main() {
	id := flag.String("id", "", "name of this node")
	cluster := flag.String("cluster", "", "all nodes: n1=10.0.0.1,n2=10.0.0.2")
	data := flag.String("data", "", "directory")
	election := flag.Duration("election-timeout", 300*time.Millisecond, "the shortest")
	snapshots := flag.Uint64("snapshot-entries", 1000, "entries from one snapshot to the next")
	shards := flag.Uint64("shards", 1, "number of Raft groups")
	flag.Parse()
	if *shards == 0 {
		log.Fatal("-shards must be at least 1")
	}
	s := node{names: map[uint64]string{}}
	members := map[uint64]dragonboat.Target{}
	var host string
	for i, field := range strings.Split(*cluster, ",") {
		name, at, _ := strings.Cut(field, "=")
		number := uint64(i + 1)
		s.names[number], members[number] = name, net.JoinHostPort(at, peerPort)
		if name == *id {
			s.self, host = number, at
		}
	}
	if s.self == 0 {
		log.Fatalf("-id %q is not in -cluster %q", *id, *cluster)
	}
	var err error
	s.host, err = dragonboat.NewNodeHost(config.NodeHostConfig{
		NodeHostDir: *data, RaftAddress: members[s.self], RTTMillisecond: uint64(tick.Milliseconds()),
		Expert: config.ExpertConfig{LogDB: config.GetTinyMemLogDBConfig()},
	})
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()
	for i := range *shards {
		r := &server{node: s, shard: i + 1}
		create := func(_, _ uint64) statemachine.IStateMachine { return &r.machine }
		if err := s.host.StartReplica(members, false, create, config.Config{
			ReplicaID: s.self, ShardID: r.shard, CheckQuorum: true, PreVote: true,
			ElectionRTT: uint64(*election / tick), HeartbeatRTT: max(1, uint64(*election/tick/10)),
			SnapshotEntries: *snapshots, CompactionOverhead: *snapshots / 4,
		}); err != nil {
			log.Fatal(err)
		}
		prefix := ""
		if *shards > 1 {
			prefix = fmt.Sprint("/", r.shard)
		}
		mux.Handle(prefix+"/", http.StripPrefix(prefix, kv.Handler(r)))
	}
	log.Fatal(http.ListenAndServe(net.JoinHostPort(host, clientPort), mux))
}

// node is what the shards of a process share. Every node is a member of every shard.
type node struct {
	self  uint64
	names map[uint64]string // by replica
	host  *dragonboat.NodeHost
}

// server is a node's replica of one shard.
type server struct {
	node
	shard   uint64
	machine machine
}

// Get implements kv.Store.
func (s *server) Get(key, mode string) (kv.Result, error) {
	switch mode {
	case "local":
		return s.machine.Get(key), nil
	case "index":
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		found, err := s.host.SyncRead(ctx, s.shard, key)
		if err != nil {
			return kv.Result{}, err
		}
		return found.(kv.Result), nil
	default:
		return kv.Result{}, fmt.Errorf("no such read: %q", mode)
	}
}

// Apply implements kv.Store.
func (s *server) Apply(c kv.Command) (kv.Result, error) {
	raw, err := json.Marshal(c)
	if err != nil {
		return kv.Result{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	answer, err := s.host.SyncPropose(ctx, s.host.GetNoOPSession(s.shard), raw)
	if errors.Is(err, dragonboat.ErrSystemBusy) {
		err = fmt.Errorf("%w: %w", kv.ErrNotProposed, err)
	}
	if err != nil {
		return kv.Result{}, err
	}
	var res kv.Result
	return res, json.Unmarshal(answer.Data, &res)
}

// Transfer implements kv.Store. It returns before the new leader is elected.
func (s *server) Transfer(to string) error {
	for replica, name := range s.names {
		if name == to {
			return s.host.RequestLeaderTransfer(s.shard, replica)
		}
	}
	return fmt.Errorf("%s is not a member", to)
}

// Status implements kv.Store.
func (s *server) Status() map[string]any {
	leader, term, known, err := s.host.GetLeaderID(s.shard)
	status := map[string]any{
		"id": s.names[s.self], "term": term, "members": slices.Sorted(maps.Values(s.names)),
		"applied": s.machine.Applied(), "digest": s.machine.Digest(),
	}
	if err == nil && known {
		status["leader"] = s.names[leader]
	}
	return status
}

// machine is the state as the library wants it.
type machine struct{ kv.Machine }

// Update implements statemachine.IStateMachine.
func (m *machine) Update(e statemachine.Entry) (statemachine.Result, error) {
	raw, err := json.Marshal(m.Apply(e.Index, e.Cmd))
	return statemachine.Result{Data: raw}, err
}

// Lookup implements statemachine.IStateMachine.
func (m *machine) Lookup(key any) (any, error) { return m.Get(key.(string)), nil }

// SaveSnapshot implements statemachine.IStateMachine.
func (m *machine) SaveSnapshot(
	w io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{},
) error {
	raw, err := m.Snapshot()
	if err != nil {
		return err
	}
	_, err = w.Write(raw)
	return err
}

// RecoverFromSnapshot implements statemachine.IStateMachine.
func (m *machine) RecoverFromSnapshot(
	r io.Reader, _ []statemachine.SnapshotFile, _ <-chan struct{},
) error {
	return m.Restore(r)
}

// Close implements statemachine.IStateMachine.
func (m *machine) Close() error { return nil }
