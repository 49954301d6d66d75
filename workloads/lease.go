package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

const (
	// leasesAtOnce is how many leases clients renew at the same time.
	leasesAtOnce = 8
	// longestTTL is the longest time to live that clients ask for, in seconds.
	longestTTL = 2
	// meanLifetimeTTLs is the average time for which a lease is renewed, in multiples of its time to
	// live.
	meanLifetimeTTLs = 4
	// grantPause is the shortest time between two grants, so that few grants are sent before the first
	// is answered.
	grantPause = 50 * time.Millisecond
)

// Lease tests keys that the store removes unless their lease is renewed in time. Clients renew each
// lease for a while, through any node. Then they revoke it, abandon it, or renew it close to its
// expiry.
//
// Each key is used for one lease. A grant takes {"ttl_ms":n} and returns the time to live that the
// store granted and a string "id". "renew" and "revoke" take the ID. These two functions and "read"
// return whether the lease, or its key, existed.
type Lease struct{}

// Name implements [Workload].
func (Lease) Name() string { return "lease" }

// Doc implements [Workload].
func (Lease) Doc() string {
	return "a key exists while its lease is renewed, and never returns after the lease ends"
}

// Model implements [Workload].
func (Lease) Model() string { return "lease" }

// Traits returns the [Traits] of the workload.
func (Lease) Traits() Traits { return Traits{} }

// Functions implements [Workload]. It omits "revoke", which a short run may never reach.
func (Lease) Functions() []string { return []string{"grant", "renew", "read"} }

// Needs implements [Workload].
func (Lease) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleLease} }

// Checkers implements [Workload].
func (Lease) Checkers() []check.Checker { return []check.Checker{leaseChecker} }

// Operations implements [Workload].
func (Lease) Operations(rng *rand.Rand, load Load) Operations {
	g := &leaseOps{workingSet: load.workingSet(rng, "l", leasesAtOnce, 0.4)}
	return beginWith(g, func(history.Op) history.Op { return g.newGrant() }, renewAfter)
}

// Deeds implements [Workload]. The store also changes these keys by itself, so its log cannot be
// matched with what clients did.
func (Lease) Deeds(*history.Op, *history.Op, history.Type) ([]check.Effect, bool) {
	return nil, true
}

// grant is the argument and the response of a grant.
type grant struct {
	ID     string `json:"id,omitempty"`
	Millis int64  `json:"ttl_ms"`
}

func (g grant) ttl() time.Duration { return time.Duration(g.Millis) * time.Millisecond }

// leaseOps generates operations on the leases that clients hold. The n-th lease has the n-th key.
type leaseOps struct {
	workingSet
	held      []*heldLease  // the leases that clients are renewing
	first     *heldLease    // the first lease that was granted, or nil
	nextGrant time.Duration // the earliest time of the next grant
	lastSkip  time.Duration // when the caller last skipped an operation
}

// heldLease is a lease that clients renew.
type heldLease struct {
	grant
	key string
	// Clients renew the lease between these times.
	from, until time.Duration
}

// Next implements [generator.Generator].
func (g *leaseOps) Next(now time.Duration, _ int) (history.Op, generator.State) {
	if len(g.held) < g.n && now >= g.nextGrant {
		g.nextGrant = now + grantPause
		return g.newGrant(), generator.Ready
	}
	if g.first != nil && now == g.lastSkip { // the caller has just skipped an operation
		return g.probeOp(), generator.Ready
	}
	if len(g.held) > 0 && g.rng.Float64() >= g.readShare {
		if op, ok := g.dueOp(g.held[g.pick()%len(g.held)], now); ok {
			return op, generator.Ready
		}
	}
	// Read one of the newest keys: the keys of the held leases, and as many keys whose leases have
	// ended.
	age := g.rng.IntN(min(2*g.n, int(g.lastNumber)))
	return history.Op{F: "read", Key: g.key(int(g.lastNumber) - 1 - age)}, generator.Ready
}

