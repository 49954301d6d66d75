// Package damagedruns tests one property of all checkers together: no exemption, mask, limit or
// skipped check makes the run of a buggy store valid or counts it towards a fix, and none makes the
// run of a correct store invalid.
//
// The tests record a valid run of each workload in virtual time, and edit its history. For the
// store's own requests they also run a small store, the shop, with bugs and harmless oddities. Each
// test tries a share of the pairs; RAFTCHECK_LONG=1 adds seeds, with other histories and other
// shares. [TestEveryCheckerAndReasonHasARow] fails if the tables lack a row.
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

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // the checks leave nothing but garbage
	m.Run()
}

// skipIfShort skips a test of many pairs, which takes minutes with the race detector.
func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}

func TestNoExemptionHidesADamage(t *testing.T) {
	skipIfShort(t)
	names := []string{api.Workload}
	for _, w := range workloads.All() {
		names = append(names, w.Name())
	}
	rows := workloadDamages()
	for seed := range uint64(testenv.SampleSize(1, 6)) {
		for i, name := range names {
			// No subtest is parallel, since the limits belong to the process.
			t.Run(fmt.Sprintf("%s/seed=%d", name, seed+1), func(t *testing.T) {
				if len(rows[name]) == 0 && name != api.Workload {
					t.Fatal("the workload has no row in workloadDamages")
				}
				s := sample{base: baseOf(t, name, seed+1), seed: seed, share: i, shares: len(names)}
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
				for _, bug := range shopBugs() {
					if name == api.Workload && bug.seenBy != api.SameAsReference { // it has several clients
						s.base = record(t, name, seed+1, bug.trait)
						s.testDamage(t, always(bug.name, wrongData, func(*draft) {}), true)
					}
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
	only          []exemption // if it is set, it replaces the share
}

// exemptions returns the exemptions of this share. Over all shares, a damage of nodes meets each
// exemption. A damage of clients meets all exemptions of clients, and fewer of the others.
func (s *sample) exemptions(offset int, ofClients bool) (some []exemption) {
	if s.only != nil {
		return s.only
	}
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
	v := s.base.verdictWith(t, damage, s.seed)
	if v == nil {
		t.Logf("the history has no place for %q", damage.name)
		return false
	}
	var objecting []string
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

// verdictWith returns the verdict of d with a damage alone, or nil if d has no place for it.
func (d *draft) verdictWith(t *testing.T, damage damage, seed uint64) *check.Verdict {
	key := fmt.Sprint(damage.name, seed)
	if _, isKnown := d.verdicts[key]; !isKnown {
		d.verdicts[key] = nil
		if damaged := d.copy(seed); damage.apply(damaged) {
			d.verdicts[key] = damaged.judge(t)
		}
	}
	return d.verdicts[key]
}

func objects(v *check.Verdict) bool {
	return slices.ContainsFunc(v.Results, func(res check.Result) bool {
		return res.Validity == check.Invalid || res.Validity == check.Unknown
	})
}
