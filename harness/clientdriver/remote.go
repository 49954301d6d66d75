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

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/presetup"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// ErrGone reports that the driver's stream has ended, so that no more requests are possible.
var ErrGone = errors.New("the client driver is gone")

// Remote runs operations through a driver at the other end of a stream. Its methods may be called
// concurrently.
type Remote struct {
	changeFunc
	stream io.ReadWriteCloser
	out    *lineWriter
	now    func() time.Duration
	limit  time.Duration // the time limit for a response

	// offset is added to a time on the driver's clock to get a time on the run's clock. It is
	// constant, so operations keep their exact order.
	//
	// The offset is an overestimate, by less than one round trip through the stream. That is the safe
	// direction: an operation without a reply keeps the harness's own invocation time, which may then
	// seem too early relative to other operations, but never too late.
	offset time.Duration

	mu      sync.Mutex
	lastID  uint64                // guarded by mu
	waiting map[uint64]chan reply // guarded by mu; nil once the stream has ended
	err     error                 // why the stream has ended; guarded by mu
	gone    chan struct{}         // closed when the stream has ended, before waiting calls return
}

// Config is the configuration of a Remote.
type Config struct {
	System   sut.Ref
	Workload string
	Nodes    []sut.Node
	// Timeout is the time limit of each operation.
	Timeout time.Duration
	// Now is the clock of the run.
	Now func() time.Duration
}

// pings is the number of clock comparisons before a run.
const pings = 8

