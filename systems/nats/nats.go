// Package nats is the adapter for NATS JetStream as a key-value store and as a log: buckets that
// are replicated by NATS's own Raft. It sends plain requests without retries, since the key-value
// store of the client library retries.
package nats

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Name is what --system takes.
const Name = "nats"

const (
	clientPort  = 4222
	clusterPort = 6222
	volume      = "/data"
	// dialTimeout is shorter than the timeout of any operation.
	dialTimeout = 500 * time.Millisecond
)

// Options describes the options of [New] for users.
const Options = "reads=leader|direct (any replica responds, as with NATS's own clients), " +
	"replicas=1|3|5, buckets=1..16 (each is a Raft group)"

// System is NATS JetStream. Use [New] to make one.
type System struct {
	directReads  bool
	replicas     int
	buckets      int
	nodes        int // 0 if unknown
	lossDetector lossDetector

	mu sync.Mutex // guards created
	// created has the buckets that were created, so that none is created twice.
	created map[bucket]bool
}

// New returns the system with some options, see [Options].
func New(options map[string]string) (*System, error) {
	s := &System{replicas: 3, buckets: 1, created: map[bucket]bool{}}
	for name, value := range options {
		var ok bool
		switch name {
		case "reads":
			ok = value == "leader" || value == "direct"
			s.directReads = value == "direct"
		case "replicas":
			var err error
			s.replicas, err = strconv.Atoi(value)
			ok = err == nil && (s.replicas == 1 || s.replicas == 3 || s.replicas == 5)
		case "buckets":
			var err error
			s.buckets, err = strconv.Atoi(value)
			ok = err == nil && 1 <= s.buckets && s.buckets <= maxBuckets
		default:
			return nil, fmt.Errorf("nats has no option %q; it has %s", name, Options)
		}
		if !ok {
			return nil, fmt.Errorf("option %s=%s of nats: invalid value; the options are %s",
				name, value, Options)
		}
	}
	return s, nil
}

// Name implements [sut.System].
func (s *System) Name() string { return Name }

// ElectionTimeout implements [sut.Timing]: NATS waits 4 to 9 seconds, which cannot be configured.
func (s *System) ElectionTimeout() time.Duration { return 9 * time.Second }

// Promises implements [sut.Promising]. A server disables JetStream when it cannot write.
func (s *System) Promises() sut.Promises { return sut.Promises{RestartAfterDiskError: true} }

// Command implements [sut.System].
func (s *System) Command(self sut.Node, all []sut.Node) sut.Command {
	routes := make([]string, len(all))
	for i, n := range all {
		routes[i] = url(n, clusterPort)
	}
	return sut.Command{DataDir: volume, Args: []string{
		"--name", string(self.ID), "--addr", self.Addr.String(), "--port", strconv.Itoa(clientPort),
		"--jetstream", "--store_dir", volume, "--cluster_name", "raftcheck",
		"--cluster", url(self, clusterPort), "--routes", strings.Join(routes, ","),
	}}
}

func url(n sut.Node, port uint16) string {
	return "nats://" + netip.AddrPortFrom(n.Addr, port).String()
}

// Abilities implements [sut.Able].
func (s *System) Abilities() []sut.Ability {
	return []sut.Ability{sut.AbleKV, sut.AbleText, sut.AbleVersions, sut.AbleAll("log")}
}

// Dial implements [sut.System]. The first operation connects.
func (s *System) Dial(_ context.Context, n sut.Node) (sut.Conn, error) {
	return &Conn{
		url: url(n, clientPort), directReads: s.directReads, groups: s.groupCount(),
		lossDetector: &s.lossDetector,
	}, nil
}

// Conn is a client of one node. If the connection breaks, the next operation connects again.
type Conn struct {
	url         string
	directReads bool
	groups      int // see [System.groupCount]
	nc          *nats.Conn

	lossDetector *lossDetector // shared by all clients; only reads need it
}

// Close implements [sut.Conn].
func (c *Conn) Close() error {
	if c.nc != nil {
		c.nc.Close()
	}
	return nil
}

// connect connects to the node, and never to other nodes that the server announces. The long ping
// interval keeps the connection to a paused node open.
func (c *Conn) connect() (err error) {
	if c.nc != nil && c.nc.IsConnected() {
		return nil
	}
	_ = c.Close()
	c.nc, err = nats.Connect(c.url, nats.NoReconnect(), nats.Timeout(dialTimeout),
		nats.PingInterval(time.Hour), nats.IgnoreDiscoveredServers())
	return err
}

// request sends a request and waits for its response. The error is definite if there is no
// connection, or if there is no responder, since the node has then dropped the request.
func (c *Conn) request(ctx context.Context, m *nats.Msg) (*nats.Msg, error) {
	if err := c.connect(); err != nil {
		return nil, sut.Failed(fmt.Errorf("connect to %s: %w", c.url, err))
	}
	reply, err := c.nc.RequestMsgWithContext(ctx, m)
	if errors.Is(err, nats.ErrNoResponders) {
		return nil, sut.Failed(err)
	}
	return reply, err
}
