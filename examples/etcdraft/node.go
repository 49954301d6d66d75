package main

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/trace/etcdtrace"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"examples/kv"
)

// snapshotEntries is the number of entries between snapshots. It is small, so that a node that
// falls behind needs a snapshot.
const snapshotEntries = 100

// server is a node.
type server struct {
	node           raft.Node
	tracer         *etcdtrace.Tracer
	disk           *disk
	members        *raftpb.ConfState
	outboxes       map[uint64]chan *raftpb.Message
	machine        kv.Machine
	waiting        sync.Map // from the ID of a proposal to a chan kv.Result
	sendBeforeSync bool
}

func open(self uint64, hosts map[uint64]string, dir string) (*server, error) {
	voters := slices.Sorted(maps.Keys(hosts))
	s := &server{members: &raftpb.ConfState{Voters: voters}}
	var err error
	if s.disk, err = openDisk(dir, s.members); err != nil {
		return nil, err
	}
	snapshot, err := s.disk.Snapshot()
	if err != nil {
		return nil, err
	}
	if err := s.machine.Restore(bytes.NewReader(snapshot.GetData())); err != nil {
		return nil, err
	}
	cfg := &raft.Config{
		ID: self, Storage: s.disk, ElectionTick: 10, HeartbeatTick: 1,
		MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 64, CheckQuorum: true, PreVote: true,
	}
	if s.tracer, err = etcdtrace.New(os.Stderr, cfg, etcdtrace.Options{Voters: voters}); err != nil {
		return nil, err
	}
	s.node = raft.RestartNode(cfg)
	s.connect(hosts)
	return s, nil
}

// run drives the library until the disk fails.
func (s *server) run() error {
	ticks := time.Tick(30 * time.Millisecond)
	for {
		select {
		case <-ticks:
			s.node.Tick()
		case rd := <-s.node.Ready():
			if err := s.handle(rd); err != nil {
				return err
			}
			s.node.Advance()
		}
	}
}

func (s *server) handle(rd raft.Ready) error {
	s.tracer.Ready(rd)
	if s.sendBeforeSync {
		s.send(rd)
	}
	if err := s.disk.save(rd); err != nil {
		return err
	}
	s.tracer.Saved(rd)
	if !s.sendBeforeSync {
		s.send(rd)
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		if err := s.machine.Restore(bytes.NewReader(rd.Snapshot.GetData())); err != nil {
			return err
		}
	}
	for _, e := range rd.CommittedEntries {
		if err := s.apply(e); err != nil {
			return err
		}
	}
	return nil
}

func (s *server) apply(e *raftpb.Entry) error {
	if len(e.GetData()) > 0 { // the first entry of a leader is empty
		var p proposal
		if err := json.Unmarshal(e.GetData(), &p); err != nil {
			return err
		}
		result := s.machine.Apply(e.GetIndex(), e.GetData())
		if waiter, ok := s.waiting.LoadAndDelete(p.ID); ok {
			waiter.(chan kv.Result) <- result
		}
	}
	s.tracer.Applied(e.GetIndex(), e.GetTerm(), s.machine.Digest())
	if e.GetIndex()%snapshotEntries != 0 {
		return nil
	}
	state, err := s.machine.Snapshot()
	if err != nil {
		return err
	}
	if _, err := s.disk.CreateSnapshot(e.GetIndex(), s.members, state); err != nil {
		return err
	}
	return s.disk.Compact(e.GetIndex())
}