// NewRemote sends the hello to the driver at the other end of stream, and takes ownership of
// stream.
func NewRemote(ctx context.Context, stream io.ReadWriteCloser, cfg Config) (*Remote, error) {
	r := &Remote{
		stream: stream, out: &lineWriter{enc: json.NewEncoder(stream)}, now: cfg.Now,
		limit:   cfg.Timeout + 5*time.Second,
		waiting: map[uint64]chan reply{}, gone: make(chan struct{}),
	}
	r.changeFunc = r.change
	helloReply := make(chan reply, 1)
	// The reply to the hello has the ID 0.
	r.waiting[0] = helloReply
	go r.read(ctx)
	err := r.out.write(hello{
		Version: protocolVersion, System: cfg.System, Workload: cfg.Workload,
		Nodes: cfg.Nodes, Timeout: cfg.Timeout,
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start the client driver: %w", err), stream.Close())
	}
	first, err := r.await(ctx, helloReply, r.limit)
	if err == nil && first.Error != "" {
		err = errors.New(first.Error)
	}
	if err == nil {
		err = r.compareClocks(ctx)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start the client driver: %w", err), stream.Close())
	}
	return r, nil
}

// compareClocks sets offset. The driver reads its clock at some time between the sending of a ping
// and the arrival of the reply, so the shortest round trip gives the tightest bounds. offset is the
// upper bound.
func (r *Remote) compareClocks(ctx context.Context) error {
	shortestTrip := time.Duration(1<<63 - 1)
	for range pings {
		sent := r.now()
		rep, err := r.call(ctx, request{})
		if err != nil {
			return err
		}
		arrived := r.now()
		if trip := arrived - sent; trip < shortestTrip {
			shortestTrip, r.offset = trip, arrived-rep.Now
		}
	}
	return nil
}

// Do runs op on op.Node. If the outcome is unknown because of the driver, the error of the
// operation says so.
func (r *Remote) Do(ctx context.Context, op history.Op) Done {
	invokedAt := r.now()
	rep, err := r.call(ctx, request{Op: &op})
	if err != nil || rep.Op == nil {
		if err == nil {
			err = errors.New("the client driver sent an invalid answer")
		}
		op.Type, op.Error = history.Info, history.OwnTrouble(err.Error())
		if sut.Definite(err) {
			op.Type = history.Fail
		}
		op.Start, op.Time = invokedAt, r.now()
		return Done{Op: op}
	}
	completion := *rep.Op
	completion.Start = max(completion.Start+r.offset, invokedAt)
	completion.Time = max(completion.Time+r.offset, completion.Start)
	return Done{Op: completion, Leader: rep.Leader}
}

// Status returns the status of a node.
func (r *Remote) Status(ctx context.Context, id sut.NodeID) (sut.Status, error) {
	rep, err := r.call(ctx, request{Status: id})
	if err != nil {
		return sut.Status{}, err
	}
	if rep.Status == nil {
		err := errors.New(rep.Error)
		switch {
		case rep.Permanent:
			err = sut.Hopeless(err)
		case rep.HarnessError:
			err = sut.Own(err)
		}
		return sut.Status{}, err
	}
	return *rep.Status, nil
}

// CPU returns the CPU time of the driver and its client programs, or nil if it is not known.
func (r *Remote) CPU(ctx context.Context) cputime.Times {
	rep, _ := r.call(ctx, request{CPU: true}) // after an error the reply is empty
	return rep.CPU
}

// Gone returns a channel that is closed when the driver has exited for any reason. No more requests
// are possible then.
func (r *Remote) Gone() <-chan struct{} { return r.gone }

// Err returns the reason why the driver has exited, or nil if it has not.
func (r *Remote) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Close ends the driver.
func (r *Remote) Close() error {
	err := r.stream.Close()
	<-r.gone
	return err
}

func (r *Remote) call(ctx context.Context, req request) (reply, error) {
	return r.callWithin(ctx, req, r.limit)
}

func (r *Remote) callWithin(
	ctx context.Context, req request, limit time.Duration,
) (reply, error) {
	ch, observe := make(chan reply, 1), exchange.Observer(ctx)
	req.Observe, req.Group = observe != nil, sut.GroupFrom(ctx)
	req.BeforeSetup = presetup.Is(ctx)
	r.mu.Lock()
	if r.waiting == nil {
		r.mu.Unlock()
		return reply{}, sut.Failed(sut.Own(ErrGone)) // the request was not sent
	}
	r.lastID++
	req.ID = r.lastID
	r.waiting[req.ID] = ch
	r.mu.Unlock()
	if err := r.out.write(req); err != nil {
		r.forget(req.ID)
		return reply{}, sut.Own(fmt.Errorf("%w: %w", ErrGone, err))
	}
	rep, err := r.await(ctx, ch, limit)
	if err != nil {
		r.forget(req.ID)
	}
	if observe != nil {
		rep.forwardExchanges(observe)
	}
	return rep, err
}

func (r *Remote) forget(id uint64) {
	r.mu.Lock()
	delete(r.waiting, id)
	r.mu.Unlock()
}

func (r *Remote) await(
	ctx context.Context, ch chan reply, limit time.Duration,
) (reply, error) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case rep, ok := <-ch:
		if !ok {
			return reply{}, sut.Own(r.Err())
		}
		return rep, nil
	case <-timer.C:
		return reply{}, sut.Own(fmt.Errorf("the client driver did not answer within %v", limit))
	case <-ctx.Done():
		return reply{}, context.Cause(ctx)
	}
}

// read passes replies to the calls that wait for them, and secrets to the listener of ctx, until
// the stream ends.
func (r *Remote) read(ctx context.Context) {
	dec := json.NewDecoder(bufio.NewReaderSize(r.stream, 1<<16))
	for {
		var rep reply
		if err := dec.Decode(&rep); err != nil {
			r.mu.Lock()
			waiting := r.waiting
			r.waiting, r.err = nil, ErrGone
			if !errors.Is(err, io.EOF) { // keep the reason
				r.err = fmt.Errorf("%w: %w", ErrGone, err)
			}
			r.mu.Unlock()
			close(r.gone)
			for _, ch := range waiting {
				close(ch)
			}
			return
		}
		if rep.Secret != nil {
			secret.Announce(ctx, string(rep.Secret))
			continue
		}
		r.mu.Lock()
		ch := r.waiting[rep.ID]
		delete(r.waiting, rep.ID)
		r.mu.Unlock()
		if ch != nil {
			ch <- rep
		}
	}
}
