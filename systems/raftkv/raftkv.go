// Package raftkv is the adapter for our own store, raftnode: HTTP and JSON, without retries and
// redirects.
package raftkv

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpclient"
	"github.com/raftcheck/raftcheck/systems/internal/traceenv"
)

// clientPort is the port for clients, peerPort the port for other nodes.
const (
	clientPort = 7000
	peerPort   = 7100
)

// dataDir is the data directory of a node.
const dataDir = "/data"

// Nodes take a snapshot every snapshotEntries entries, and keep the last keepTail of these entries.
// So a node that misses a second of a run needs a snapshot; with the defaults of raftnode it would
// never need one.
const (
	snapshotEntries = "100"
	keepTail        = "10"
)

// segmentBytes is the size of a log file, so small that a second of work fills several. It is set
// in the environment, since older nodes do not know the setting and would reject a flag.
const segmentBytes = "4096"

// System is raftnode. The zero value is ready for use.
type System struct {
	args string // the flags for all options
	// snapshotEntries and keepTail are the values of these options, or "".
	snapshotEntries, keepTail string
	// client sends all requests, so that clients that go from node to node find open connections. If
	// client is nil, each [Conn] has its own client.
	client *httpclient.Client
}

// Name implements [sut.System].
func (System) Name() string { return "raftkv" }

// MainPackage implements [sut.Builder].
func (System) MainPackage() string { return "./cmd/raftnode" }

// ElectionTimeout implements [sut.Timing]: twice the node's default election timeout.
func (System) ElectionTimeout() time.Duration { return 600 * time.Millisecond }

// Without implements [sut.Conditional]: leases require clocks that run at the same rate, so
// monotonic clocks must not be skewed.
func (s System) Without() []string {
	if !slices.ContainsFunc(strings.Fields(s.args), func(arg string) bool {
		arg = strings.TrimLeft(arg, "-")
		return arg == "lease-reads" || arg == "lease-reads=true"
	}) {
		return nil
	}
	return []string{faultname.ClockRate, faultname.ClockRateMonotonic, faultname.ClockLeap,
		faultname.ClockLeader}
}

// Traced implements [sut.Traced].
func (System) Traced() bool { return true }

// Command implements [sut.System].
func (s System) Command(self sut.Node, all []sut.Node) sut.Command {
	peers := make([]string, len(all))
	for i, n := range all {
		peers[i] = string(n.ID) + "=" + n.Addr.String()
	}
	args := []string{
		"--id", string(self.ID), "--peers", strings.Join(peers, ","), "--data", dataDir,
		"--trace-entries", "--snapshot-entries", snapshotEntries, "--keep-tail", keepTail,
	}
	return sut.Command{Args: append(args, strings.Fields(s.args)...), DataDir: dataDir,
		Env: traceenv.With(map[string]string{"RAFTNODE_SEGMENT_BYTES": segmentBytes})}
}

// Framing implements [sut.Framed]. Package node/peer describes the frames and the hello before
// them. A connection for messages starts with the protocol version and its purpose, 1 and 1.
func (System) Framing() sut.Framing {
	return sut.Framing{Port: peerPort, Opening: "RAFTPEER\x01\x01", OpeningSize: 42, OpeningTexts: 2,
		HeaderSize: 8, LengthSize: 4}
}

// Dial implements [sut.System]. It connects with the first request.
func (s System) Dial(_ context.Context, n sut.Node) (sut.Conn, error) { return s.conn(n), nil }

// Status implements [sut.System].
func (s System) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	var st sut.Status
	err := s.getStatus(ctx, n, &st)
	return st, err
}

// Conn is a client of one node. A view is a copy of a Conn that sends one retryable request; see
// [Conn.Once].
type Conn struct {
	base         string
	client       *httpclient.Client
	sharesClient bool        // client is shared with other connections
	leader       *sut.NodeID // see [Conn.Leader]; shared with views

	// session is the open session of [Conn.Once], or 0. seq is the last sequence number used in it.
	session, seq uint64
	// lastingID identifies the latest request of [Conn.Lasting].
	lastingID requestID
	// viewID identifies the request of a view. It is nil in other connections.
	viewID *requestID
	// companionID identifies a request to send concurrently, or is nil; see [Conn.sendCompanion].
	companionID *requestID

	readCount    int // the number of reads
	requestCount int // the number of requests
}

func (s System) conn(n sut.Node) *Conn {
	c := &Conn{
		leader: new(sut.NodeID),
		base:   "http://" + netip.AddrPortFrom(n.Addr, clientPort).String(),
		client: s.client, sharesClient: s.client != nil,
	}
	if !c.sharesClient {
		c.client = newClient()
	}
	return c
}

