// Package simulator runs whole clusters of the raft core in virtual time. One seed decides
// everything: the cluster's size and tuning, each message's delay, loss or duplication, what a
// crash leaves of an unfinished disk write, when clocks drift and when members join and leave. The
// same seed gives the same run, step for step, so a failure can always be reproduced.
//
//	            ┌────────── events, by virtual time ◄──────────┐
//	            ▼                                               │
//	process: core.Step/Tick/Persisted… ─Drain─► disk, network, state machine
//	            │                                               │
//	            └── every effect ─► invariant checks ◄── clients: every response
//
// After every step the simulator checks the invariants against the global state: there is one
// leader per term, logs match, committed entries are never lost, a node votes once per term even
// across restarts, messages report only what is on disk, committed entries are on the disks of a
// quorum, reads see everything committed before they began, and writes respect real-time order. At
// the end it checks that the cluster recovers.
package simulator

import (
	"fmt"
	"io"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/node/raft"
	"github.com/raftcheck/raftcheck/node/wal"
)

// maxEvents is more than any run needs unless its messages multiply without bound. Even a wide
// window of single-entry appends, on links that reorder them, needs only a few million.
const maxEvents = 10_000_000

// World holds the state of one simulated run.
type World struct {
	plan   Plan
	rng    *rand.Rand
	now    raft.Time
	queue  queue
	slab   slab
	log    io.Writer    // nil for no log
	tracer *traceWriter // nil for no traces

	nodes          []*process
	initialConfig  raft.Config // the initial membership
	clients        []client
	global         globalState
	net            network
	faultsEnded    bool // set after Plan.Duration
	clientsStopped bool // clients start no new operations

	faults    []fault // every partition so far, including healed ones
	stats     Stats
	digest    uint64     // a running hash of all events
	violation *Violation // the first violation, or nil
}

// Violation is an invariant that did not hold.
type Violation struct {
	Invariant string
	Detail    string
	At        raft.Time
}

func (v *Violation) String() string {
	return fmt.Sprintf("%s, at %s: %s", v.Invariant, millis(v.At), v.Detail)
}

// Stats counts what happened in a run, so that a run that tested nothing can be recognized.
type Stats struct {
	Events, Messages, Elections, Commits int
	Writes, Reads, Undecided             int // Undecided counts attempts that ended without a result
	Crashes, Partitions, Pauses          int
	Snapshots, Installs, Configs         int
	Real, DiskErrors                     int // runs with real storage, and its failures
}

// Add adds the counts of o to s.
func (s *Stats) Add(o *Stats) {
	s.Events += o.Events
	s.Messages += o.Messages
	s.Elections += o.Elections
	s.Commits += o.Commits
	s.Writes += o.Writes
	s.Reads += o.Reads
	s.Undecided += o.Undecided
	s.Crashes += o.Crashes
	s.Partitions += o.Partitions
	s.Pauses += o.Pauses
	s.Snapshots += o.Snapshots
	s.Installs += o.Installs
	s.Configs += o.Configs
	s.Real += o.Real
	s.DiskErrors += o.DiskErrors
}

// Result is the outcome of a run.
type Result struct {
	Plan      Plan
	Stats     Stats
	Digest    uint64     // a hash of everything that happened, in order
	Violation *Violation // nil if all invariants held
}

// Run simulates the run of a seed. If log is not nil, everything that happens is written there.
func Run(seed uint64, log io.Writer) Result {
	rng := rand.New(rand.NewPCG(seed, 0x5eed))
	plan := planForSeed(seed, rng)
	plan.chooseStorage(seed%realEvery == 0, rng)
	return RunPlan(plan, rng, log)
}

// planForSeed generates the plan of a seed.
func planForSeed(seed uint64, rng *rand.Rand) Plan {
	plan := Draw(rng)
	if seed%denseEvery == denseEvery-1 {
		plan.favorDenseFaults(rng)
	}
	return plan
}

// Brief simulates shorter runs than [Run], fewer of them with raftnode's own storage. Most bugs
// show early in a run, and more than twice as many short runs fit in the same time. A cluster that
// has not recovered by the end is given the time that it has in [Run].
func Brief(seed uint64, log io.Writer) Result {
	res := brief(seed, 10*second, log)
	if res.Violation != nil && res.Violation.Invariant == recovery {
		res = brief(seed, 15*second, log)
	}
	return res
}

func brief(seed uint64, settle raft.Time, log io.Writer) Result {
	rng := rand.New(rand.NewPCG(seed, 0xb41ef))
	plan := planForSeed(seed, rng)
	plan.Duration, plan.Settle = plan.Duration/3, settle
	plan.chooseStorage(seed%(4*realEvery) == 0, rng)
	return RunPlan(plan, rng, log)
}

// RunPlan simulates a plan with all further choices taken from rng.
func RunPlan(plan Plan, rng *rand.Rand, log io.Writer) Result {
	w := newWorld(plan, rng)
	w.log = log
	return w.run()
}

func newWorld(plan Plan, rng *rand.Rand) *World {
	w := &World{plan: plan, rng: rng, digest: 1}
	w.global.committed = make([]committedEntry, 1)
	w.global.votes = make([][]raft.ID, plan.Nodes+plan.Spares)
	return w
}

func (w *World) run() (res Result) {
	plan := &w.plan
	defer func() {
		if r := recover(); r != nil {
			w.fail("assertion", "%v", r)
		}
		res = Result{w.plan, w.stats, w.digest, w.violation}
	}()
	w.setUp()
	w.runUntil(plan.Duration)
	w.endFaults()
	w.runUntil(plan.Duration + plan.Settle*2/3)
	w.clientsStopped = true
	for _, p := range w.nodes {
		p.appliedAtStop = p.machine.applied
	}
	w.runUntil(plan.Duration + plan.Settle - second)
	last := raft.Index(len(w.global.committed) - 1)
	w.runUntil(plan.Duration + plan.Settle)
	w.checkRecovered(last)
	return res
}

