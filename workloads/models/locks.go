package models

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability"
)

// mutex checks locks whose functions may also be called lock and unlock.
type mutex struct{ check.Checker }

// Proves implements [check.Prover].
func (mutex) Proves(check.Finding) bool { return true }

// Check implements [check.Checker].
func (m mutex) Check(ctx context.Context, in *check.Input) check.Result {
	return m.Checker.Check(ctx,
		&check.Input{History: normalizeLockNames(in.History), Promises: in.Promises})
}

// normalizeLockNames returns h with lock and unlock renamed to acquire and release.
func normalizeLockNames(h *history.History) *history.History {
	for op := range h.Ops.All() {
		if op.F == "lock" || op.F == "unlock" {
			return editOps(h, func(_ int32, op *history.Op) {
				switch op.F {
				case "lock":
					op.F = "acquire"
				case "unlock":
					op.F = "release"
				}
			})
		}
	}
	return h
}

// reentrantMutex checks locks that their owner may acquire again. Check sets the argument of each
// operation to the number of its client, in quotes if the client may have lost its session.
type reentrantMutex struct{ check.Checker }

// newReentrant returns the model. A state is "" if the lock is free, or else its owner and how
// often the owner has acquired it without a release.
func newReentrant() *linearizability.Model {
	return &linearizability.Model{
		Name: "reentrant-mutex", PerKey: true,
		Functions: map[string]bool{"acquire": false, "release": false},
		Step:      stepReentrant,
	}
}

// stepReentrant returns the states that op can lead to, or nil if op is impossible in state.
func stepReentrant(state string, op *linearizability.Operation) []string {
	owner, times, held := strings.Cut(state, " ")
	depth, _ := strconv.Atoi(times)
	next := func(delta int) []string { return []string{op.Arg + " " + strconv.Itoa(depth+delta)} }
	client := strings.Trim(op.Arg, `"`)
	switch vanished := client != op.Arg; {
	case vanished && owner == client:
		return []string{""}
	case vanished:
		return nil
	case !held && op.F == "acquire", owner == op.Arg && op.F == "acquire":
		return next(1)
	case !held, op.F == "acquire":
		return nil
	case owner == op.Arg && op.F == "release" && depth > 1:
		return next(-1)
	}
	return []string{""}
}

// Check implements [check.Checker]. A client whose last operation has no response may have
// vanished: it lost its session and all its locks. Any other operation without a response has its
// usual effect or none.
func (r reentrantMutex) Check(ctx context.Context, in *check.Input) check.Result {
	type owner struct {
		process history.Process
		key     string
	}
	h, lastInvoke := normalizeLockNames(in.History), map[owner]int32{}
	calls, err := h.Calls()
	if err != nil {
		return check.Result{Property: "one client at a time holds a lock", Reason: err.Error()}
	}
	for i := range calls {
		op := h.Invocation(&calls[i])
		lastInvoke[owner{op.Process, op.Key}] = calls[i].Invoke
	}
	vanished := map[int32]bool{}
	for i := range calls {
		c := &calls[i]
		op := h.Invocation(c)
		if c.Outcome == history.Info && lastInvoke[owner{op.Process, op.Key}] == c.Invoke {
			vanished[c.Invoke], vanished[c.Done] = true, true
		}
	}
	return r.Checker.Check(ctx, &check.Input{Promises: in.Promises,
		History: editOps(h, func(i int32, op *history.Op) {
			op.Value = strconv.AppendInt(nil, int64(op.Process), 10)
			if vanished[i] {
				op.Value = strconv.AppendQuote(nil, string(op.Value))
				if op.F != "acquire" {
					op.F = "release"
				}
			}
		})})
}

// semaphore checks locks that admit several clients, if the number of permits is known.
type semaphore struct{ check.Checker }

// newSemaphore returns the model. A state is the number of free permits, or "" if the number of
// permits is unknown.
func newSemaphore() *linearizability.Model {
	return &linearizability.Model{
		Name: "semaphore", PerKey: true,
		Functions: map[string]bool{"permit": false, "acquire": false, "release": false},
		Step:      stepSemaphore,
	}
}

