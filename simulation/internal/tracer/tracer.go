//go:build linux && amd64

package tracer

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/simulation/internal/network"
	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/vdso"
	"github.com/raftcheck/raftcheck/simulation/internal/world"
)

// maxTime ends a simulation whose first process never does.
const maxTime = 24 * time.Hour

// tracer is the state of a simulation. Only the thread that traces uses it, except for the fields
// of the watchdog.
type tracer struct {
	cfg     Config
	world   *world.World
	network *network.Network
	poller  *poller
	shared  *vdso.Shared
	home    home

	// main is the first process, and ready has the machines that have a thread to run, in turn.
	main  *process
	ready []*machine
	// machinesNamed counts the machines that have had each name.
	machinesNamed map[string]int
	threads       map[int]*thread
	volumes       map[string]*volume // by name
	// pairs has the descriptors that the tracer emulates, by the inodes of the programs' ends.
	pairs map[uint64]emulated
	// isKilling says that processes may end with SIGKILL. At other times it comes from outside.
	isKilling bool
	buffer    []byte
	// isServing says that [OpServing] has come. For needlessFiles see [thread.missProcFile].
	isServing     bool
	needlessFiles map[string]bool

	turn   uint64
	hash   uint64
	result Result
	watchdog
}

// refusal is the value of a panic that ends a simulation which cannot go on faithfully. No program
// gets to see a wrong result.
type refusal struct{ error }

// check ends the simulation if a call of the tracer itself has failed.
func check(err error) {
	if err != nil {
		panic(refusal{fmt.Errorf("the tracer has failed: %w", err)})
	}
}

// must is [check] for a call with a result.
func must[T any](value T, err error) T {
	check(err)
	return value
}

// Run carries out a simulation. The process must have been started with sandbox.Attributes, and
// must exit afterwards, which ends all programs. interrupt holds a signal for the first process,
// once there is one.
func Run(cfg Config, interrupt *atomic.Int32, stdout, stderr io.Writer) (res Result) {
	runtime.LockOSThread()
	tr := &tracer{cfg: cfg, world: world.New(cfg.Seed), machinesNamed: map[string]int{},
		threads: map[int]*thread{}, pairs: map[uint64]emulated{}, buffer: make([]byte, 256<<10),
		needlessFiles: map[string]bool{}, volumes: map[string]*volume{}}
	defer func() {
		switch p := recover().(type) {
		case nil:
		case refusal:
			tr.result.Problem = tr.explain(p)
		case tracee.Error:
			tr.result.Problem = tr.explain(p)
		default:
			panic(p)
		}
		tr.result.Elapsed, tr.result.Traps = tr.world.Now(), tr.traps.Load()
		res = tr.result
		res.Trail = tr.trail()
	}()
	tr.network, tr.poller = network.New(tr.world, cfg.Subnet), newPoller()
	for _, b := range cfg.Branches {
		tr.world.At(b.At, func() { tr.world.Branch(b.Number) })
	}
	tr.world.CallDue()
	tr.moveIn()
	go tr.watch(cfg.MaxSpin)
	tr.startMain(stdout, stderr)
	tr.schedule(interrupt)
	return res
}

// schedule runs threads and lets time pass, until the first process has ended.
func (tr *tracer) schedule(interrupt *atomic.Int32) {
	for ; !tr.main.hasEnded; tr.turn++ {
		tr.passInterrupt(syscall.Signal(interrupt.Load()))
		for time.Duration(len(tr.result.Hashes)+1)*hashInterval <= tr.world.Now() {
			tr.result.Trail = tr.trail()
		}
		if tr.world.CallDue() || len(tr.ready) == 0 {
			tr.poller.dispatch()
		}
		if len(tr.ready) > 0 {
			m := tr.ready[0]
			tr.ready, m.isQueued = tr.ready[1:], false
			m.runOne()
		} else if !tr.world.Skip() || tr.world.Now() > maxTime {
			check(errors.New("the first process never ends"))
		}
	}
	tr.poller.dispatch() // for its last output
	tr.result.ExitCode = tr.main.exitCode()
}

// passInterrupt sends the first process the signal of an earlier simulation when its turn has come,
// or else one from outside. It sends only one.
func (tr *tracer) passInterrupt(signal syscall.Signal) {
	if saved := tr.cfg.Interrupt; saved != nil && saved.Turn == tr.turn {
		signal = saved.Signal
	}
	if signal != 0 && tr.result.Interrupt == nil {
		tr.result.Interrupt = &Interrupt{Turn: tr.turn, Signal: signal}
		tr.main.signal(signal)
	}
}

// mix adds to the digest of what has happened.
func (tr *tracer) mix(values ...uint64) {
	const goldenRatio = 0x9e3779b97f4a7c15
	for _, v := range values {
		tr.hash = (tr.hash ^ v) * goldenRatio
		tr.hash ^= tr.hash >> 29
	}
}

// trail returns the trail up to now. It is valid until the next call.
func (tr *tracer) trail() Trail {
	return Trail{Hashes: append(tr.result.Hashes, uint32(tr.hash)), Interrupt: tr.result.Interrupt}
}

// randomBytes fills b from a stream.
func randomBytes(rng *rand.Rand, b []byte) []byte {
	var word uint64
	for i := range b {
		if i%8 == 0 {
			word = rng.Uint64()
		}
		b[i], word = byte(word), word>>8
	}
	return b
}
