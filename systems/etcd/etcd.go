// Package etcd is the adapter for etcd, 3.4 and later, over the JSON gateway that every etcd serves
// in addition to gRPC. It talks to one node and never retries, which etcd's own client does not
// guarantee.
package etcd

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/web"
)

// Name is what --system takes.
const Name = "etcd"

const (
	clientPort = 2379
	peerPort   = 2380
	volume     = "/data"
	// dataDir is inside the volume, so that etcd creates it with the permissions that it requires.
	dataDir = volume + "/etcd"
	// The heartbeat and election timeouts, in milliseconds, follow etcd's documentation for a fast
	// network: at least ten round trips.
	heartbeatMS = "50"
	electionMS  = "500"
)

// Options describes the options of [New] for users.
const Options = "reads=linearizable|serializable, members=fixed|change (change allows membership " +
	"faults), txns=succeed|fail (some have a step that fails, which etcd survives from 3.7 on), " +
	"timeouts=normal|short, strict_reconfig=true|false, snapshot_count=N, batch_interval=DURATION, " +
	"catchup_entries=N, compaction_batch=N, names=current|experimental (the flag names for the last " +
	"two options; 3.5 ignores the current names), args=FLAGS (extra flags for etcd), env=NAME=VALUE " +
	"(a variable for etcd), retries=N (a deliberately broken client that retries each request after " +
	"half a second)"

// System is etcd. Its zero value has no options.
type System struct {
	serializable bool
	failingTxns  bool
	retries      int
	args         []string
	env          map[string]string
	options      map[string]string // see [System.setOption]

	mu sync.Mutex // guards the fields below
	// addresses maps the peer URLs of known nodes to their names.
	addresses     map[string]sut.NodeID
	names         map[number]sut.NodeID // by member id
	applied       map[sut.NodeID]uint64 // the applied index in each node's latest status
	confirmedTerm map[sut.NodeID]number // by node, the last term in which it proved to be the leader
}

// New returns the system with some options, see [Options].
func New(options map[string]string) (sut.System, error) {
	s := &System{options: map[string]string{}}
	changing := false
	for name, value := range options {
		switch name {
		case "reads":
			if value != "linearizable" && value != "serializable" {
				return nil, fmt.Errorf("option reads=%s of etcd: want linearizable or serializable", value)
			}
			s.serializable = value == "serializable"
		case "members":
			if value != "fixed" && value != "change" {
				return nil, fmt.Errorf("option members=%s of etcd: want fixed or change", value)
			}
			changing = value == "change"
		case "txns":
			if value != "succeed" && value != "fail" {
				return nil, fmt.Errorf(`etcd option txns=%s: want "succeed" or "fail"`, value)
			}
			s.failingTxns = value == "fail"
		case "retries":
			n, err := strconv.Atoi(value)
			if err != nil || n < 1 || n > maxRetries {
				return nil, fmt.Errorf("option retries=%s of etcd: want 1 to %d", value, maxRetries)
			}
			s.retries = n
		case "args":
			s.args = strings.Fields(value)
		case "env":
			variable, text, ok := strings.Cut(value, "=")
			if !ok || variable == "" {
				return nil, fmt.Errorf("option env=%s of etcd: want env=NAME=VALUE", value)
			}
			s.env = map[string]string{variable: text}
		default:
			if err := s.setOption(name, value); err != nil {
				return nil, err
			}
		}
	}
	if changing {
		return Changing{s}, nil
	}
	return s, nil
}

const (
	maxRetries = 100
	// retryTimeout is how long the client with retries waits for a response.
	retryTimeout = 500 * time.Millisecond
)

// Name implements [sut.System]. The name mentions a client with retries, so that its violations are
// not taken for bugs of etcd.
func (s *System) Name() string {
	if s.retries > 0 {
		return "etcd through a client that tries again"
	}
	return Name
}

// ElectionTimeout implements [sut.Timing]: etcd waits between one and two election timeouts.
func (s *System) ElectionTimeout() time.Duration { return time.Second }

// LogEvents implements [sut.Logging]. The library reports a snapshot that it sends only at the
// level debug, but the server has its own message.
func (s *System) LogEvents() sut.LogEvents {
	return sut.LogEvents{Library: "go.etcd.io/raft", Patterns: map[string]string{
		"snapshot_sent": `"sending database snapshot"`, "snapshot": `"(saved|applied) snapshot`,
	}}
}