func (w *World) setUp() {
	for i := range w.plan.Nodes {
		w.initialConfig.Voters = append(w.initialConfig.Voters, raft.ID(i+1))
	}
	total := w.plan.Nodes + w.plan.Spares
	w.net.init(total)
	for i := range total {
		p := &process{w: w, id: raft.ID(i + 1), initialMember: i < w.plan.Nodes}
		p.retired = w.plan.DeadSpares && !p.initialMember
		if w.plan.Real {
			w.stats.Real = 1
			p.real = &realStorage{fs: wal.NewMemory()}
		}
		w.nodes = append(w.nodes, p)
	}
	for _, p := range w.nodes {
		if !p.retired {
			p.start()
		}
	}
	w.clients = make([]client, min(w.plan.Clients, maxClients))
	for i := range w.clients {
		w.after(upTo(w.rng, w.plan.Think+1), event{kind: evClient, node: int16(i)})
	}
	if w.plan.FaultEvery > 0 {
		w.after(upTo(w.rng, w.plan.FaultEvery), event{kind: evFault})
	}
	if w.plan.AdminEvery > 0 {
		w.after(upTo(w.rng, w.plan.AdminEvery), event{kind: evAdmin})
	}
}

func (w *World) process(id raft.ID) *process { return w.nodes[id-1] }

func (w *World) failed() bool { return w.violation != nil }

// fail records the first violation; the run ends there.
func (w *World) fail(invariant, format string, args ...any) {
	if w.violation == nil {
		w.violation = &Violation{invariant, fmt.Sprintf(format, args...), w.now}
	}
}

// schedule schedules an event for p after a delay. The event is dropped if p crashes or restarts
// first.
func (w *World) schedule(p *process, kind eventKind, in raft.Time, arg uint32) {
	w.scheduleAt(p, kind, w.now+in, arg)
}

func (w *World) scheduleAt(p *process, kind eventKind, at raft.Time, arg uint32) {
	w.queue.push(event{at: at, kind: kind, node: int16(p.id), generation: p.generation, arg: arg})
}

func (w *World) after(in raft.Time, e event) {
	e.at = w.now + in
	w.queue.push(e)
}

func (w *World) runUntil(end raft.Time) {
	for len(w.queue.heap) > 0 && w.queue.heap[0].at <= end && !w.failed() {
		e := w.queue.pop()
		w.now = e.at
		if w.stats.Events++; w.stats.Events > maxEvents {
			w.fail("storm", "%d events in %s: messages breed messages", w.stats.Events, millis(w.now))
		}
		w.digest = mix(w.digest, uint64(e.at)<<8^uint64(e.kind)<<56^uint64(e.node)<<48^uint64(e.arg))
		w.handle(&e)
	}
	w.now = end
}

func (w *World) handle(e *event) {
	switch e.kind {
	case evClient:
		w.clientStep(int(e.node))
	case evFault:
		w.nextFault()
	case evHeal:
		w.heal(int(e.arg))
	case evAdmin:
		w.admin()
	case evDeliver:
		w.deliver(e)
	case evStart:
		if p := w.nodes[e.node-1]; p.core == nil && p.generation == e.generation && !p.retired {
			w.trace(p, "restart", "")
			p.start()
		}
	default:
		if p := w.nodes[e.node-1]; p.core != nil && p.generation == e.generation {
			p.handle(e)
		}
	}
}

// handle delivers an event to the process, or queues it if the process is paused.
func (p *process) handle(e *event) {
	if p.paused && e.kind != evCrash && e.kind != evResume {
		p.queued = append(p.queued, *e)
		return
	}
	switch e.kind {
	case evTimer:
		p.timer(e.at)
	case evDrain:
		p.drain()
	case evDisk:
		p.finishSync()
	case evApply:
		p.applyAll()
		if p.core != nil {
			p.afterInput()
		}
	case evFetched:
		p.finishFetch(e.arg)
	case evSaved:
		p.finishSnapshot()
	case evCrash:
		p.w.crash(p)
	case evIsolate:
		p.w.isolate(p)
	case evResume:
		p.resume()
	}
}

func (p *process) resume() {
	p.w.trace(p, "resume", "")
	p.paused = false
	queued := p.queued
	p.queued = nil
	if p.w.rng.IntN(2) == 0 { // pending timers, messages and requests may run in any order
		p.w.rng.Shuffle(len(queued), func(i, k int) { queued[i], queued[k] = queued[k], queued[i] })
	}
	for i := range queued {
		if p.paused || p.core == nil {
			p.queued = append(p.queued, queued[i])
			continue
		}
		switch e := &queued[i]; e.kind {
		case evDeliver:
			p.w.deliver(e)
		case evInvoke:
			p.w.request(p, int(e.arg), e.generation)
		default:
			if e.generation == p.generation {
				p.handle(e)
			}
		}
	}
}

// recordEvent adds an event of the core to the digest and the log.
func (w *World) recordEvent(p *process, e *raft.Event) {
	w.digest = mix(w.digest, uint64(p.id)<<56^uint64(e.Term)<<32^uint64(e.Index)^hash([]byte(e.Kind)))
	if w.log != nil {
		w.trace(p, e.Kind, fmt.Sprintf("term %d index %d peer %d %s", e.Term, e.Index, e.Peer, e.Detail))
	}
}

func (w *World) trace(p *process, what, detail string) {
	if w.log != nil {
		fmt.Fprintf(w.log, "%12s %s %s %s\n", millis(w.now), p.id, what, detail)
	}
}
