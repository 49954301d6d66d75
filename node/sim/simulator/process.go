package simulator

import (
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/node/raft"
)

// process is one node: its disk, which survives crashes, and, while it runs, the core, the state
// machine and the driver between them and the simulated world.
type process struct {
	w    *World
	id   raft.ID
	disk disk
	real *realStorage // raftnode's own storage and state machine, in some runs

	core       *raft.Node // nil while down
	traceSeq   uint64     // events traced since the last start
	generation uint32     // counts starts and crashes, so that stale events can be dropped
	out        raft.Output
	paused     bool
	queued     []event        // events that arrived while the process was paused
	inbox      []inboxMessage // messages not yet processed; only when tracing

	machine      machine
	backlog      []raft.Entry      // committed, not yet applied
	applyPending bool              // an evApply is scheduled
	unsent       []raft.Outgoing   // waiting for the disk
	proposals    []clientWrite     // proposals not yet applied, in index order
	reads        []clientRead      // reads that wait for the state machine
	readsInCore  int               // reads that the core accepted and has not completed
	fetch        raft.SnapshotMeta // the snapshot being fetched
	fetchFrom    raft.ID           // the node that serves that snapshot

	timerAt      raft.Time // when the next evTimer is due; 0 for none
	drainPending bool      // an evDrain is scheduled

	clockBase raft.Time // local time = clockBase + now + now*driftPPM/1e6
	driftPPM  int64

	lastHeard     map[raft.ID]raft.Time // by peer: the local time of its last message
	mirror        mirror                // the core's log, reconstructed from its effects
	leaderSince   raft.Time             // the local time when the node became leader
	leaderTerm    raft.Term             // the term that it leads according to its events, or 0
	commitIndex   raft.Index            // its commit index, according to its events
	activeConfig  raft.Config           // the membership against which quorums are checked
	initialMember bool                  // false for spare nodes
	retired       bool                  // stays down permanently
	appliedAtStop raft.Index            // the applied index when the clients stopped
}

type clientWrite struct {
	index  raft.Index
	term   raft.Term
	client int
	seq    uint32
}

type clientRead struct {
	index  raft.Index
	client int
	seq    uint32
}

// localTime returns the time on the node's clock.
func (p *process) localTime() raft.Time {
	return p.clockBase + p.w.now + p.w.now*raft.Time(p.driftPPM)/1e6
}

// start brings the process up from its disk.
func (p *process) start() {
	w := p.w
	p.generation++
	opts := w.plan.Raft
	opts.ID = p.id
	opts.Rand = rand.New(rand.NewPCG(w.rng.Uint64(), w.rng.Uint64()))
	if d := w.plan.DriftPPM; d > 0 {
		p.driftPPM = int64(pick(w.rng, -d, d, w.rng.IntN(2*d+1)-d))
	}
	p.clockBase = upTo(w.rng, 1000*second)
	var initialConfig raft.Config
	if p.initialMember {
		initialConfig = w.initialConfig
	}
	from, err := p.recover(initialConfig)
	if err != nil {
		w.fail("storage", "%s recovers: %v", p.id, err)
		return
	}
	core, err := raft.New(p.localTime(), opts, from)
	if err != nil {
		w.fail("restart", "%s: %v", p.id, err)
		return
	}
	p.core, p.lastHeard = core, map[raft.ID]raft.Time{}
	p.machine = p.disk.state
	p.mirror.restore(w, &p.disk, from)
	config := p.mirror.config()
	p.activeConfig, p.leaderTerm, p.commitIndex = *config, 0, from.Snapshot.Index
	p.drain()
}

// recover reads the disk.
func (p *process) recover(initialConfig raft.Config) (raft.Restored, error) {
	if p.real == nil {
		return p.disk.restored(initialConfig), nil
	}
	return p.real.open(p, initialConfig)
}

// crash ends the process. Its clients learn nothing.
func (p *process) crash() {
	if p.core == nil {
		return
	}
	w := p.w
	p.generation++
	p.core = nil
	tear := chance(w.rng, w.plan.TearPerMille)
	if p.real == nil {
		p.disk.crash(w.rng, tear)
	} else {
		p.crashReal(tear)
	}
	for _, c := range p.proposals {
		w.expireAttempt(c.client, c.seq)
	}
	for _, r := range p.reads {
		w.expireAttempt(r.client, r.seq)
	}
	p.out, p.paused, p.queued, p.inbox = raft.Output{}, false, nil, nil
	p.backlog, p.applyPending, p.unsent, p.proposals, p.reads = nil, false, nil, nil, nil
	p.timerAt, p.drainPending, p.fetch, p.readsInCore = 0, false, raft.SnapshotMeta{}, 0
}

// afterInput runs after each input to the core: its effects are drained at once, or a little later
// together with those of more inputs.
func (p *process) afterInput() {
	if p.w.tracer != nil { // when tracing, only messages are batched
		p.drain()
		return
	}
	p.batchOrDrain()
}

// batchOrDrain waits for more inputs if the plan coalesces them.
func (p *process) batchOrDrain() {
	if c := p.w.plan.Coalesce; c > 0 {
		if !p.drainPending {
			p.drainPending = true
			p.w.schedule(p, evDrain, upTo(p.w.rng, c), 0)
		}
		return
	}
	p.drain()
}

