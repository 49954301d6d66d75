// Package damagedruns tests one property of all checkers together: no exemption, limit or skipped
// check makes the run of a buggy store valid, and none makes the run of a correct store invalid.
//
// The test records a valid run of each workload in virtual time, and edits its history. Each
// workload gets a share of the pairs of a damage and an exemption. RAFTCHECK_LONG=1 adds seeds,
// with other histories and other shares.
package damagedruns

import (
	"fmt"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/workloads"
)

func TestNoExemptionHidesADamage(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(1000)) // the checks leave nothing but garbage
	names := []string{api.Workload}
	for _, w := range workloads.All() {
		names = append(names, w.Name())
	}
	rows := workloadDamages()
	for seed := range uint64(testenv.SampleSize(1, 6)) {
		for i, name := range names {
			// No subtest is parallel, since the limits belong to the process.
			t.Run(fmt.Sprintf("%s/seed=%d", name, seed+1), func(t *testing.T) {
				if len(rows[name])+len(storeBugs()[name]) == 0 {
					t.Fatal("the workload has no row in workloadDamages")
				}
				s := sample{base: record(t, name, seed+1, correct), seed: seed, share: i, shares: len(names)}
				s.testHarmless(t)
				placed := 0
				for _, damage := range rows[name] {
					if s.testDamage(t, damage, true) {
						placed++
					}
				}
				if placed < len(rows[name])*2/3 {
					t.Errorf("the history has a place for only %d of %d damages", placed, len(rows[name]))
				}
				for _, damage := range nodeDamages() {
					s.testDamage(t, damage, false)
				}
				for _, bug := range storeBugs()[name] {
					s.base = record(t, name, seed+1, bug)
					s.testDamage(t, damage{string(bug), wrongData, func(*draft) bool { return true }}, true)
				}
			})
		}
	}
}

// sample is the share of all combinations that is tried on one run.
type sample struct {
	base          *draft
	seed          uint64
	share, shares int
}

// exemptions returns the exemptions of this share. Over all shares, a damage of nodes meets each
// exemption. A damage of clients meets all exemptions of clients, and fewer of the others.
func (s *sample) exemptions(offset int, ofClients bool) (some []exemption) {
	shares := s.shares
	if ofClients {
		shares *= 3
	}
	for i, e := range allExemptions() {
		if (i+offset+int(s.seed))%shares == s.share || ofClients && e.ofClients {
			some = append(some, e)
		}
	}
	return some
}

func (s *sample) testHarmless(t *testing.T) {
	for _, e := range s.exemptions(0, false) {
		if !e.ofClients {
			s.expectNoAlarm(t, e)
		}
	}
	for _, e := range allExemptions() {
		if e.ofClients {
			s.expectNoAlarm(t, e)
		}
	}
}

func (s *sample) expectNoAlarm(t *testing.T, e exemption) {
	d := s.base.copy(s.seed)
	e.add(d)
	if v := d.judge(t); v.Validity == check.Invalid {
		t.Errorf("false alarm with %q: %s", e.name, v.Reason)
	}
}

// testDamage reports whether the history has a place for the damage, such as a late read of a key.
func (s *sample) testDamage(t *testing.T, damage damage, ofClients bool) (placed bool) {
	alone := s.base.copy(s.seed)
	if !damage.apply(alone) {
		t.Logf("the history has no place for %q", damage.name)
		return false
	}
	var objecting []string
	v := alone.judge(t)
	for _, res := range v.Results {
		if res.Validity == check.Invalid || res.Validity == check.Unknown {
			objecting = append(objecting, res.Checker)
		}
	}
	if v.Validity == check.Valid || v.Validity == check.Unknown && damage.kind&unproved == 0 {
		t.Errorf("%q alone: got %v (%s), want invalid", damage.name, v.Validity, v.Reason)
		return true
	}
	for _, e := range s.exemptions(len(damage.name), ofClients) {
		if e.explains&damage.kind != 0 {
			continue
		}
		d := s.base.copy(s.seed)
		damage.apply(d)
		e.add(d)
		// It is faster to ask first only the checkers that object to the damage alone.
		if !objects(d.judge(t, objecting...)) && d.judge(t).Validity == check.Valid {
			t.Errorf("%q is valid with %q", damage.name, e.name)
		}
	}
	return true
}

func objects(v *check.Verdict) bool {
	return slices.ContainsFunc(v.Results, func(res check.Result) bool {
		return res.Validity == check.Invalid || res.Validity == check.Unknown
	})
}