func newClient() *httpclient.Client { return &httpclient.Client{RetryReads: true} }

// Leader returns the leader that the node named when it last refused a request because it does not
// lead.
func (c *Conn) Leader() sut.NodeID { return *c.leader }

// Close implements [sut.Conn].
func (c *Conn) Close() error {
	if !c.sharesClient {
		c.client.Close()
	}
	return nil
}

type keyRequest struct {
	Key   string `json:"key"`
	Value string `json:"value,omitempty"`
	Mode  string `json:"mode,omitempty"` // of a read
}

type valueResponse struct {
	Found   bool   `json:"found"`
	Value   string `json:"value"`
	Version uint64 `json:"version"`
	Swapped bool   `json:"swapped"`
}

func (resp valueResponse) value() sut.Value {
	return sut.Value{Data: resp.Value, Present: resp.Found, Version: resp.Version}
}

// Get implements [sut.KV]: a linearizable read.
func (c *Conn) Get(ctx context.Context, key string) (sut.Value, error) {
	mode := ""
	c.readCount++
	if c.readCount%logReadEvery == 0 {
		mode = "log"
	}
	return c.get(ctx, key, mode)
}

// One in every logReadEvery reads goes through the log, like a write.
const logReadEvery = 10

func (c *Conn) get(ctx context.Context, key, mode string) (sut.Value, error) {
	var resp valueResponse
	if err := c.post(ctx, "get", keyRequest{Key: key, Mode: mode}, &resp); err != nil {
		return sut.Value{}, err
	}
	return resp.value(), nil
}

// Put implements [sut.KV].
func (c *Conn) Put(ctx context.Context, key, value string) error {
	return c.post(ctx, "put", keyRequest{Key: key, Value: value}, &struct{}{})
}

// CAS implements [sut.KV].
func (c *Conn) CAS(ctx context.Context, key, old, new string) (sut.CASResult, error) {
	res, _, err := c.CASVersioned(ctx, key, old, new)
	return res, err
}

// One request in shortTimeoutEvery gives the node a timeout of shortTimeoutMS. With the default
// timeout, clients give up before the node does, and never see its timeout error.
const (
	shortTimeoutEvery = 5
	shortTimeoutMS    = 250
)

func (c *Conn) post(ctx context.Context, op string, body, response any) error {
	extraFields := map[string]uint64{}
	if id := c.viewID; id != nil {
		extraFields["session"], extraFields["seq"], extraFields["ack"] = id.Session, id.Seq, id.Ack
	}
	c.requestCount++
	if c.requestCount%shortTimeoutEvery == 0 {
		extraFields["timeout_ms"] = shortTimeoutMS
	}
	raw, err := json.Marshal(body)
	if err == nil && len(extraFields) > 0 {
		raw, err = addFields(raw, extraFields)
	}
	if err != nil {
		return sut.Failed(fmt.Errorf("%s: %w", op, err))
	}
	req, err := httpclient.NewRequest(ctx, c.base, httpclient.Request{
		Method: http.MethodPost, Path: "/v1/" + op, Type: "application/json", Body: raw,
	})
	if err != nil {
		return sut.Failed(fmt.Errorf("%s: %w", op, err))
	}
	c.sendCompanion(ctx)
	return c.send(req, response)
}

// errorResponse is the body of a response with a status other than 200.
type errorResponse struct {
	Error    string     `json:"error"`
	Code     string     `json:"code"`
	Definite bool       `json:"definite"`
	Leader   sut.NodeID `json:"leader"`
}

// send sends a request and decodes the response. The error is definite if the node could not be
// reached, or if the node says so; after any other error the operation may have happened.
func (c *Conn) send(req *http.Request, response any) error {
	*c.leader = ""
	resp, err := c.client.Do(req)
	if err != nil {
		return httpclient.StandardError(req, err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	if resp.StatusCode == http.StatusOK {
		if err := json.Unmarshal(body, response); err != nil {
			return sut.Unreadable(fmt.Errorf("answer %.100q: %w", body, err))
		}
		return nil
	}
	var r errorResponse
	if json.Unmarshal(body, &r) != nil || r.Code == "" {
		return fmt.Errorf("status %d: %.100q", resp.StatusCode, body)
	}
	*c.leader = r.Leader
	err = fmt.Errorf("%s: %s", r.Code, r.Error)
	if r.Definite {
		return sut.Failed(err)
	}
	return err
}

// maxResponseBytes is the largest number of bytes that are read of a response.
const maxResponseBytes = 16 << 20
