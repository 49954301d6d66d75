package wire

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"sync"
	"time"
)

// MaxMessage is the maximum length of one line of the protocol, in bytes. A longer line ends the
// stream. The limit is large enough for a [DiskCopy].
const MaxMessage = 32 << 20

// ErrClosed is returned by calls after the stream to the agent has ended.
var ErrClosed = errors.New("the stream to the agent has ended")

// Client sends requests to one agent. Its methods may be called concurrently; each returns when the
// agent has responded or ctx ends. Cancelling a call cancels the request in the agent, but does not
// undo what the request has done.
type Client struct {
	w io.Writer

	writeMu sync.Mutex // guards writes to w, so that lines stay whole

	mu      sync.Mutex // guards the fields below
	lastID  uint64
	pending map[uint64]chan Reply
	err     error // why the stream ended

	done chan struct{} // closed when the reader has ended
}

// NewClient returns a client for an agent that reads from w and writes to r. The client reads r
// until its end; the caller closes the stream, which ends all pending calls.
func NewClient(r io.Reader, w io.Writer) *Client {
	c := &Client{w: w, pending: map[uint64]chan Reply{}, done: make(chan struct{})}
	go c.read(r)
	return c
}

// Done returns a channel that is closed when the agent's stream has ended; [Client.Err] then
// returns the reason.
func (c *Client) Done() <-chan struct{} { return c.done }

// Err returns why the stream ended, or nil while it is open.
func (c *Client) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

func (c *Client) read(r io.Reader) {
	sc := bufio.NewScanner(r)
	sc.Buffer(make([]byte, 0, 4096), MaxMessage)
	var err error
	for err == nil && sc.Scan() {
		var rep Reply
		if err = json.Unmarshal(sc.Bytes(), &rep); err != nil {
			err = fmt.Errorf("reply %.80q: %w", sc.Bytes(), err)
			break
		}
		c.deliver(rep)
	}
	if err == nil {
		err = sc.Err()
	}
	c.mu.Lock()
	c.err = ErrClosed
	if err != nil {
		c.err = fmt.Errorf("%w: %w", ErrClosed, err)
	}
	c.mu.Unlock()
	close(c.done)
}

func (c *Client) deliver(rep Reply) {
	c.mu.Lock()
	ch := c.pending[rep.ID]
	delete(c.pending, rep.ID)
	c.mu.Unlock()
	if ch != nil { // nil if the caller gave up
		ch <- rep
	}
}

// Call sends one op and waits for its reply. It decodes the result into out unless out is
// nil. If the agent reports an error, Call returns an [*Error]; after any other error it is unknown
// whether the op took effect.
func (c *Client) Call(ctx context.Context, op string, args, out any) error {
	id, ch, line, err := c.prepare(op, args)
	if err != nil {
		return fmt.Errorf("%s: %w", op, err)
	}
	defer c.forget(id)
	if err := c.write(line); err != nil {
		return fmt.Errorf("%s: %w: %w", op, ErrClosed, err)
	}
	select {
	case rep := <-ch:
		return decode(op, rep, out)
	case <-c.done:
		select {
		case rep := <-ch: // it came just before the end
			return decode(op, rep, out)
		default:
			return fmt.Errorf("%s: %w", op, c.Err())
		}
	case <-ctx.Done():
		// The agent reads this line before any later request, such as the heal of this fault. After an
		// error it reads nothing more.
		_ = c.write(fmt.Appendf(nil, `{"id":%d,"cancel":true}`+"\n", id))
		return fmt.Errorf("%s: %w", op, context.Cause(ctx))
	}
}

func (c *Client) write(line []byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	_, err := c.w.Write(line)
	return err
}

// call is [Client.Call] with a typed result.
func call[Result any](ctx context.Context, c *Client, op string, args any) (res Result, err error) {
	err = c.Call(ctx, op, args, &res)
	return res, err
}

// prepare registers a new request. It returns the request's ID, the channel for its reply, and the
// encoded line.
func (c *Client) prepare(op string, args any) (uint64, chan Reply, []byte, error) {
	req := Request{Op: op}
	if args != nil {
		raw, err := json.Marshal(args)
		if err != nil {
			return 0, nil, nil, err
		}
		req.Args = raw
	}
	ch := make(chan Reply, 1) // so that deliver never waits
	c.mu.Lock()
	c.lastID++
	req.ID = c.lastID
	c.pending[req.ID] = ch
	c.mu.Unlock()
	line, err := json.Marshal(req)
	return req.ID, ch, append(line, '\n'), err
}

