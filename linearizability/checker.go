// Package linearizability checks whether a history of operations can be explained by a store that
// carries out one operation after the other, each at a point in time between its invocation and its
// completion. If not, it returns the few operations that prove it.
//
// This package is for users who check histories of their own. [NewChecker] returns a checker for
// one of the [Models] or for a custom [Model]. [DecideModel] accepts a model written for porcupine.
//
// An operation whose outcome is unknown is indeterminate: it may take effect at any later time, or
// never. Failed reads, and operations that certainly did not happen, constrain nothing. The absence
// of a key is treated like any other value. A compare-and-set that reports a mismatch counts as a
// completed operation, since its response says something about the state.
//
// # What a proof is
//
// The operations of a finding are its core: some of the operations on one object, each as it was
// recorded. One of them, the step, is the impossible operation. A core is a proof about the whole
// history:
//
//  1. It stays impossible whichever of the other operations on the object are added.
//  2. Until the step returned, the operations of the core have an order. So the contradiction is
//     in the step, and not in an operation that was left out.
//
// On a register, if an operation of the core found a value or compared with one, the core also has
// the write of that value, and so on. If the value was written several times, the core has the last
// of these writes that had begun, or all of them if the last cannot be the source. The operation
// that replaced the value is in the core as well, since there is no contradiction without it. An
// operation that found a value that was never written is shown alone, or with a write of that value
// that was reported as failed. If indeterminate writes could have supplied the value, the core also
// has the earlier operations that needed these writes.
//
// Other objects are similar: an element comes with the operation that added it, a release of a lock
// with the acquire, and a value in a transaction with the transaction that wrote it.
package linearizability

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Options are the options of a [Checker]. The zero value is ready for use.
type Options struct {
	// Budget bounds the work for each key; zero fields have the values of [DefaultBudget].
	Budget register.Budget
	// Model is the name of the model; empty for a cas-register. See [Models].
	Model string
	// Own is a custom model. It replaces Model.
	Own *Model
}

// Checker checks a history against a model. By default each key is a register with read, write,
// delete and compare-and-set. It implements [check.Checker].
type Checker struct {
	budget      register.Budget
	model       string
	customModel *Model
}

// NewChecker returns a Checker.
func NewChecker(opts Options) *Checker {
	def := DefaultBudget()
	return &Checker{
		customModel: opts.Own,
		budget: register.Budget{
			Steps: cmp.Or(opts.Budget.Steps, def.Steps),
			Bytes: cmp.Or(opts.Budget.Bytes, def.Bytes),
		},
		model: cmp.Or(opts.Model, "cas-register"),
	}
}

// Name implements [check.Checker].
func (*Checker) Name() string { return "linearizability" }

// Proves implements [check.Prover].
func (*Checker) Proves(check.Finding) bool { return true }

const property = "linearizable reads and writes"

// Check implements [check.Checker].
func (c *Checker) Check(ctx context.Context, in *check.Input) check.Result {
	subjects, noun, err := c.subjects(ctx, in.History)
	if err != nil {
		return check.Result{Property: property, Reason: err.Error()}
	}
	return conclude(ctx, subjects, decideAll(ctx, subjects, c.budget), noun)
}

// subjects returns the keys or objects that are decided separately. noun is "keys" or "objects",
// for use in messages.
func (c *Checker) subjects(
	ctx context.Context, h *history.History,
) (all []subject, noun string, err error) {
	calls, err := h.Calls()
	m := c.customModel
	if err == nil && m == nil {
		m, err = ModelNamed(c.model)
	}
	if err != nil {
		return nil, "", err
	}
	s := &explainer{h: h, calls: calls, faults: h.Faults(), in: &check.Input{History: h}}
	if m.isRegister {
		all, err = s.registers(ctx)
		return all, "keys", err
	}
	all, err = s.objects(ctx, m)
	return all, "objects", err
}

// registers returns the keys of a history, each of which is a register.
func (s *explainer) registers(ctx context.Context) ([]subject, error) {
	keys, err := s.h.ByKey()
	subjects := make([]subject, len(keys))
	for i, keyCalls := range keys {
		// Decode one key at a time: all keys at once would take much memory.
		subjects[i] = subject{
			key: keyCalls.Key, operations: len(keyCalls.Calls),
			decide: func(budget register.Budget) subjectDecision {
				k, err := decode(s.h, s.calls, keyCalls)
				if err != nil {
					return subjectDecision{err: err}
				}
				return subjectDecision{Decide(ctx, k.ops, budget), len(k.ops), nil}
			},
			explain: func(ctx context.Context) (check.Finding, bool) {
				k, err := decode(s.h, s.calls, keyCalls)
				if err != nil {
					panic("linearizability: cannot decode operations that were already checked: " +
						err.Error())
				}
				r := newInvalidRegister(k.ops)
				p, found := prove(ctx, r)
				if !found {
					return check.Finding{}, false
				}
				return s.explain(ctx, k, r, p), p.confirm(ctx, r)
			},
		}
	}
	return subjects, err
}