// drain carries out the core's effects until there are none.
func (p *process) drain() {
	p.drainPending = false
	if p.w.tracer != nil {
		p.processInbox()
	}
	for p.core != nil && !p.w.failed() && p.core.Drain(&p.out) {
		p.handleOutput()
	}
	if p.core != nil {
		p.setTimer()
	}
}

func (p *process) handleOutput() {
	o := &p.out
	for _, e := range o.Events {
		p.w.tracer.event(p, e, 0)
	}
	p.save(o)
	p.mirror.applyOutput(p, o)
	p.w.observe(p, o)
	for i := range o.Send {
		if m := &o.Send[i]; m.After == 0 {
			p.w.transmit(p, &m.Message)
		} else {
			p.unsent = append(p.unsent, *m)
		}
	}
	if o.Install != nil {
		p.startFetch(*o.Install, o.InstallFrom)
	}
	if o.Restore != nil {
		p.restoreState()
	}
	p.backlog = append(p.backlog, o.Apply...)
	p.applyOrSchedule()
	for _, r := range o.Reads {
		p.readDone(r)
	}
	if p.core == nil {
		return // a reaction to one of the events ended this process
	}
	p.w.injectAfterEvents(p, o.Events)
}

// setTimer makes sure that an evTimer comes no later than the core's deadline.
func (p *process) setTimer() {
	wait := max(0, p.core.Deadline()-p.localTime())
	// A slow clock reaches the deadline later; the timer then finds that it is not yet due.
	at := p.w.now + wait*1e6/(1e6+raft.Time(p.driftPPM)) + 1
	if p.timerAt == 0 || at < p.timerAt {
		p.timerAt = at
		p.w.scheduleAt(p, evTimer, at, 0)
	}
}

func (p *process) timer(at raft.Time) {
	if at != p.timerAt {
		return // an earlier timer replaced it
	}
	p.timerAt = 0
	if p.w.tracer != nil {
		p.drain()
		return
	}
	if p.localTime() >= p.core.Deadline() {
		p.core.Tick(p.localTime())
		p.w.checkQuorumHeard(p)
		p.afterInput()
		return
	}
	p.setTimer()
}

// applyOrSchedule applies the backlog, now or after the lag that the plan gives the state machine.
func (p *process) applyOrSchedule() {
	if len(p.backlog) == 0 {
		return
	}
	if lag := p.w.plan.ApplyDelay; lag > 0 {
		if !p.applyPending {
			p.applyPending = true
			p.w.schedule(p, evApply, upTo(p.w.rng, lag), 0)
		}
		return
	}
	p.applyAll()
}

func (p *process) applyAll() {
	p.applyPending = false
	for i := range p.backlog {
		e := &p.backlog[i]
		if e.Index <= p.machine.applied {
			continue
		}
		if e.Index != p.machine.applied+1 {
			p.w.fail("apply order", "%s applies %d after %d", p.id, e.Index, p.machine.applied)
			return
		}
		version := p.apply(e)
		p.w.checkStateDigest(p, e)
		p.respondToWrite(e, version)
	}
	p.backlog = p.backlog[:0]
	p.core.Applied(p.machine.applied)
	p.respondToReads()
	p.maybeSnapshot()
}

// respondToWrite reports the outcome to the client whose proposal had e's index.
func (p *process) respondToWrite(e *raft.Entry, version raft.Index) {
	k := 0
	for k < len(p.proposals) && p.proposals[k].index <= e.Index {
		switch c := p.proposals[k]; {
		case c.index < e.Index:
			p.w.expireAttempt(c.client, c.seq) // skipped by a snapshot
		case c.term == e.Term:
			p.w.completeWrite(c.client, c.seq, version)
		default:
			p.w.expireAttempt(c.client, c.seq) // overwritten: the client tries again
		}
		k++
	}
	p.proposals = slices.Delete(p.proposals, 0, k)
}

// dropProposalsFrom drops the proposals from index i on: they were made in an earlier term and
// have been truncated since.
func (p *process) dropProposalsFrom(i raft.Index) {
	for k := len(p.proposals) - 1; k >= 0 && p.proposals[k].index >= i; k-- {
		p.w.expireAttempt(p.proposals[k].client, p.proposals[k].seq)
		p.proposals = p.proposals[:k]
	}
}

func (p *process) readDone(r raft.ReadDone) {
	p.readsInCore--
	client, seq := int(r.ID>>32), uint32(r.ID)
	if r.Err != nil {
		p.w.expireAttempt(client, seq)
		return
	}
	p.w.tracer.event(p, raft.Event{Kind: "read", Index: r.Index}, r.ID)
	p.w.checkReadIndex(p, client, seq, r.Index)
	p.reads = append(p.reads, clientRead{r.Index, client, seq})
	p.respondToReads()
}

func (p *process) respondToReads() {
	p.reads = slices.DeleteFunc(p.reads, func(r clientRead) bool {
		if r.index > p.machine.applied {
			return false
		}
		p.w.completeRead(r.client, r.seq, &p.machine)
		return true
	})
}