func (c *Client) forget(id uint64) {
	c.mu.Lock()
	delete(c.pending, id)
	c.mu.Unlock()
}

func decode(op string, rep Reply, out any) error {
	if rep.Error != nil {
		return fmt.Errorf("%s: %w", op, rep.Error)
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(rep.Result, out); err != nil {
		return fmt.Errorf("%s: result %.80q: %w", op, rep.Result, err)
	}
	return nil
}

// Ping returns the agent's version, and an error if it differs from the harness's.
func (c *Client) Ping(ctx context.Context) (Hello, error) {
	var h Hello
	err := c.Call(ctx, OpPing, nil, &h)
	if err == nil && h.Version != Version {
		err = fmt.Errorf("the agent speaks protocol version %d, this harness version %d",
			h.Version, Version)
	}
	return h, err
}

// Probe returns which capabilities are available to the agent.
func (c *Client) Probe(ctx context.Context) ([]Ability, error) {
	var res ProbeResult
	err := c.Call(ctx, OpProbe, nil, &res)
	return res.Abilities, err
}

// State returns the state of the node's processes.
func (c *Client) State(ctx context.Context) (Node, error) {
	return call[Node](ctx, c, OpState, nil)
}

// Usage returns the resources that the node has used.
func (c *Client) Usage(ctx context.Context) (UsageResult, error) {
	return call[UsageResult](ctx, c, OpUsage, nil)
}

// Signal sends "stop", "cont" or "kill" to the node and waits until it takes effect.
func (c *Client) Signal(ctx context.Context, sig string) (Node, error) {
	return call[Node](ctx, c, OpSignal, SignalArgs{Signal: sig})
}

// Terminate sends SIGTERM to the node, and kills the processes that still run after timeout.
func (c *Client) Terminate(ctx context.Context, timeout time.Duration) (Node, error) {
	return call[Node](ctx, c, OpSignal, SignalArgs{Signal: "term", Patience: timeout})
}

// Second starts the node's program a second time beside the first, or ends that process.
func (c *Client) Second(ctx context.Context, run bool) (SecondResult, error) {
	return call[SecondResult](ctx, c, OpSecond, SecondArgs{Run: run})
}

// Move gives the node another address.
func (c *Client) Move(ctx context.Context, args MoveArgs) error {
	return c.Call(ctx, OpMove, args, nil)
}

// Cut replaces the sets of addresses whose packets are dropped on arrival.
func (c *Client) Cut(ctx context.Context, args CutArgs) (CutResult, error) {
	return call[CutResult](ctx, c, OpCut, args)
}

// Dropped returns the number of dropped packets by sender.
func (c *Client) Dropped(ctx context.Context) (map[netip.Addr]uint64, error) {
	var res DroppedResult
	err := c.Call(ctx, OpDropped, nil, &res)
	return res.Dropped, err
}

// Shape replaces all shaped links.
func (c *Client) Shape(ctx context.Context, args ShapeArgs) (ShapeResult, error) {
	return call[ShapeResult](ctx, c, OpShape, args)
}

// Shaped returns the shaped links and their packet counts.
func (c *Client) Shaped(ctx context.Context) (ShapeResult, error) {
	return call[ShapeResult](ctx, c, OpShaped, nil)
}

// Reset resets all connections with the peers.
func (c *Client) Reset(ctx context.Context, peers []netip.Addr) (ResetResult, error) {
	return call[ResetResult](ctx, c, OpReset, ResetArgs{Peers: peers})
}

// Skew replaces the skews of the node's clocks.
func (c *Client) Skew(ctx context.Context, args SkewArgs) (ClocksResult, error) {
	return call[ClocksResult](ctx, c, OpSkew, args)
}

// Boot waits for the node's first process and skews the process's clocks before its first
// instruction.
func (c *Client) Boot(ctx context.Context, args BootArgs) (ClocksResult, error) {
	return call[ClocksResult](ctx, c, OpBoot, args)
}

// Clocks makes the node's processes read their clocks, and returns what they read.
func (c *Client) Clocks(ctx context.Context) (ClocksResult, error) {
	return call[ClocksResult](ctx, c, OpClocks, nil)
}