// subject is a key or an object, which is decided on its own.
type subject struct {
	key        string
	operations int // an upper bound on the number of its operations
	decide     func(register.Budget) subjectDecision
	// explain returns the finding for a subject that is not linearizable, and whether trying every
	// order of its operations confirmed it. The finding is empty if ctx was done before the time of
	// the contradiction was found.
	explain func(ctx context.Context) (f check.Finding, confirmed bool)
}

// explainInTimeShare explains s, the first of n subjects that share the remaining time of ctx
// equally. One extra share is left for other checkers.
func (s *subject) explainInTimeShare(ctx context.Context, n int) (check.Finding, bool) {
	if deadline, bounded := ctx.Deadline(); bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/time.Duration(n+1))
		defer cancel()
	}
	f, confirmed := s.explain(ctx)
	if f.Class == "" {
		f = check.Finding{Class: string(class.NotLinearizable), Key: s.key,
			Text: fmt.Sprintf("No order of the %d operations%s explains their results.\nThere was no "+
				"time to find the operations that contradict each other; raise --check-limit.",
				s.operations, qualifier(" on key ", s.key))}
	}
	return f, confirmed
}

// subjectDecision is the decision about a subject and the number of its operations, or the error
// that made it undecidable.
type subjectDecision struct {
	Decision
	operations int
	err        error
}

// decideAll decides all subjects in rounds. The first round gives each subject a small part of the
// budget, and each later round gives more to the subjects that remain undecided. It stops after the
// first round that finds a violation: deciding the other subjects would not change the verdict, and
// could use up the time needed for a proof.
func decideAll(ctx context.Context, subjects []subject, budget register.Budget) []subjectDecision {
	firstSteps := int64(limit.FirstSearchSteps.Value())
	decisions := make([]subjectDecision, len(subjects))
	pending := make([]int, len(subjects))
	for i := range subjects {
		pending[i] = i
		decisions[i].operations = subjects[i].operations
	}
	isIllegal := func(d subjectDecision) bool { return d.Answer == register.Illegal }
	round := budget
	round.Steps = min(firstSteps, budget.Steps)
	for {
		decideSome(ctx, subjects, pending, decisions, round)
		pending = slices.DeleteFunc(pending, func(i int) bool {
			return decisions[i].err != nil || decisions[i].Answer != register.Undecided
		})
		hasVerdict := len(pending) == 0 || slices.ContainsFunc(decisions, isIllegal)
		if hasVerdict || round.Steps == budget.Steps || ctx.Err() != nil {
			return decisions
		}
		round.Steps = min(8*round.Steps, budget.Steps)
	}
}

// decideSome decides the subjects at the given indexes, in parallel on all CPUs.
func decideSome(
	ctx context.Context, subjects []subject, indexes []int, decisions []subjectDecision,
	budget register.Budget,
) {
	next := make(chan int)
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(indexes)) {
		wg.Go(func() {
			for i := range next {
				if ctx.Err() != nil {
					decisions[i].Reason = check.OutOfTime(context.Cause(ctx))
					continue
				}
				before := decisions[i].Steps
				decisions[i] = subjects[i].decide(budget)
				decisions[i].Steps += before
			}
		})
	}
	for _, i := range indexes {
		next <- i
	}
	close(next)
	wg.Wait()
}

// details is the JSON form of [check.Result.Details].
type details struct {
	Operations int            `json:"operations"`
	Keys       int            `json:"keys"`
	Engines    map[string]int `json:"engines"`
	Steps      int64          `json:"steps"`
	// Confirmed reports whether trying every order of the operations shown has confirmed each
	// violation.
	Confirmed *bool          `json:"confirmed,omitempty"`
	Undecided []undecidedKey `json:"undecided,omitempty"`
}

