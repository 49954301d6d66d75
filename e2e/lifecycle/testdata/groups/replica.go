package main

import (
	"encoding/json"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/node/peer"
	"github.com/raftcheck/raftcheck/node/raft"
	"github.com/raftcheck/raftcheck/node/wal"
)

const tick, electionTimeout = 10 * time.Millisecond, 150 * time.Millisecond

type config struct {
	group, bug string
	id         raft.ID
	isFirst    bool               // this node is the first member of the group
	peers      map[raft.ID]string // the addresses of all members
}

// replica is this node's member of one group. It takes no snapshots.
type replica struct {
	config
	started   time.Time
	recovered raft.Index // the last index of the log at the start

	mu          sync.Mutex // guards the fields below
	node        *raft.Node
	log         *wal.Log
	transport   *peer.Transport
	values      map[string]string
	appliedTerm raft.Term
	waiting     map[raft.Index]chan<- response // the proposals of the current leadership
}

type command struct{ Method, Key, Value string }

type response struct {
	status int
	body   string
}

// start recovers a replica, which then runs until the process exits.
func start(cfg config) *replica {
	dir := "/data/" + cfg.group
	must(os.MkdirAll(dir, 0o755))
	must(wal.OSDir("/data").SyncDir())
	log, found, err := wal.Open(wal.OSDir(dir), wal.Options{Owner: wal.Owner{ID: cfg.id}})
	must(err)
	node, err := raft.New(0, raft.Options{
		ID: cfg.id, Rand: rand.New(rand.NewPCG(rand.Uint64(), 0)),
		ElectionTimeout: raft.Time(electionTimeout), NoCheckQuorum: cfg.bug == staleLeader,
	}, raft.Restored{
		HardState: found.HardState, Entries: found.Entries,
		Snapshot: raft.SnapshotMeta{Config: raft.Config{Voters: slices.Sorted(maps.Keys(cfg.peers))}},
	})
	must(err)
	listener, err := net.Listen("tcp", cfg.peers[cfg.id])
	must(err)
	r := &replica{config: cfg, started: time.Now(), recovered: raft.Index(len(found.Entries)),
		node: node, log: log, values: map[string]string{}, waiting: map[raft.Index]chan<- response{}}
	others := maps.Clone(cfg.peers)
	delete(others, cfg.id)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.transport = peer.Start(peer.Options{ID: cfg.id, Cluster: cfg.group, Addr: cfg.peers[cfg.id],
		Peers: others, Listener: listener, Receive: r.receive, Log: slog.With("group", cfg.group)})
	go func() {
		for range time.Tick(tick) {
			r.step(r.tick)
		}
	}()
	return r
}

func (r *replica) tick(now raft.Time) {
	if r.bug == noFailover && !r.isFirst && r.node.Role() != raft.Leader {
		return
	}
	r.node.Tick(now)
}

func (r *replica) receive(messages []peer.Envelope) {
	r.step(func(now raft.Time) {
		for _, m := range messages {
			if r.bug == noCatchUp && r.isFirst && r.recovered > 0 && m.Kind == raft.MsgAppend {
				continue
			}
			r.node.Step(now, m.Message)
		}
	})
}

// submit proposes a command, and returns the channel that gets its response.
func (r *replica) submit(c command) <-chan response {
	data, err := json.Marshal(c)
	must(err)
	done := make(chan response, 1)
	r.step(func(now raft.Time) {
		leads := r.node.Role() == raft.Leader && r.appliedTerm == r.node.Term()
		if r.bug == staleLeader && leads && c.Method == http.MethodGet {
			done <- r.execute(c)
		} else if index, _, err := r.node.Propose(now, [][]byte{data}); err != nil {
			done <- response{http.StatusMisdirectedRequest, err.Error()}
		} else {
			r.waiting[index] = done
		}
	})
	return done
}

// step gives the core an input, and carries out its effects.
func (r *replica) step(input func(now raft.Time)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	input(raft.Time(time.Since(r.started)))
	for out := new(raft.Output); r.node.Drain(out); {
		if out.Ticket != 0 {
			must(r.log.Save(wal.Batch{HardState: out.HardState, Truncate: out.Truncate, Append: out.Append}))
			r.node.Persisted(out.Ticket)
		}
		for _, m := range out.Send {
			r.transport.Send(peer.Envelope{Message: m.Message})
		}
		if out.LeaderChanged { // other entries may be applied in place of the proposals
			for index := range r.waiting {
				r.respond(index, response{http.StatusServiceUnavailable, "leadership was lost"})
			}
		}
		for _, e := range out.Apply {
			if e.Kind == raft.EntryCommand {
				var c command
				must(json.Unmarshal(e.Data, &c))
				if build == lostLikes && c.Method == http.MethodPost && e.Index <= r.recovered {
					c.Method, c.Value = http.MethodPut, r.id.String() // so that no two nodes agree
				}
				r.respond(e.Index, r.execute(c))
			}
			r.appliedTerm = e.Term
			r.node.Applied(e.Index)
		}
	}
}

func (r *replica) respond(index raft.Index, res response) {
	if done, ok := r.waiting[index]; ok {
		done <- res
		delete(r.waiting, index)
	}
}

func (r *replica) execute(c command) response {
	switch c.Method {
	case http.MethodPut:
		r.values[c.Key] = c.Value
	case http.MethodPost:
		if r.values[c.Key] += "+"; build == fewLikes && len(r.values[c.Key]) == 3 {
			r.values[c.Key] = ""
		}
	}
	if value, ok := r.values[c.Key]; ok {
		return response{http.StatusOK, value}
	}
	return response{status: http.StatusNotFound}
}