func stepSemaphore(state string, op *linearizability.Operation) []string {
	free, err := strconv.Atoi(state)
	switch {
	case op.F == "permit":
		return []string{op.Arg}
	case err != nil:
		return []string{state}
	case op.F == "release":
		return []string{strconv.Itoa(free + 1)}
	case free > 0:
		return []string{strconv.Itoa(free - 1)}
	}
	return nil
}

// Check implements [check.Checker].
func (s semaphore) Check(ctx context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "linearizable operations"}
	h := normalizeLockNames(in.History)
	calls, err := h.Calls()
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	limits, allKnown := inferPermits(in.History, calls)
	if len(limits) > 0 {
		raw, err := json.Marshal(limits)
		if permits, hasEmptyKey := limits[""]; hasEmptyKey && len(limits) == 1 {
			raw = strconv.AppendInt(nil, int64(permits), 10) // there are no keys
		}
		if err == nil {
			h, err = WithInitial(h, "semaphore", string(raw))
		}
		if err != nil {
			res.Reason = err.Error()
			return res
		}
	}
	res = s.Checker.Check(ctx, &check.Input{History: h, Promises: in.Promises})
	if !allKnown && res.Validity != check.Invalid {
		return check.Result{Property: res.Property, Reason: "the number of permits of the semaphore " +
			"is not known; pass --initial 2 if it has two"}
	}
	// The findings index h, which has extra operations at its start that set the permits. Convert them
	// to indexes of the original history.
	extraOps := int64(h.Ops.Len() - in.History.Ops.Len())
	for i := range res.Findings {
		f := &res.Findings[i]
		for k := range f.Ops {
			f.Ops[k] -= extraOps
		}
		if f.Wrong != nil {
			f.Wrong.Op -= extraOps
		}
		f.Ops = slices.DeleteFunc(f.Ops, func(op int64) bool { return op < 0 })
	}
	return res
}

// lockHeldErrors lists the errors of an acquire that found the lock taken. Other errors, such as a
// lost connection, say nothing about the lock.
var lockHeldErrors = map[string]bool{"": true, "fail": true, "already-held": true, "held": true,
	"locked": true, "already-locked": true, "busy": true, "taken": true}

// inferPermits returns the maximum number of holders for each key whose history shows it. A key
// used with lock and unlock has one permit, and an acquire that was refused without an error shows
// that all permits were taken. allKnown reports whether the number is known for every key.
func inferPermits(h *history.History, calls []history.Call) (limits map[string]int, allKnown bool) {
	type hold struct{ from, to time.Duration }
	holds, openHolds := map[string][]hold{}, map[string]map[history.Process]int{}
	declared, keys := map[string]bool{}, map[string]bool{}
	limits = map[string]int{}
	for i := range calls {
		c := &calls[i]
		op := h.Invocation(c)
		keys[op.Key] = true
		holdByProcess := openHolds[op.Key]
		if holdByProcess == nil {
			holdByProcess = map[history.Process]int{}
			openHolds[op.Key] = holdByProcess
		}
		switch holdIndex, held := holdByProcess[op.Process]; {
		case op.F == "permit":
			declared[op.Key] = true
		case op.F == "lock":
			limits[op.Key] = 1
		case op.F == "acquire" && c.Outcome != history.Fail:
			holdByProcess[op.Process] = len(holds[op.Key])
			holds[op.Key] = append(holds[op.Key], hold{c.From, history.Never})
		case op.F == "release" && c.Outcome == history.Ok && held:
			holds[op.Key][holdIndex].to = c.To
			delete(holdByProcess, op.Process)
		}
	}
	for i := range calls {
		c := &calls[i]
		op, end := h.Invocation(c), h.Completion(c)
		if op.F != "acquire" || c.Outcome != history.Fail ||
			!lockHeldErrors[strings.Trim(end.Error, ":")] {
			continue
		}
		holders := 0
		for _, held := range holds[op.Key] {
			if held.from <= c.To && held.to >= c.From {
				holders++
			}
		}
		if limit, known := limits[op.Key]; holders > 0 && (!known || holders < limit) {
			limits[op.Key] = holders
		}
	}
	allKnown = true
	for key := range keys {
		if declared[key] {
			delete(limits, key)
		} else if _, known := limits[key]; !known {
			allKnown = false
		}
	}
	return limits, allKnown
}
