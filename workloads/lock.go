package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

const (
	// locks is the number of locks.
	locks = 3
	// lockLease is the longest time for which a client may hold a lock, by the client's clock.
	lockLease = 300 * time.Millisecond
	// holderPause is how long a client pauses while it holds a lock.
	holderPause = lockLease + lockLease/2
)

// Lock tests locks with a lease. Each time a lock is taken, its token increases. The holder writes
// to two keys that the lock guards: the first key rejects a token older than the newest token that
// it has seen, the second key does not check tokens. In one hold in ten, the holder pauses for
// longer than the lease, and does not notice. Two clients can then believe that they hold the lock.
// The report counts such cases, but they are not a fault of the store. The token must still protect
// the first key.
//
// "hold" takes a unique integer that names the holder. A lock holds "token:holder:end", where end
// is the end of the lease in ns, or 0 after a release; a guarded key holds "token:holder". The
// response is a [holdResult].
type Lock struct{}

// Name implements [Workload].
func (Lock) Name() string { return "lock" }

// Doc implements [Workload].
func (Lock) Doc() string {
	return "locks with a lease: fencing tokens protect the data; also counts unfenced overwrites"
}

// Model implements [Workload].
func (Lock) Model() string { return "fenced-lock" }

// Functions implements [Workload].
func (Lock) Functions() []string { return []string{"hold", "read"} }

// Needs implements [Workload].
func (Lock) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleTxn} }

// Checkers implements [Workload].
func (Lock) Checkers() []check.Checker { return []check.Checker{lockChecker} }

// Operations implements [Workload].
func (Lock) Operations(rng *rand.Rand, load Load) Operations {
	g := &lockOps{workingSet: load.workingSet(rng, lockPrefix, locks, 0.3)}
	return beginWith(g, g.withNumber("hold"))
}

// Deeds implements [Workload].
func (Lock) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	if begin.F == "read" {
		if outcome != history.Ok {
			return nil, true
		}
		return readEffect(begin.Key, storedText(end.Value)), true
	}
	if begin.F != "hold" {
		return nil, false
	}
	var h holdResult
	mayHaveResult := end != nil && outcome != history.Fail
	if !mayHaveResult || json.Unmarshal(end.Value, &h) != nil || h.Token == 0 {
		return nil, outcome != history.Ok // its writes are unknown
	}
	suffix := strings.TrimPrefix(begin.Key, lockPrefix)
	effects := h.Lock.effects(begin.Key, true)
	effects = append(effects, h.Fenced.effects(fencedPrefix+suffix, true)...)
	effects = append(effects, h.Unfenced.effects(unfencedPrefix+suffix, false)...)
	if release := h.Released.effects(begin.Key, true); len(release) > 0 {
		// The release does not read the lock again, so the last effect is enough.
		effects = append(effects, release[len(release)-1])
	}
	return effects, true
}

// effects returns the effects of c, which may be nil. If conditional is set, the write depended on
// the value that was read, so a successful write and its read form one atomic effect.
func (c *keyChange) effects(key string, conditional bool) []check.Effect {
	if c == nil {
		return nil
	}
	found := ""
	if c.Found != nil {
		found = *c.Found
	}
	saw := readEffect(key, found)
	if c.Wrote == "" {
		return saw
	}
	var outcome history.Type // zero if unknown
	switch c.Outcome {
	case changeWritten:
		outcome = history.Ok
	case changeRefused:
		outcome = history.Fail
	}
	made := writeEffect(key, c.Wrote, check.Wrote, outcome)
	if conditional && outcome == history.Ok {
		made[0].Saw = saw[0].Saw
		return made
	}
	return append(saw, made...)
}

// lockOps generates the operations of [Lock].
type lockOps struct{ workingSet }

// The key prefixes of a lock and of the two keys that it guards.
const (
	lockPrefix     = "lock"
	fencedPrefix   = "fenced" // writes check the fencing token
	unfencedPrefix = "open"   // writes ignore the fencing token
)

var lockKeyPrefixes = [...]string{lockPrefix, fencedPrefix, unfencedPrefix}

// Next implements [generator.Generator].
func (g *lockOps) Next(time.Duration, int) (history.Op, generator.State) {
	suffix := strings.TrimPrefix(g.key(g.pick()), g.prefix)
	if g.rng.Float64() < g.readShare {
		key := lockKeyPrefixes[g.rng.IntN(len(lockKeyPrefixes))] + suffix
		return history.Op{F: "read", Key: key}, generator.Ready
	}
	return history.Op{F: "hold", Key: lockPrefix + suffix, Value: g.nextValue()}, generator.Ready
}

// Final implements [Operations].
func (g *lockOps) Final() (ops []history.Op) {
	for _, lock := range g.workingSet.Final() {
		for _, key := range lockKeyPrefixes {
			ops = append(ops, history.Op{F: "read", Key: key + strings.TrimPrefix(lock.Key, g.prefix)})
		}
	}
	return ops
}

// keyChange is a write with the value that it replaced.
type keyChange struct {
	Found   *string       `json:"found"`
	Wrote   string        `json:"wrote,omitempty"`
	Outcome changeOutcome `json:"outcome"`
	// err is why the outcome is not changeWritten, if the store was asked.
	err error
}

// changeOutcome says whether a [keyChange] took effect.
type changeOutcome string

const (
	changeWritten changeOutcome = "written"
	changeRefused changeOutcome = "refused"
	changeUnknown changeOutcome = "unknown"
)

