package server

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/node/raft"
)

// patience is how long a test waits for something that must happen.
const patience = time.Minute

// cluster is a few servers on the loopback interface.
type cluster struct {
	t       *testing.T
	peers   []Peer
	dir     string
	nodes   map[raft.ID]*Server
	trace   map[raft.ID]*safeBuffer
	logs    map[raft.ID]*safeBuffer
	edit    func(*Config)
	clients sync.Map // raft.ID to *http.Client
	// vacant reports that the cluster is new or has lost a node since it last had a leader.
	vacant bool
}

type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *safeBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *safeBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// freePeers returns peers on ports that are reserved for the test.
func freePeers(t testing.TB, ids ...raft.ID) []Peer {
	t.Helper()
	peers := make([]Peer, len(ids))
	for i, id := range ids {
		raftAddr, clientAddr := testenv.ReservePort(t), testenv.ReservePort(t)
		peers[i] = Peer{ID: id, Host: raftAddr.Addr().String(), PeerPort: int(raftAddr.Port()),
			ClientPort: int(clientAddr.Port())}
	}
	return peers
}

func newCluster(t *testing.T, n int, edit func(*Config)) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: t.TempDir(), nodes: map[raft.ID]*Server{},
		trace: map[raft.ID]*safeBuffer{}, logs: map[raft.ID]*safeBuffer{},
		edit: edit, vacant: true}
	ids := make([]raft.ID, n)
	for i := range ids {
		ids[i] = raft.ID(i + 1)
	}
	c.peers = freePeers(t, ids...)
	for _, id := range ids {
		c.clients.Store(id, http.DefaultClient) // refused until the node starts
	}
	t.Cleanup(func() {
		for _, s := range c.nodes {
			s.Kill()
		}
	})
	return c
}

// startCluster starts n nodes, each with the changes of edits.
func startCluster(t *testing.T, n int, edits ...func(*Config)) *cluster {
	t.Helper()
	c := newCluster(t, n, func(cfg *Config) {
		for _, edit := range edits {
			edit(cfg)
		}
	})
	for _, p := range c.peers {
		c.start(p.ID)
	}
	return c
}

func (c *cluster) config(id raft.ID) Config {
	if c.trace[id] == nil {
		c.trace[id], c.logs[id] = &safeBuffer{}, &safeBuffer{}
	}
	var log io.Writer = c.logs[id]
	if testing.Verbose() {
		log = io.MultiWriter(log, c.t.Output())
	}
	cfg := Config{
		ID: id, Peers: c.peers, Data: filepath.Join(c.dir, id.String()), Listen: c.peers[0].Host,
		Trace: c.trace[id], Log: slog.New(slog.NewTextHandler(log, nil)).With("node", id.String()),
		SegmentSize: 1 << 20, ElectionTimeout: never,
	}
	if c.edit != nil {
		c.edit(&cfg)
	}
	return cfg
}

func (c *cluster) start(id raft.ID) *Server {
	c.t.Helper()
	s, err := Start(c.config(id))
	if err != nil {
		c.t.Fatalf("start %s: %v", id, err)
	}
	c.nodes[id] = s
	client := &http.Client{Timeout: 2 * patience, Transport: &http.Transport{MaxIdleConnsPerHost: 8}}
	c.t.Cleanup(client.CloseIdleConnections)
	c.clients.Store(id, client)
	return s
}

// stop shuts a node down cleanly.
func (c *cluster) stop(id raft.ID) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	if err := c.nodes[id].Stop(ctx); err != nil {
		c.t.Errorf("stop: %v", err)
	}
	delete(c.nodes, id)
	c.vacant = len(c.nodes) == 0 // a leader that is stopped must hand over by itself
}

func (c *cluster) kill(id raft.ID) {
	c.nodes[id].Kill()
	delete(c.nodes, id)
	c.vacant = true
}

// logged waits until a node has logged a line with all of the texts.
func (c *cluster) logged(id raft.ID, texts ...string) {
	c.t.Helper()
	eventually(c.t, fmt.Sprintf("%s logs %q", id, texts), func() bool {
		for line := range strings.Lines(c.logs[id].String()) {
			if !slices.ContainsFunc(texts, func(s string) bool { return !strings.Contains(line, s) }) {
				return true
			}
		}
		return false
	})
}

// reply is any answer of the API.
type reply struct {
	Status   int    `json:"-"`
	Error    string `json:"error"`
	Code     string `json:"code"`
	Definite bool   `json:"definite"`
	Leader   string `json:"leader"`
	Found    bool   `json:"found"`
	Value    string `json:"value"`
	Version  uint64 `json:"version"`
	Swapped  bool   `json:"swapped"`
	Deleted  bool   `json:"deleted"`
	Session  uint64 `json:"session"`
}

// patient gives a request the longest timeout, unless it has its own.
func patient(body string) string {
	if rest, ok := strings.CutPrefix(body, `{"`); ok && !strings.Contains(body, "timeout_ms") {
		return fmt.Sprintf(`{"timeout_ms":%d,"%s`, maxTimeout.Milliseconds(), rest)
	}
	return body
}

// call sends a request to one node. An error means that there was no answer.
func (c *cluster) call(id raft.ID, op, body string) (reply, error) {
	url := "http://" + c.peers[id-1].ClientAddr() + "/v1/" + op
	resp, err := c.client(id).Post(url, "application/json", strings.NewReader(patient(body)))
	if err != nil {
		return reply{}, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		return reply{}, err
	}
	r := reply{Status: resp.StatusCode}
	if err := json.Unmarshal(data, &r); err != nil {
		return r, fmt.Errorf("%s: %w", data, err)
	}
	return r, nil
}

// client returns the HTTP client for the current start of a node, so that no request is sent over a
// connection to a node that was killed.
func (c *cluster) client(id raft.ID) *http.Client {
	client, _ := c.clients.Load(id)
	return client.(*http.Client)
}

// eventually waits until the condition holds.
func eventually(t *testing.T, what string, cond func() bool) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for !cond() {
		if time.Now().After(deadline) {
			t.Fatalf("never: %s", what)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// do performs an operation on the current leader. It retries only after a definite failure.
func (c *cluster) do(op, body string) reply {
	c.t.Helper()
	var r reply
	eventually(c.t, op+" "+body, func() bool {
		var err error
		r, err = c.call(c.leader(), op, body)
		if err != nil || r.Status != http.StatusOK && !r.Definite {
			c.t.Fatalf("%s %s: %+v, %v", op, body, r, err)
		}
		return r.Status == http.StatusOK
	})
	return r
}

// converged waits until all running nodes have applied the same index, and checks that their states
// are equal.
func (c *cluster) converged() {
	c.t.Helper()
	c.leader()
	eventually(c.t, "all nodes have applied the same", func() bool {
		digests := map[string]bool{}
		applied := map[raft.Index]bool{}
		for id := range c.nodes {
			st := c.status(id)
			if st.Applied != st.LastIndex {
				return false
			}
			digests[st.Digest], applied[st.Applied] = true, true
		}
		if len(applied) == 1 && len(digests) != 1 {
			c.t.Fatalf("applied %v, but digests %v", applied, digests)
		}
		return len(applied) == 1
	})
}

func putBody(key, value string) string {
	return `{"key":` + strconv.Quote(key) + `,"value":` + strconv.Quote(value) + `}`
}
