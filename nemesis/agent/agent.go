// Package agent is a small program that runs beside a node and injects faults from inside the
// node's namespaces: it cuts links, stops and kills processes, and checks each time that the fault
// is in effect. The node's own container needs no privileges, no shell and no tools for this.
//
// In a container, the agent is process 1 of the pod: it owns the network and PID namespaces, and
// the node joins them. Injected faults therefore outlive the node, and the node cannot signal the
// agent.
//
// The agent speaks the protocol of package [wire] over its standard streams. Each request names an
// operation, or op, and related ops form an [op.Family]. Process and disk faults are in this
// package; clock and network faults are in its internal packages.
package agent

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
)

// Options configure [Run].
type Options struct {
	// Stay keeps the agent running after the end of its input, until ctx ends. Process 1 of a pod
	// needs this: the node's namespaces exist only as long as the agent runs.
	Stay bool
	// Log receives the agent's log records. If it is nil, they are discarded.
	Log *slog.Logger
}

// maxInFlight bounds how many requests are served at once.
const maxInFlight = 32

// Run reads requests from in and writes replies to out. It returns when ctx ends, when a request is
// malformed, or, unless [Options.Stay] is set, at the end of the input. It undoes its faults before
// it returns.
//
// If the pod is reused for many runs, Run connects to the harness's socket and ignores in and out.
func Run(ctx context.Context, in io.Reader, out io.Writer, opt Options) error {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() { reapOrphans(ctx) })
	if _, err := os.Stat(launcher.AgentSocket); err == nil {
		return serveRuns(ctx, opt.Log)
	}
	s := newServer(out, opt.Log, newFamilies())
	err := s.serve(ctx, in)
	if err == nil && opt.Stay {
		<-ctx.Done()
	}
	return errors.Join(err, s.close())
}

// server serves the requests of one stream.
type server struct {
	families []op.Family
	ops      map[string]op.Handler
	log      *slog.Logger

	mu  sync.Mutex // guards writes to out, so that lines do not mix
	out io.Writer
}

func newServer(out io.Writer, log *slog.Logger, families []op.Family) *server {
	s := &server{out: out, log: log, families: families, ops: map[string]op.Handler{}}
	for _, f := range families {
		maps.Copy(s.ops, f.Ops)
	}
	s.ops[wire.OpPing], s.ops[wire.OpProbe] = s.ping, s.probe
	return s
}

// close undoes what the families have installed.
func (s *server) close() (err error) {
	for _, f := range slices.Backward(s.families) {
		if f.Close != nil {
			err = errors.Join(err, f.Close())
		}
	}
	return err
}

// hangUp ends the ops that have no timeout, so that serve can return.
func (s *server) hangUp() {
	for _, f := range s.families {
		if f.HangUp != nil {
			f.HangUp()
		}
	}
}

// serve handles requests until in or ctx ends, and returns when it has responded to all of them.
func (s *server) serve(ctx context.Context, in io.Reader) error {
	lines, readErr := readLines(ctx, in)
	slots := make(chan struct{}, maxInFlight)
	var cancels sync.Map // the context.CancelFunc of each request in progress, by ID
	var wg sync.WaitGroup
	defer wg.Wait()
	defer s.hangUp()
	for {
		select {
		case <-ctx.Done():
			return nil
		case line, ok := <-lines:
			if !ok {
				return *readErr
			}
			var req wire.Request
			if err := json.Unmarshal(line, &req); err != nil {
				return fmt.Errorf("request %.80q: %w", line, err)
			}
			if req.Cancel {
				if cancel, ok := cancels.Load(req.ID); ok {
					cancel.(context.CancelFunc)()
				}
				continue
			}
			slots <- struct{}{}
			requestCtx, cancel := context.WithCancel(ctx)
			cancels.Store(req.ID, cancel)
			wg.Go(func() {
				defer func() { <-slots }()
				defer cancels.Delete(req.ID)
				defer cancel()
				s.writeReply(s.handle(requestCtx, req))
			})
		}
	}
}

// readLines reads in on its own goroutine, since a read cannot be cancelled. The error is valid
// once the channel is closed.
func readLines(ctx context.Context, in io.Reader) (<-chan []byte, *error) {
	lines, err := make(chan []byte), new(error)
	go func() {
		defer close(lines)
		sc := bufio.NewScanner(in)
		sc.Buffer(make([]byte, 0, 4096), wire.MaxMessage)
		for sc.Scan() {
			select {
			case lines <- slices.Clone(sc.Bytes()):
			case <-ctx.Done():
				return
			}
		}
		*err = sc.Err()
	}()
	return lines, err
}

func (s *server) handle(ctx context.Context, req wire.Request) (rep wire.Reply) {
	rep.ID = req.ID
	defer func() {
		if p := recover(); p != nil {
			rep.Result, rep.Error = nil, wire.Errorf(wire.Unverified, "%s: panic: %v", req.Op, p)
		}
		rep.At = time.Now()
		s.log.Debug("request", "op", req.Op, "args", string(req.Args), "err", rep.Error)
	}()
	h := s.ops[req.Op]
	if h == nil {
		rep.Error = wire.Errorf(wire.Unknown, "this agent does not know the op %q", req.Op)
		return rep
	}
	result, err := h(ctx, req.Args)
	if err != nil {
		rep.Error = asWireError(err)
		return rep
	}
	raw, err := json.Marshal(result)
	if err != nil {
		rep.Error = wire.Errorf(wire.Unverified, "encode the result: %v", err)
	}
	rep.Result = raw
	return rep
}

func asWireError(err error) *wire.Error {
	if e, ok := errors.AsType[*wire.Error](err); ok {
		return &wire.Error{Kind: e.Kind, Text: err.Error()}
	}
	return &wire.Error{Kind: wire.Unverified, Text: err.Error()}
}

// writeReply writes rep as one line. Errors are only logged, because they cannot be sent to the
// harness.
func (s *server) writeReply(rep wire.Reply) {
	line, err := json.Marshal(rep)
	if err != nil {
		s.log.Error("encode reply", "err", err)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.out.Write(append(line, '\n')); err != nil {
		s.log.Error("write reply", "err", err)
	}
}

func (s *server) ping(context.Context, json.RawMessage) (any, error) {
	h := hello()
	h.Version, h.Ops = wire.Version, slices.Sorted(maps.Keys(s.ops))
	return h, nil
}

func (s *server) probe(context.Context, json.RawMessage) (any, error) {
	res := wire.ProbeResult{Abilities: []wire.Ability{}}
	for _, f := range s.families {
		if f.Capability == "" {
			continue
		}
		a := wire.Ability{Name: f.Capability, Needs: f.Needs}
		if err := f.Probe(); err != nil {
			a.Missing = err.Error()
		}
		res.Abilities = append(res.Abilities, a)
	}
	return res, nil
}