// holdResult is the result of a hold: the fencing token, and the writes that took the lock, changed
// the two guarded keys and released the lock. A write that was not attempted is nil.
type holdResult struct {
	Token    int        `json:"token"`
	Lock     keyChange  `json:"lock"`
	Fenced   *keyChange `json:"fenced,omitempty"`
	Unfenced *keyChange `json:"open,omitempty"`
	Released *keyChange `json:"released,omitempty"`
	// Lapsed reports that the lease ended before the writes did.
	Lapsed bool `json:"lapsed,omitempty"`
}

// parseLockValue returns the token and the end of the lease in "token:holder:end". A missing part
// is zero.
func parseLockValue(text *string) (token int, end int64) {
	if text == nil {
		return 0, 0
	}
	parts := strings.Split(*text+"::", ":")
	token, _ = strconv.Atoi(parts[0]) // the checker reports what is not a number
	end, _ = strconv.ParseInt(parts[2], 10, 64)
	return token, end
}

// Do implements [Workload].
func (Lock) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	switch op.F {
	case "read":
		v, err := conn.(sut.KV).Get(ctx, op.Key)
		return Complete(op, true, textOf(v), err)
	case "hold":
		return hold(ctx, conn, op)
	}
	return Complete(op, false, nil, unknownFunction(op))
}

func textOf(v sut.Value) *string {
	if !v.Present {
		return nil
	}
	return &v.Data
}

// hold takes the lock, writes to the guarded keys and releases the lock. Once the lock is taken,
// the operation is Ok even if a later step fails, unless the error is an [exchange.MissedOwnWrite].
func hold(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	id, err := strconv.Atoi(string(op.Value))
	if err != nil {
		return Complete(op, false, nil, sut.Failed(err))
	}
	lock, suffix := op.Key, strings.TrimPrefix(op.Key, lockPrefix)
	v, err := conn.(sut.KV).Get(ctx, lock)
	if err != nil {
		return Complete(op, false, nil, sut.Failed(err))
	}
	token, end := parseLockValue(textOf(v))
	if time.Now().UnixNano() < end {
		return Complete(op, false, nil, sut.Failed(errors.New("the lock is held")))
	}
	leaseEnd := time.Now().Add(lockLease)
	h := holdResult{Token: token + 1}
	h.Lock = replaceIfUnchanged(ctx, conn, lock, v,
		fmt.Sprintf("%d:%d:%d", h.Token, id, leaseEnd.UnixNano()))
	switch h.Lock.Outcome {
	case changeRefused:
		return Complete(op, false, nil, sut.Failed(errChanged))
	case changeUnknown:
		op.Value = payload.JSON(h)
		return Complete(op, false, nil,
			cmp.Or(h.missedOwnWrite(), errors.New("it is unknown whether the lock was taken")))
	}
	if id%10 == 0 {
		wait.Sleep(ctx, holderPause)
	}
	h.writeGuardedKeys(ctx, conn, suffix, id)
	h.Lapsed = time.Now().After(leaseEnd)
	heldValue := sut.Value{Data: h.Lock.Wrote, Present: true}
	release := replaceIfUnchanged(ctx, conn, lock, heldValue, fmt.Sprintf("%d:%d:0", h.Token, id))
	h.Released = &release
	op.Value = payload.JSON(h)
	return Complete(op, false, nil, h.missedOwnWrite())
}

// missedOwnWrite returns the first error of a write that is an [exchange.MissedOwnWrite], or nil.
func (h *holdResult) missedOwnWrite() error {
	for _, c := range []*keyChange{&h.Lock, h.Fenced, h.Unfenced, h.Released} {
		if c != nil && errors.As(c.err, new(exchange.MissedOwnWrite)) {
			return c.err
		}
	}
	return nil
}

// writeGuardedKeys writes to the two guarded keys: to the first key only if the token there is
// older, to the second key without a check.
func (h *holdResult) writeGuardedKeys(ctx context.Context, conn sut.Conn, suffix string, id int) {
	text := fmt.Sprintf("%d:%d", h.Token, id)
	if v, err := conn.(sut.KV).Get(ctx, fencedPrefix+suffix); err == nil {
		c := keyChange{Found: textOf(v), Outcome: changeRefused}
		if token, _ := parseLockValue(c.Found); token < h.Token {
			c = replaceIfUnchanged(ctx, conn, fencedPrefix+suffix, v, text)
		}
		h.Fenced = &c
	}
	if v, err := conn.(sut.KV).Get(ctx, unfencedPrefix+suffix); err == nil {
		c := keyChange{Found: textOf(v), Wrote: text, Outcome: changeWritten}
		if c.err = conn.(sut.KV).Put(ctx, unfencedPrefix+suffix, text); c.err != nil {
			c.Outcome = changeUnknown
		}
		h.Unfenced = &c
	}
}

// replaceIfUnchanged writes text if the key still holds what was found.
func replaceIfUnchanged(
	ctx context.Context, conn sut.Conn, key string, found sut.Value, text string,
) keyChange {
	c := keyChange{Found: textOf(found), Wrote: text, Outcome: changeWritten}
	c.err = commit(ctx, conn, sut.Txn{
		If:   []sut.Condition{unchangedCondition(key, found)},
		Then: []sut.Step{{Do: sut.StepPut, Key: key, Value: text}},
	})
	switch {
	case sut.Definite(c.err):
		c.Outcome = changeRefused
	case c.err != nil:
		c.Outcome = changeUnknown
	}
	return c
}

// decodeHoldResult reads the response to a hold.
func decodeHoldResult(raw json.RawMessage) (h holdResult, ok bool) {
	err := json.Unmarshal(raw, &h)
	return h, err == nil && h.Token > 0
}
