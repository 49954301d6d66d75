package simulator

import (
	"fmt"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/node/raft"
)

const (
	microsecond raft.Time = 1e3
	millisecond raft.Time = 1e6
	second      raft.Time = 1e9
)

// Plan holds the settings of a run, chosen at random from its seed: the cluster's size and
// tuning, how unreliable its network, disks and clocks are, and how often faults occur.
// Probabilities are per mille, unless the name ends in Pct.
type Plan struct {
	Nodes    int       // the initial number of members
	Spares   int       // the number of additional nodes, which membership changes can add
	Duration raft.Time // how long faults are injected
	Settle   raft.Time // time without faults afterwards, in which the cluster must recover

	Raft raft.Options // ID and Rand are set per node

	// Network: a message takes Delay plus up to Jitter. Of 1000 messages, LongPerMille take Delay
	// plus up to LongDelay instead, LossPerMille are lost and DupPerMille are duplicated.
	Delay, Jitter, LongDelay                raft.Time
	LongPerMille, LossPerMille, DupPerMille int
	FIFO                                    bool // a link never reorders, as TCP

	// Disk: a sync takes Sync plus up to SyncJitter. Of 1000 syncs, StallPerMille take up to
	// Stall longer.
	Sync, SyncJitter, Stall raft.Time
	StallPerMille           int
	TearPerMille            int // the probability that a crash keeps part of the unsynced writes

	// Real makes the nodes run raftnode's own write-ahead log, snapshot store and state machine,
	// which are compared with the simulator's models of them.
	Real bool
	// DiskErrPerMille is the probability that a write fails, which ends the process. It applies
	// only if Real is set.
	DiskErrPerMille int

	DriftPPM   int       // clocks run fast or slow by up to this many parts per million
	ApplyDelay raft.Time // the longest time that committed entries wait to be applied
	Coalesce   raft.Time // the longest time that a node collects inputs to handle as one batch
	SnapEvery  int       // entries between snapshots; 0 for none

	Clients     int
	Think       raft.Time // the mean time between a client's operations
	ReadPct     int       // the share of operations that are reads
	FollowerPct int       // the share of reads that go to a random node, not the presumed leader
	Timeout     raft.Time // how long a client waits for a response

	FaultEvery  raft.Time // mean time between faults; 0 for none
	FaultLength raft.Time // the longest duration of a fault
	// React is the probability that a protocol event, such as a vote or an election, triggers an
	// immediate fault on the node where it happened.
	React int
	// Usurp is the probability that a scheduled fault isolates the leader so that another node
	// replaces it, which provokes stale reads.
	Usurp       int
	FastRestart bool      // crashed nodes are back within 20 ms
	StayDown    bool      // some nodes that no quorum needs stay down permanently
	DeadSpares  bool      // the nodes that are to be added never run
	LateArrival bool      // messages in flight still arrive when their link is cut
	AdminEvery  raft.Time // mean time between membership changes and transfers; 0 for none
}

// Draw generates a random plan. About half of the seeds mix everything; the others favor the
// conditions that particular bugs need.
func Draw(rng *rand.Rand) Plan {
	p := Plan{Duration: 12 * second, Settle: 15 * second}
	p.Nodes = pick(rng, 3, 3, 3, 3, 5, 5, 5, 4, 2, 1)
	p.chooseRaftOptions(rng)
	p.chooseEnvironment(rng)
	p.chooseLoad(rng)
	p.FaultEvery = pick[raft.Time](rng, 150, 400, 1000, 3000) * millisecond
	p.FaultLength = pick[raft.Time](rng, 100, 500, 1500, 4000) * millisecond
	p.React = pick(rng, 0, 0, 50, 200, 500)
	p.FastRestart = chance(rng, 300)
	p.StayDown = chance(rng, 400)
	if chance(rng, 450) {
		p.chooseMembership(rng)
	}
	if chance(rng, 250) {
		p.favorStaleReads(rng)
	}
	if chance(rng, 200) {
		p.favorElections(rng)
	}
	if chance(rng, 200) {
		p.favorMemberChanges(rng)
	}
	p.Raft.MaxDriftPPM = max(1, p.DriftPPM) // the actual drift of the clocks
	if p.AdminEvery > 0 {
		p.StayDown = false // a change in progress may need every node
		p.DeadSpares = chance(rng, 250)
	}
	p.ensureRecoverable()
	return p
}

