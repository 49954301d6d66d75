//go:build linux && amd64

package tracer

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// agent serves one connection to [sandbox.TracerSocket], and so one machine. It takes the place of
// the process that injects faults on the other runtimes.
type agent struct {
	tracer  *tracer
	machine *machine // nil before [sandbox.OpCreate]
	ops     map[string]op

	fd      int // noFile once the connection has ended
	watch   *watch
	in, out []byte
}

// op performs a request, and calls reply once, at once or later.
type op func(args json.RawMessage, reply replier)

// replier sends the result of an op, or its error.
type replier func(result any, err error)

// later returns an op that takes arguments of some type.
func later[Args any](do func(Args, replier)) op {
	return func(raw json.RawMessage, reply replier) {
		var args Args
		if err := json.Unmarshal(raw, &args); err != nil && raw != nil {
			reply(nil, wire.Errorf(wire.Refused, "arguments %.200q: %v", raw, err))
			return
		}
		do(args, reply)
	}
}

// atOnce is [later] for an op that does not wait.
func atOnce[Args, Result any](do func(Args) (Result, error)) op {
	return later(func(args Args, reply replier) { reply(do(args)) })
}

// query returns an op without arguments that cannot fail.
func query[Result any](do func() Result) op {
	return func(_ json.RawMessage, reply replier) { reply(do(), nil) }
}

// command returns an op without a result that cannot fail.
func command[Args any](do func(Args)) op {
	return later(func(args Args, reply replier) {
		do(args)
		reply(nil, nil)
	})
}

// serveAgents accepts connections.
func (tr *tracer) serveAgents(listener int) {
	tr.poller.add(listener, unix.EPOLLIN, func(uint32) {
		for {
			fd, _, err := unix.Accept4(listener, unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
			if err == unix.EAGAIN {
				return
			}
			check(err)
			a := &agent{tracer: tr, fd: fd}
			a.ops = map[string]op{sandbox.OpCreate: atOnce(a.create), OpTrail: query(tr.trail),
				sandbox.OpHosts: command(tr.setHosts),
				OpServing:       command(func(any) { tr.isServing = true }),
				wire.OpPing:     query(func() wire.Hello { return wire.Hello{Version: wire.Version} })}
			a.watch = tr.poller.add(fd, unix.EPOLLIN, a.onEvents)
		}
	})
}

func (a *agent) create(args sandbox.CreateArgs) (_ any, err error) {
	if a.tracer.network.IsTaken(args.Addr) {
		return nil, wire.Errorf(wire.Refused, "another machine has the address %v", args.Addr)
	}
	args.Program, args.Next = a.tracer.cfg.Programs[args.Program], a.tracer.cfg.Programs[args.Next]
	args.Shared, args.Writable = nil, nil
	if a.machine, err = a.tracer.newMachine(args, ""); err != nil {
		return nil, err
	}
	delete(a.ops, sandbox.OpCreate)
	maps.Copy(a.ops, a.machine.processOps())
	maps.Copy(a.ops, a.machine.networkOps())
	maps.Copy(a.ops, a.machine.clockOps())
	maps.Copy(a.ops, a.machine.observationOps())
	return nil, nil
}

func (a *agent) onEvents(events uint32) {
	for data := a.tracer.readSome(a.fd); len(data) > 0; data = a.tracer.readSome(a.fd) {
		a.in = append(a.in, data...)
	}
	for bytes.IndexByte(a.in, '\n') >= 0 {
		var line []byte
		var req wire.Request
		line, a.in, _ = bytes.Cut(a.in, []byte("\n"))
		if check(json.Unmarshal(line, &req)); !req.Cancel { // the caller drops a late reply
			a.serve(req)
		}
	}
	if a.flush(); events&unix.EPOLLHUP != 0 {
		a.tracer.poller.remove(a.watch)
		check(unix.Close(a.fd))
		if a.fd = noFile; a.machine != nil {
			a.machine.remove()
		}
	}
}

// replyDelay is how long a reply takes. Without it, a harness that polls an agent would make
// hundreds of calls in each virtual millisecond.
const replyDelay = time.Millisecond

func (a *agent) serve(req wire.Request) {
	reply := func(result any, err error) {
		rep := wire.Reply{ID: req.ID, At: a.tracer.timeOfDay()}
		if err == nil {
			rep.Result = must(json.Marshal(result))
		} else if rep.Error, _ = errors.AsType[*wire.Error](err); rep.Error == nil {
			rep.Error = wire.Errorf(wire.Unverified, "%v", err)
		}
		a.tracer.world.After(replyDelay, func() {
			a.out = append(append(a.out, must(json.Marshal(rep))...), '\n')
			a.flush()
		})
	}
	if do := a.ops[req.Op]; do != nil {
		do(req.Args, reply)
	} else {
		reply(nil, wire.Errorf(wire.Unknown, "the runtime sim does not offer this"))
	}
}

// flush sends as much of the replies as the connection takes.
func (a *agent) flush() {
	if len(a.out) == 0 || a.fd == noFile {
		return
	}
	n, _ := send(a.fd, a.out) // if the connection has ended, an event is on its way
	if a.out = a.out[max(n, 0):]; len(a.out) > 0 {
		a.tracer.poller.change(a.watch, unix.EPOLLIN|unix.EPOLLOUT)
	}
}

// timeOfDay returns the time that a correct clock shows.
func (tr *tracer) timeOfDay() time.Time { return tr.cfg.Start.Add(tr.world.Now()) }
