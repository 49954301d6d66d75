package clientdriver

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/presetup"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// Lookup returns the system and the client function of the workload that the harness names.
type Lookup func(system sut.Ref, workload string) (sut.System, Do, error)

// Serve runs the driver: it reads requests from in and writes replies to out until in ends or ctx
// is done. It runs requests concurrently.
func Serve(ctx context.Context, in io.Reader, out io.Writer, lookup Lookup) error {
	base := time.Now()
	now := func() time.Duration { return time.Since(base) }
	dec := json.NewDecoder(bufio.NewReaderSize(in, 1<<16))
	w := &lineWriter{enc: json.NewEncoder(out)}

	var h hello
	if err := dec.Decode(&h); err != nil {
		return fmt.Errorf("read the hello: %w", err)
	}
	if h.Version != protocolVersion {
		return fmt.Errorf("the harness uses driver protocol %d, but this driver uses %d",
			h.Version, protocolVersion)
	}
	system, do, err := lookup(h.System, h.Workload)
	if err != nil {
		w.reply(reply{Now: now(), Error: err.Error()})
		return err
	}
	local := NewLocal(system, h.Nodes, do, h.Timeout, now)
	defer local.Close()
	w.reply(reply{Now: now()})

	ctx = secret.WithListener(ctx, func(value string) { w.reply(reply{Secret: []byte(value)}) })
	ctx, cancel := context.WithCancel(ctx)
	pool := &goroutinePool{idle: make(chan func())}
	defer pool.close()
	defer cancel()
	for {
		var req request
		if err := dec.Decode(&req); err != nil {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return fmt.Errorf("read a request: %w", err)
		}
		if req.Op == nil && req.Status == "" && req.Change == nil {
			w.reply(handlePing(req, now()))
			continue
		}
		respond := func(ctx context.Context) reply { return handleRequest(ctx, local, req, now) }
		if req.Observe {
			pool.run(func() { w.reply(respondWithExchanges(ctx, respond)) })
		} else {
			pool.run(func() { w.reply(respond(ctx)) })
		}
	}
}

// goroutinePool reuses goroutines, since a new one must grow its stack several times for each
// request.
type goroutinePool struct {
	idle chan func() // unbuffered, so that no task waits for another
	all  sync.WaitGroup
}

// run starts task at once.
func (p *goroutinePool) run(task func()) {
	select {
	case p.idle <- task:
	default:
		p.all.Go(func() {
			task()
			for next := range p.idle {
				next()
			}
		})
	}
}

// close waits for all tasks.
func (p *goroutinePool) close() {
	close(p.idle)
	p.all.Wait()
}

func handlePing(req request, now time.Duration) reply {
	rep := reply{ID: req.ID, Now: now}
	if req.CPU {
		if used, ok := cputime.Tree(); ok {
			rep.CPU = cputime.Times{cputime.Clients: used}
		}
	}
	return rep
}

func handleRequest(ctx context.Context, local *Local, req request, now func() time.Duration) reply {
	if req.Op != nil {
		d := local.Do(ctx, *req.Op)
		return reply{ID: req.ID, Now: now(), Op: &d.Op, Leader: d.Leader}
	}
	ctx = sut.WithGroup(ctx, req.Group)
	if req.BeforeSetup {
		ctx = presetup.Context(ctx)
	}
	if req.Change != nil {
		ids, err := local.change(ctx, *req.Change)
		return reply{ID: req.ID, Now: now(), Changed: newChangeResult(ids, err)}
	}
	statusCtx, cancel := context.WithTimeout(ctx, timing.StatusTimeout)
	defer cancel()
	st, err := local.Status(statusCtx, req.Status)
	if err != nil {
		return reply{ID: req.ID, Now: now(), Error: err.Error(), HarnessError: sut.IsOwn(err),
			Permanent: sut.IsHopeless(err)}
	}
	return reply{ID: req.ID, Now: now(), Status: &st}
}

// lineWriter writes JSON lines. It may be used concurrently.
type lineWriter struct {
	mu  sync.Mutex // guards enc
	enc *json.Encoder
}

func (w *lineWriter) write(v any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.enc.Encode(v)
}

// reply writes a reply of the driver. It ignores errors, since the other side notices when the
// stream has ended.
func (w *lineWriter) reply(r reply) { _ = w.write(r) }