// Command implements [sut.System].
func (s *System) Command(self sut.Node, all []sut.Node) sut.Command {
	return s.command(self, all, "new")
}

// command returns how to start self in a cluster whose state is "new" or "existing".
func (s *System) command(self sut.Node, all []sut.Node, state string) sut.Command {
	peers := make([]string, len(all))
	for i, n := range all {
		peers[i] = string(n.ID) + "=" + peerURL(n)
	}
	client := "http://" + netip.AddrPortFrom(self.Addr, clientPort).String()
	args := []string{
		"--name", string(self.ID), "--data-dir", dataDir, "--logger", "zap", "--log-level", "info",
		"--listen-peer-urls", peerURL(self), "--initial-advertise-peer-urls", peerURL(self),
		"--listen-client-urls", client, "--advertise-client-urls", client,
		"--initial-cluster", strings.Join(peers, ","), "--initial-cluster-token", "raftcheck",
		"--initial-cluster-state", state,
		"--heartbeat-interval", heartbeatMS, "--election-timeout", electionMS,
	}
	flags, env := s.flagsAndEnv()
	return sut.Command{Args: append(args, flags...), Env: env, DataDir: volume}
}

// Abilities implements [sut.Able].
func (s *System) Abilities() []sut.Ability {
	all := []sut.Ability{
		sut.AbleKV, sut.AbleDelete, sut.AbleRange, sut.AbleTxn, sut.AbleGuard, sut.AbleStale,
		sut.AbleVersions, sut.AbleWatch, sut.AbleVersionedDelete, sut.AbleText, sut.AbleLease,
		sut.AbleOldRead,
	}
	if s.failingTxns {
		all = append(all, sut.AbleTxnFail)
	}
	return all
}

func peerURL(n sut.Node) string {
	return "http://" + netip.AddrPortFrom(n.Addr, peerPort).String()
}

// Dial implements [sut.System]. It connects with the first request.
func (s *System) Dial(_ context.Context, n sut.Node) (sut.Conn, error) { return s.conn(n), nil }

func (s *System) conn(n sut.Node) *Conn {
	return &Conn{
		web: web.New(netip.AddrPortFrom(n.Addr, clientPort)), serializable: s.serializable,
		retries: s.retries,
	}
}

// Conn is a client of one node.
type Conn struct {
	web          *web.Client
	serializable bool
	retries      int
}

// Close implements [sut.Conn].
func (c *Conn) Close() error { return c.web.Close() }

// call calls a method of etcd's API and decodes the response.
func (c *Conn) call(ctx context.Context, path string, body, response any) error {
	raw, err := json.Marshal(body)
	if err != nil {
		return sut.Failed(fmt.Errorf("%s: %w", path, err))
	}
	err = c.callOnce(ctx, path, raw, response)
	for range c.retries { // 0 unless the option retries is set
		if err == nil || sut.Definite(err) || ctx.Err() != nil {
			break
		}
		if err = c.callOnce(ctx, path, raw, response); sut.Definite(err) {
			// An earlier attempt may have happened, so keep only the text of the definite error.
			err = fmt.Errorf("tried again: %w", errors.New(err.Error()))
		}
	}
	return err
}

// callOnce sends one request.
func (c *Conn) callOnce(ctx context.Context, path string, body []byte, response any) error {
	if c.retries > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, retryTimeout)
		defer cancel()
	}
	status, got, err := c.web.Do(ctx, web.Request{
		Method: "POST", Path: "/v3/" + path, Type: "application/json", Body: body,
	})
	if err != nil {
		return err
	}
	if status != 200 {
		return responseError(status, got)
	}
	if err := json.Unmarshal(got, response); err != nil {
		return fmt.Errorf("answer %.100q: %w", got, err)
	}
	return nil
}

// number is a 64-bit integer. The gateway writes it as a string, and omits zero; members write it
// as a number when they talk to each other.
type number uint64

// UnmarshalJSON implements [json.Unmarshaler].
func (n *number) UnmarshalJSON(raw []byte) error {
	v, err := strconv.ParseUint(strings.Trim(string(raw), `"`), 10, 64)
	*n = number(v)
	return err
}

// toBase64 encodes a key or a value for the gateway.
func toBase64(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
