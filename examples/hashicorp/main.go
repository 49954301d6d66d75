// The program hashicorp is a small store on the library hashicorp/raft, to be put to the test by
// raftcheck. It is ours; what it does wrong on demand, with ?read=, is what users of the library
// can do wrong:
//
//	local   answers with what this node has
//	leader  answers if this node believes that it leads, without asking whether it still does
//	verify  asks, but does not wait until everything is applied that a leader before it acknowledged
//	log     reads through the log: right
//
// A node that does not lead forwards what it is asked to the one that it believes to lead, once;
// only a local read it answers itself.
//
// With the build tag "traced" it writes a trace, which shows the mistake of --term-in-memory.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"examples/kv"
)

const (
	peerPort   = "7101"
	clientPort = "7100"
)

func main() {
	id := flag.String("id", "", "name of this node")
	addr := flag.String("addr", "", "its address")
	cluster := flag.String("cluster", "", "all nodes: n1=10.0.0.1,n2=10.0.0.2")
	data := flag.String("data", "", "directory")
	forgetful := flag.Bool("term-in-memory", false, "keep the term and the vote in memory only")
	flag.Parse()
	s, err := open(*id, *addr, *cluster, *data, *forgetful)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe(net.JoinHostPort(*addr, clientPort), s.handler()))
}

// server is a node.
type server struct {
	id   raft.ServerID
	raft *raft.Raft
	fsm  *machine
}

func open(id, addr, cluster, data string, termInMemory bool) (*server, error) {
	logs := filepath.Join(data, "wal")
	if err := os.MkdirAll(logs, 0o750); err != nil {
		return nil, err
	}
	store, err := wal.Open(logs)
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(data, 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	self := net.JoinHostPort(addr, peerPort)
	transport, err := raft.NewTCPTransport(self, nil, 3, 2*time.Second, os.Stderr)
	if err != nil {
		return nil, err
	}
	cfg := raft.DefaultConfig()
	cfg.LocalID = raft.ServerID(id)
	cfg.HeartbeatTimeout, cfg.ElectionTimeout = 300*time.Millisecond, 300*time.Millisecond
	cfg.LeaderLeaseTimeout = 250 * time.Millisecond
	cfg.CommitTimeout = 20 * time.Millisecond
	// This is a variable, so that the same system file starts builds that do not know it.
	if text := os.Getenv("SNAPSHOT_ENTRIES"); text != "" {
		if cfg.SnapshotThreshold, err = strconv.ParseUint(text, 10, 64); err != nil {
			return nil, fmt.Errorf("SNAPSHOT_ENTRIES: %w", err)
		}
		cfg.TrailingLogs, cfg.SnapshotInterval = cfg.SnapshotThreshold, 200*time.Millisecond
	}
	cfg.LogLevel = "INFO"
	s := &server{id: cfg.LocalID, fsm: &machine{}}
	var stable raft.StableStore = store
	if termInMemory {
		stable = raft.NewInmemStore()
	}
	if s.raft, err = newRaft(cfg, s.fsm, store, stable, snapshots, transport); err != nil {
		return nil, err
	}
	var members raft.Configuration
	for field := range strings.SplitSeq(cluster, ",") {
		name, at, _ := strings.Cut(field, "=")
		members.Servers = append(members.Servers, raft.Server{
			ID: raft.ServerID(name), Address: raft.ServerAddress(net.JoinHostPort(at, peerPort)),
		})
	}
	err = s.raft.BootstrapCluster(members).Error()
	if errors.Is(err, raft.ErrCantBootstrap) { // it has been here before
		err = nil
	}
	return s, err
}

func (s *server) handler() http.Handler {
	mux, routes := http.NewServeMux(), kv.Handler(s)
	mux.Handle("/", s.led(routes))
	mux.Handle("GET /status", routes)
	return mux
}

// forwarded marks a request that another node has sent on.
const forwarded = "X-Forwarded-By-Node"

// led makes a handler that the leader alone carries out: others send the request on to it.
func (s *server) led(carryOut http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		addr, leader := s.raft.LeaderWithID()
		mine := leader == s.id || r.FormValue("read") == "local"
		switch {
		case mine || s.raft.State() == raft.Leader:
			carryOut.ServeHTTP(w, r)
		case leader == "" || r.Header.Get(forwarded) != "":
			http.Error(w, raft.ErrNotLeader.Error(), http.StatusMisdirectedRequest)
		default:
			host, _, _ := net.SplitHostPort(string(addr))
			to := &httputil.ReverseProxy{
				Rewrite: func(p *httputil.ProxyRequest) {
					p.SetURL(&url.URL{Scheme: "http", Host: net.JoinHostPort(host, clientPort)})
					p.Out.Header.Set(forwarded, string(s.id))
				},
				ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
					http.Error(w, err.Error(), http.StatusServiceUnavailable)
				},
			}
			to.ServeHTTP(w, r)
		}
	}
}

// Get implements kv.Store.
func (s *server) Get(key, mode string) (kv.Result, error) {
	switch mode {
	case "local", "leader": // see led
	case "verify":
		if err := s.raft.VerifyLeader().Error(); err != nil {
			return kv.Result{}, proposed(err)
		}
	case "log":
		return s.Apply(kv.Command{Op: "get", Key: key})
	default:
		return kv.Result{}, fmt.Errorf("no such read: %q", mode)
	}
	return s.fsm.Get(key), nil
}

// Apply implements kv.Store.
func (s *server) Apply(c kv.Command) (kv.Result, error) {
	raw, err := json.Marshal(c)
	if err != nil {
		return kv.Result{}, err
	}
	f := s.raft.Apply(raw, time.Second)
	if err := f.Error(); err != nil {
		return kv.Result{}, proposed(err)
	}
	return f.Response().(kv.Result), nil
}

// proposed says of an error whether anything was proposed, if that is known.
func proposed(err error) error {
	if errors.Is(err, raft.ErrNotLeader) {
		return fmt.Errorf("%w: %w", kv.ErrNotProposed, err)
	}
	return err
}

// Transfer implements kv.Store.
func (s *server) Transfer(to string) error {
	members := s.raft.GetConfiguration()
	if err := members.Error(); err != nil {
		return err
	}
	for _, m := range members.Configuration().Servers {
		if m.ID == raft.ServerID(to) {
			return s.raft.LeadershipTransferToServer(m.ID, m.Address).Error()
		}
	}
	return fmt.Errorf("%s is not a member", to)
}

// Status implements kv.Store.
func (s *server) Status() map[string]any {
	_, leader := s.raft.LeaderWithID()
	return map[string]any{
		"id": s.id, "term": s.raft.Stats()["term"], "role": strings.ToLower(s.raft.State().String()),
		"leader": leader, "commit": s.raft.CommitIndex(), "applied": s.raft.AppliedIndex(),
	}
}

// machine is the state as the library wants it.
type machine struct{ kv.Machine }

// Apply implements raft.FSM.
func (m *machine) Apply(l *raft.Log) any { return m.Machine.Apply(l.Index, l.Data) }

// Snapshot implements raft.FSM.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	raw, err := m.Machine.Snapshot()
	return snapshot(raw), err
}

// Restore implements raft.FSM.
func (m *machine) Restore(r io.ReadCloser) error {
	defer r.Close()
	return m.Machine.Restore(r)
}

// snapshot is the state as JSON.
type snapshot []byte

// Persist implements raft.FSMSnapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (snapshot) Release() {}