// probeOp returns a grant, or an operation on the first lease. A caller that needs a certain
// function to probe a node skips operations until it gets that function. It cannot wait until the
// function is due, so probeOp ignores the schedule of the leases.
func (g *leaseOps) probeOp() history.Op {
	f := []string{"grant", "renew", "revoke", "read"}[g.rng.IntN(4)]
	switch f {
	case "grant":
		return g.newGrant()
	case "read":
		return history.Op{F: f, Key: g.first.key}
	}
	return history.Op{F: f, Key: g.first.key, Value: payload.JSON(g.first.ID)}
}

// newGrant returns a grant for the next key.
func (g *leaseOps) newGrant() history.Op {
	request := grant{Millis: 1000 * (1 + g.rng.Int64N(longestTTL))}
	return history.Op{F: "grant", Key: g.key(int(g.nextNumber() - 1)), Value: payload.JSON(request)}
}

// renewAfter returns a renewal of a lease that was granted.
func renewAfter(granted history.Op) history.Op {
	var response grant
	_ = json.Unmarshal(granted.Value, &response) // the checker reports a response that is no grant
	return history.Op{F: "renew", Key: granted.Key, Value: payload.JSON(response.ID)}
}

// dueOp returns the next operation on a lease, if one is due. When the renewal period is over, the
// lease is renewed late, revoked or abandoned, with equal probability.
func (g *leaseOps) dueOp(l *heldLease, now time.Duration) (history.Op, bool) {
	op := history.Op{F: "renew", Key: l.key, Value: payload.JSON(l.ID)}
	if now < l.until {
		return op, now >= l.from
	}
	switch g.rng.IntN(3) {
	case 0: // renew now, and then not until the lease is about to expire
		l.from = now + time.Duration((0.9+0.6*g.rng.Float64())*float64(l.ttl()))
		l.until = l.from + l.ttl()
		return op, true
	case 1:
		g.stopRenewing(l.key)
		op.F = "revoke"
		return op, true
	}
	g.stopRenewing(l.key)
	return op, false
}

// stopRenewing stops renewing the lease of a key.
func (g *leaseOps) stopRenewing(key string) {
	g.held = slices.DeleteFunc(g.held, func(l *heldLease) bool { return l.key == key })
}

// Update implements [generator.Generator].
func (g *leaseOps) Update(done history.Op) {
	l := &heldLease{key: done.Key}
	switch {
	case wasSkipped(done):
		g.lastSkip = done.Time
		isNewestGrant := done.F == "grant" && done.Key == g.name(int(g.lastNumber)-1)
		if isNewestGrant && g.lastNumber > 1 {
			g.lastNumber-- // reuse the key, or reads would go to keys that never had a lease
		}
	case done.Type != history.Ok:
		return
	case done.F == "grant" && json.Unmarshal(done.Value, &l.grant) == nil:
		l.until = done.Time + time.Duration(2*meanLifetimeTTLs*g.rng.Float64()*float64(l.ttl()))
		g.first = cmp.Or(g.first, l)
		g.held = append(g.held, l)
	case done.F == "renew" && string(done.Value) == "false":
		g.stopRenewing(done.Key)
	}
}

// Do implements [Workload].
func (Lease) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if client, ok := doerOf(conn, "lease"); ok {
		if op.F == "grant" {
			return runOnClient(ctx, client, "lease", op, new(grant))
		}
		return runOnClient(ctx, client, "lease", op, new(bool))
	}
	var g grant
	switch leaser := conn.(sut.Leaser); {
	case op.F == "read":
		v, err := conn.(sut.KV).Get(ctx, op.Key)
		return Complete(op, true, v.Present, err)
	case op.F == "grant" && json.Unmarshal(op.Value, &g) == nil:
		id, ttl, err := leaser.Grant(ctx, op.Key, g.ttl())
		return Complete(op, false, grant{id, ttl.Milliseconds()}, err)
	case op.F == "renew" && json.Unmarshal(op.Value, &g.ID) == nil:
		existed, err := leaser.Renew(ctx, g.ID)
		return Complete(op, false, existed, err)
	case op.F == "revoke" && json.Unmarshal(op.Value, &g.ID) == nil:
		existed, err := leaser.Revoke(ctx, g.ID)
		return Complete(op, false, existed, err)
	}
	return Complete(op, false, nil, unknownFunction(op))
}