// ensureRecoverable limits the settings so that the cluster can recover once faults end. An
// election needs a round trip and two disk writes well within the election timeout (Raft
// paper, §5.6). If batches are small, the backlog is limited too, so that it is replicated
// before the run ends.
func (p *Plan) ensureRecoverable() {
	limit := p.Raft.ElectionTimeout / 8
	p.Jitter, p.SyncJitter = min(p.Jitter, limit), min(p.SyncJitter, limit)
	if p.Raft.MaxBatchBytes < 1000 {
		p.Raft.MaxUncommittedBytes = min(p.Raft.MaxUncommittedBytes, 2000)
	}
}

// chooseStorage sets whether the nodes use raftnode's own storage, and how often that fails.
func (p *Plan) chooseStorage(real bool, rng *rand.Rand) {
	if p.Real = real; real {
		p.DiskErrPerMille = pick(rng, 0, 2, 20)
	}
}

func (p *Plan) chooseLoad(rng *rand.Rand) {
	p.Clients = pick(rng, 1, 2, 4, 8, 16)
	p.Think = pick[raft.Time](rng, 2, 10, 30, 100) * millisecond
	p.ReadPct = pick(rng, 10, 40, 60)
	p.FollowerPct = pick(rng, 0, 20, 60)
	p.Timeout = pick[raft.Time](rng, 50, 200, 1000) * millisecond
}

func (p *Plan) chooseMembership(rng *rand.Rand) {
	p.AdminEvery = pick[raft.Time](rng, 200, 500, 2000) * millisecond
	p.Spares = rng.IntN(4)
}

// favorStaleReads favors stale reads. They need a leader that was replaced without noticing, a
// client that still asks it, and another client that has written meanwhile.
func (p *Plan) favorStaleReads(rng *rand.Rand) {
	p.Clients, p.ReadPct, p.FollowerPct = 16, 70, 60
	p.Think = pick[raft.Time](rng, 2, 10) * millisecond
	p.Timeout = pick[raft.Time](rng, 50, 1000) * millisecond
	p.LongPerMille = pick(rng, 30, 300)
	p.FaultEvery = pick[raft.Time](rng, 150, 400) * millisecond
	p.FaultLength = pick[raft.Time](rng, 150, 400) * millisecond
	p.Usurp = 700 // most faults replace the leader
	p.DriftPPM = pick(rng, 0, 400_000)
	p.FastRestart = chance(rng, 600)
	p.Raft.NoCheckQuorum = chance(rng, 600)
	p.Raft.LeaseReads = chance(rng, 600)
	p.Raft.NoPreVote = chance(rng, 500)
	p.Raft.Heartbeat = 10 * millisecond
	p.Raft.ElectionTimeout = pick[raft.Time](rng, 20, 60) * millisecond
}

// favorElections favors many short terms and quick restarts, so that vote requests and grants from
// one term arrive in the next.
func (p *Plan) favorElections(rng *rand.Rand) {
	p.Raft.NoPreVote = true
	p.Raft.Heartbeat = 10 * millisecond
	p.Raft.ElectionTimeout = 20 * millisecond
	p.LongDelay = pick[raft.Time](rng, 20, 200) * millisecond
	p.LongPerMille = pick(rng, 50, 300)
	p.DupPerMille = pick(rng, 0, 100)
	p.React = pick(rng, 50, 200)
	p.FastRestart = true
}

// favorMemberChanges favors frequent membership changes among many nodes.
func (p *Plan) favorMemberChanges(rng *rand.Rand) {
	p.AdminEvery = pick[raft.Time](rng, 50, 200) * millisecond
	p.Spares = 2 + rng.IntN(3)
	p.FaultEvery = pick[raft.Time](rng, 400, 1000) * millisecond
	p.SnapEvery = pick(rng, 0, 5, 20)
}

// One seed in denseEvery gets a plan adjusted by favorDenseFaults.
const denseEvery = 8

// favorDenseFaults makes a cluster elect and take snapshots as quickly as it can, with faults in
// quick succession, so that new faults hit it before it has recovered.
func (p *Plan) favorDenseFaults(rng *rand.Rand) {
	p.Raft.Heartbeat = 10 * millisecond
	p.Raft.ElectionTimeout = 50 * millisecond
	p.Raft.KeepTail = 5
	p.SnapEvery = 20
	p.FaultEvery = pick[raft.Time](rng, 150, 300, 400) * millisecond
	p.FaultLength = pick[raft.Time](rng, 100, 200, 500) * millisecond
}