// undecidedKey describes a subject whose check did not finish.
type undecidedKey struct {
	Key string `json:"key"`
	// Operations counts the operations on the key. Those that had returned by the time Upto are legal.
	Operations int    `json:"operations"`
	Upto       int64  `json:"verified_upto_ns"`
	Engine     string `json:"engine"`
	Reason     string `json:"reason"`
}

// conclude combines all decisions into a result; noun is the plural noun for the subjects.
func conclude(
	ctx context.Context, subjects []subject, decisions []subjectDecision, noun string,
) check.Result {
	res := check.Result{Property: property, Validity: check.Valid}
	stats := details{Keys: len(subjects), Engines: map[string]int{}}
	illegal, confirmed := 0, true
	for _, d := range decisions {
		if d.Answer == register.Illegal {
			illegal++
		}
	}
	toExplain := min(illegal, limit.IllegalKeys.Value())
	var further []subject // with violations beyond the limit
	for i, s := range subjects {
		d := &decisions[i]
		if d.err != nil {
			return check.Result{Property: property, Reason: d.err.Error()}
		}
		stats.Operations += d.operations
		stats.Steps += d.Steps
		switch d.Answer {
		case register.Legal:
			stats.Engines[d.Engine]++
		case register.Illegal:
			stats.Engines[d.Engine]++
			if toExplain > 0 {
				finding, isConfirmed := s.explainInTimeShare(ctx, toExplain)
				confirmed = confirmed && isConfirmed
				res.Findings = append(res.Findings, finding)
				toExplain--
			} else {
				further = append(further, s)
			}
		default:
			stats.Undecided = append(stats.Undecided,
				undecidedKey{s.key, d.operations, d.Upto, d.Engine, d.Reason})
		}
	}
	unexamined := len(stats.Undecided) + addOtherFailures(ctx, &res, further)
	slices.SortStableFunc(res.Findings, func(a, b check.Finding) int {
		return cmp.Compare(a.Time, b.Time)
	})
	res.Summary = fmt.Sprintf("%d operations on %d %s; %s", stats.Operations, stats.Keys, noun,
		engineCounts(stats.Engines))
	if illegal > 0 {
		stats.Confirmed = &confirmed
	}
	raw, err := json.Marshal(stats)
	if err != nil {
		panic("linearizability: details that cannot be encoded as JSON: " + err.Error())
	}
	res.Details = raw
	switch {
	case illegal > 0:
		res.Validity = check.Invalid
		res.Reason = res.Findings[0].Summary()
		if len(subjects) > 1 {
			res.Reason += fmt.Sprintf(" (violations on %d of %d %s)", illegal, len(subjects), noun)
		}
		if unexamined > 0 {
			res.Unexamined = fmt.Sprintf("%d of %d %s", unexamined, len(subjects), noun)
		}
	case len(stats.Undecided) > 0:
		res.Validity = check.Unknown
		res.Reason, res.Code = unfinished(ctx, &stats, noun)
	case stats.Operations == 0:
		res.Validity = check.Unknown
		res.Reason, res.Code = nothingToCheck()
	}
	return res
}

// addOtherFailures explains further, the subjects with violations beyond [limit.IllegalKeys]. It
// adds only findings of a kind that res lacks, so that a bug that affects many keys does not hide a
// bug that affects one. It returns the number of subjects whose violation it could not classify.
func addOtherFailures(ctx context.Context, res *check.Result, further []subject) int {
	unclassified := len(further)
	further = further[:min(len(further), limit.FurtherKeys.Value())]
	for i, s := range further {
		f, confirmed := s.explainInTimeShare(ctx, len(further)-i)
		switch {
		case slices.ContainsFunc(res.Findings, f.Like):
			unclassified--
		case confirmed && f.Class != string(class.NotLinearizable):
			res.Findings = append(res.Findings, f)
			unclassified--
		}
	}
	return unclassified
}

// engineCounts lists how many keys each engine decided: "search 2, zones 18".
func engineCounts(engines map[string]int) string {
	var parts []string
	for e, n := range engines {
		parts = append(parts, fmt.Sprintf("%s %d", e, n))
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

// keyName returns a key for use in a sentence.
func keyName(key string) string { return cmp.Or(key, `""`) }

var _ check.Prover = (*Checker)(nil)

// explainer turns proofs into findings. It holds the calls and faults of the history.
type explainer struct {
	h      *history.History
	calls  []history.Call
	faults []history.Fault
	in     *check.Input // wraps h, to ask whether the cluster had time to converge
	// writesByValue caches the results of [explainer.writesOf].
	writesByValue map[string][]int32
}
