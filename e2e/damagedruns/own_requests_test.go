package damagedruns

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// shopPlan cuts off a follower, changes the leader while the client writes, and restarts all nodes.
const shopPlan = `steps:
  - {at: 1s, for: 1s, fault: partition-majority, checkpoint: after}
  - {at: 3s, for: 1s, fault: partition-leader, checkpoint: after}
  - {at: 6s, for: 1s, fault: kill-all, checkpoint: around}`

func allOddities() []oddity {
	return slices.Concat(noise(), oddWrites(), oddReads(), oddLists(), oddRuns(), oddHistories())
}

// TestNoOddityHidesABug runs the shop with each oddity: without a bug, and with a share of the
// bugs. The run with a bug alone stands for the build that has failed, the others for new builds.
func TestNoOddityHidesABug(t *testing.T) {
	skipIfShort(t)
	const shares = 5
	for seed := range uint64(testenv.SampleSize(1, 2)) {
		seed++
		bugs := shopBugs()
		targets := make([][]failure.Target, len(bugs))
		fixed := runShop(t, seed, oddity{})
		for i, bug := range bugs {
			targets[i] = targetsOf(t, bug, runShop(t, seed, oddity{}, bug.trait), fixed)
		}
		for k, o := range allOddities() {
			t.Run(fmt.Sprintf("%s/seed=%d", o.name, seed), func(t *testing.T) {
				t.Parallel() // none of them lowers a limit that another needs
				o.testAlone(t, seed)
				for i, bug := range bugs {
					// Reference runs have the most ways to miss a bug, so their bugs meet all noise.
					meetsNoise := bug.seenBy == api.SameAsReference && k < len(noise())
					if meetsNoise || (i+k+int(seed))%shares == 0 {
						o.testBeside(t, seed, bug, targets[i])
					}
				}
			})
		}
	}
}

// runShop makes a run with one client, and its reference runs.
func runShop(t *testing.T, seed uint64, o oddity, bugs ...trait) failure.Run {
	t.Helper()
	cfg := configFor(t, seed)
	cfg.TimeLimit, cfg.Rate = 8500*time.Millisecond, 10
	cfg.Concurrency, cfg.Load.Clients = "1", "rotating"
	var q run.Request
	if o.configure != nil {
		o.configure(&cfg, &q)
	}
	q.Spec = specFor(t, cfg, api.Workload, cmp.Or(o.plan, shopPlan),
		func(s *fake.Store) sut.System { return newShop(t, s, seed, append(bugs, o.trait)) })
	res := do(t, q)
	if o.edit == nil {
		return res.Evidence()
	}
	d := draftOf(historyOf(t, res))
	o.edit(d)
	return run.Evaluate(d.history(), *d.judge(t), nil, nil)
}

// targetsOf returns the failures that a bug causes. The run of the fixed shop must pass for each.
func targetsOf(t *testing.T, bug shopBug, failed, fixed failure.Run) (all []failure.Target) {
	t.Helper()
	for _, name := range failed.Failures() {
		target := failure.TargetOf(failed, name)
		if got, why := target.Observe(fixed); got != failure.Passed {
			t.Errorf("%q, %v: the fixed shop is %s (%s), want passed", bug.name, name, got, why)
		}
		all = append(all, target)
	}
	if !slices.ContainsFunc(failed.Results, func(res check.Result) bool {
		return res.Checker == bug.seenBy && res.Validity == check.Invalid
	}) {
		t.Errorf("%s does not find that %s\n%s", bug.seenBy, bug.name, describe(failed.Results))
	}
	return all
}

func (o oddity) testAlone(t *testing.T, seed uint64) {
	r := runShop(t, seed, o)
	if r.Outcome == failure.Invalid || r.Outcome != failure.Valid && !o.mayBeUnknown {
		t.Errorf("a correct shop is %s\n%s", r.Outcome, describe(r.Results))
	}
	if seed > 1 { // with other requests, a reason may not come up
		return
	}
	if bugs := shopBugs(); o.needsBug != "" {
		i := slices.IndexFunc(bugs, func(b shopBug) bool { return b.seenBy == o.needsBug })
		r = runShop(t, seed, o, bugs[i].trait)
	}
	expectReasons(t, r.Results, o.reasons)
}

func (o oddity) testBeside(t *testing.T, seed uint64, bug shopBug, targets []failure.Target) {
	r := runShop(t, seed, o, bug.trait)
	if r.Outcome == failure.Valid && (!o.endsReference || bug.seenBy != api.SameAsReference) {
		t.Errorf("valid, although %s\n%s", bug.name, describe(r.Results))
	}
	for _, target := range targets {
		if got, _ := target.Observe(r); got == failure.Passed {
			t.Errorf("the run counts towards a fix of %q, although %s\n%s", target.Name, bug.name,
				describe(r.Results))
		}
	}
}