func (p *Plan) chooseRaftOptions(rng *rand.Rand) {
	o := &p.Raft
	o.Heartbeat = pick[raft.Time](rng, 10, 30, 50) * millisecond
	o.ElectionTimeout = o.Heartbeat * pick(rng, raft.Time(2), 3, 6)
	o.MaxBatchBytes = pick(rng, 1, 100, 1000, 1<<18)
	o.MaxInflightMsgs = pick(rng, 1, 2, 8, 64)
	o.MaxInflightBytes = pick(rng, 100, 1<<20)
	o.MaxUncommittedBytes = pick(rng, 500, 1<<20)
	o.KeepTail = pick(rng, 1, 5, 50, 1000)
	o.NoPreVote = chance(rng, 300)
	o.NoCheckQuorum = chance(rng, 150)
	o.LeaseReads = chance(rng, 300)
}

func (p *Plan) chooseEnvironment(rng *rand.Rand) {
	p.Delay = pick[raft.Time](rng, 50, 200, 1000) * microsecond
	p.Jitter = pick[raft.Time](rng, 50, 500, 5000) * microsecond
	p.LongDelay = pick[raft.Time](rng, 20, 200, 800) * millisecond
	p.LongPerMille = pick(rng, 0, 0, 5, 30, 150)
	p.LossPerMille = pick(rng, 0, 0, 10, 50)
	p.DupPerMille = pick(rng, 0, 0, 30, 100)
	p.FIFO = chance(rng, 300)
	p.LateArrival = chance(rng, 500)
	p.Sync = pick[raft.Time](rng, 50, 200, 1000) * microsecond
	p.SyncJitter = pick[raft.Time](rng, 50, 1000, 10000) * microsecond
	p.Stall = pick[raft.Time](rng, 10, 100, 500) * millisecond
	p.StallPerMille = pick(rng, 0, 5, 50)
	p.TearPerMille = pick(rng, 0, 300, 700)
	p.DriftPPM = pick(rng, 0, 1000, 100_000, 400_000)
	p.ApplyDelay = pick[raft.Time](rng, 0, 0, 1, 20, 100) * millisecond
	p.Coalesce = pick[raft.Time](rng, 0, 0, 500, 5000) * microsecond
	p.SnapEvery = pick(rng, 0, 5, 20, 100)
}

// Benchmark returns the plan for a healthy cluster under a steady load of ops operations per
// second.
func Benchmark(nodes, ops int, duration raft.Time) Plan {
	return Plan{
		Nodes: nodes, Duration: duration, Settle: 10 * second, Timeout: second,
		Raft:  raft.Options{KeepTail: 100, MaxBatchBytes: 1 << 18},
		Delay: 200 * microsecond, Jitter: 100 * microsecond,
		Sync: 200 * microsecond, SyncJitter: 100 * microsecond,
		SnapEvery: 1000, Clients: 10, ReadPct: 50, Think: second*10/raft.Time(ops) - millisecond,
	}
}

// String returns the plan on one line.
func (p Plan) String() string {
	return fmt.Sprintf("%d+%d nodes, real storage %t, heartbeat %s, election %s, batch %d B, "+
		"window %d, delay %s+%s, loss %d‰, dup %d‰, long %d‰ ≤ %s, sync %s+%s, stall %d‰, drift %d ppm, "+
		"snapshots every %d, %d clients, faults every %s, reactive %d‰, admin every %s, "+
		"pre-vote %t, check-quorum %t, lease reads %t, fast restarts %t",
		p.Nodes, p.Spares, p.Real, millis(p.Raft.Heartbeat), millis(p.Raft.ElectionTimeout),
		p.Raft.MaxBatchBytes, p.Raft.MaxInflightMsgs, millis(p.Delay), millis(p.Jitter),
		p.LossPerMille, p.DupPerMille, p.LongPerMille, millis(p.LongDelay), millis(p.Sync),
		millis(p.SyncJitter), p.StallPerMille, p.DriftPPM, p.SnapEvery, p.Clients,
		millis(p.FaultEvery), p.React, millis(p.AdminEvery), !p.Raft.NoPreVote,
		!p.Raft.NoCheckQuorum, p.Raft.LeaseReads, p.FastRestart)
}

// millis formats virtual time in milliseconds.
func millis(t raft.Time) string { return fmt.Sprintf("%.3fms", float64(t)/1e6) }

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

func chance(rng *rand.Rand, perMille int) bool { return perMille > 0 && rng.IntN(1000) < perMille }

// upTo returns a random time below limit, or zero if limit is zero.
func upTo(rng *rand.Rand, limit raft.Time) raft.Time {
	if limit <= 0 {
		return 0
	}
	return raft.Time(rng.Int64N(int64(limit)))
}
