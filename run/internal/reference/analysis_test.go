package reference

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
)

// original makes the history that reference runs repeat.
type original struct {
	Script
	store       *listStore
	gen         *api.Generator
	began       time.Time
	cannotShift bool // the clocks of reference runs
}

func newOriginal(t traits, rng *rand.Rand) *original {
	// Midnight comes during the history, or during its reference runs.
	time.Sleep(24*time.Hour - time.Duration(rng.Int64N(int64(15*time.Second))))
	return &original{Script: Script{Started: time.Now()}, store: newListStore(t, rng),
		gen: api.NewGenerator(listAPI, rng), began: time.Now()}
}

func (o *original) add(s Step) {
	s.Op = int64(len(o.Steps) + 1)
	if s.Kind != Read {
		time.Sleep(20 * time.Millisecond)
	}
	s.Time = time.Since(o.began)
	o.Steps = append(o.Steps, s)
}

// record adds a write that got a response.
func (o *original) record(r api.Result, viaFollower bool) {
	done := history.Op{F: api.Write, Key: api.Key, Type: history.Ok, Node: "n1"}
	done.Value, _ = json.Marshal(r)
	o.gen.Update(done)
	o.add(Step{Result: r, ViaFollower: viaFollower})
}

func (o *original) nextWrite() api.Request {
	for {
		if r, ok := o.gen.Fill(&listAPI.Writes[max(o.store.rng.IntN(6)-2, 0)]); ok {
			return r
		}
	}
}

func (o *original) write(n int) {
	for i := range n {
		o.record(o.store.do(o.nextWrite(), true, i%2 == 0), i%2 == 0)
	}
}

func (o *original) checkpoint() {
	time.Sleep(time.Second)
	for _, r := range o.gen.CheckpointReads() {
		o.add(Step{Result: o.store.do(r, false, false), Kind: Read})
	}
}

// loseResponse sends a write that takes effect at once, never, or if mayBeLate after later writes.
func (o *original) loseResponse(mayBeLate bool) {
	r, outcome := o.nextWrite(), o.store.rng.IntN(3)
	s := Step{Result: api.Result{Request: r}, Kind: Open, MetFault: true}
	if mayBeLate {
		s.LandsBy = time.Since(o.began) + time.Second
	}
	o.add(s)
	if mayBeLate && outcome == 2 {
		o.write(3)
	}
	if outcome > 0 {
		o.store.do(r, true, false)
	}
}

// analyze makes the reference runs of a history on stores that prepare may change. It also checks
// that their record proves the same.
func (o *original) analyze(t *testing.T, prepare func(*listStore)) Result {
	t.Helper()
	a, h := NewAnalysis(o.Script), &history.History{}
	for plan, ok := a.Next(); ok; plan, ok = a.Next() {
		s := newListStore(o.store.traits, o.store.rng)
		for range plan.Changes {
			s.changeLeader()
		}
		if plan.IsShifted {
			s.skew = clockShift(o.Script)
		}
		prepare(s)
		run := Failed(o.Script, plan, errors.ErrUnsupported)
		if !plan.IsShifted || !o.cannotShift {
			run = Execute(t.Context(), o.Script, plan, listAPI, s)
		}
		a.Add(run)
		err := run.Record(func(f string, value any) error {
			raw, err := json.Marshal(value)
			h.Ops.Append(history.Op{Process: history.Observer, Type: history.Info, F: f, Value: raw})
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	runs, err := RunsOf(h)
	again := NewAnalysis(o.Script)
	for _, run := range runs {
		again.Add(run)
	}
	if diff := cmp.Diff(again.Result(), a.Result()); err != nil || diff != "" {
		t.Fatalf("the record gives %v (-got +want):\n%s", err, diff)
	}
	return a.Result()
}

func unchanged(*listStore) {}

func forSeeds(t *testing.T, n uint64, test func(t *testing.T, seed uint64, rng *rand.Rand)) {
	t.Helper()
	for seed := range n {
		synctest.Test(t, func(t *testing.T) { test(t, seed, rand.New(rand.NewPCG(seed, 1))) })
	}
}

func TestACorrectStoreIsNotBlamed(t *testing.T) {
	seeds := testenv.SampleSize(50, 450)
	whole, undecided := 0, 0
	forSeeds(t, uint64(seeds), func(t *testing.T, seed uint64, rng *rand.Rand) {
		o := newOriginal(randomTraits(rng), rng)
		for range 4 {
			o.write(5 + rng.IntN(15))
			o.store.changeLeader()
			for range rng.IntN(3) {
				o.loseResponse(rng.IntN(4) == 0)
			}
			o.write(rng.IntN(2) * 5)
			o.checkpoint()
		}
		res := o.analyze(t, unchanged)
		if res.Wrong != nil {
			t.Errorf("seed %d, %+v: %s is blamed for %+v", seed, o.store.traits, res.Wrong[0].Name,
				res.Wrong[0].Unlike)
		}
		if res.Rest.Reason == "" {
			whole++
		}
		if res.Undecided != "" {
			undecided++
		}
	})
	if whole < seeds/2 || undecided > seeds/10 {
		t.Errorf("of %d histories, %d were compared to their end, and %d are undecided", seeds, whole,
			undecided)
	}
}

// repeatable returns traits under which equal writes give equal states.
func repeatable(rng *rand.Rand) traits {
	t := randomTraits(rng)
	t.expires, t.popsAny = false, false
	return t
}

func TestBugsOnWhichAllReplicasAgreeAreFound(t *testing.T) {
	add := func(o *original) api.Result {
		r, _ := o.gen.Fill(&listAPI.Writes[0])
		return o.store.do(r, true, false)
	}
	register := api.Request{Name: "register", Args: map[string]json.RawMessage{"name": []byte(`"z"`)}}
	for name, bug := range map[string]func(*original){
		"a write is applied twice": func(o *original) {
			r := add(o)
			o.store.do(r.Request, true, false)
			o.record(r, false)
		},
		"a write without a response is applied twice": func(o *original) {
			r := add(o).Request
			o.store.do(r, true, false)
			o.add(Step{Result: api.Result{Request: r}, Kind: Open, MetFault: true, LandsBy: time.Hour})
		},
		"an acknowledged write is lost": func(o *original) {
			o.record(add(o), false)
			o.store.items = o.store.items[:len(o.store.items)-1]
		},
		"an ID is issued twice": func(o *original) {
			first := add(o)
			o.record(first, false)
			second := add(o)
			second.Captured = first.Captured
			o.record(second, false)
		},
		"state that no read shows is lost": func(o *original) {
			o.record(o.store.do(register, true, false), false)
			delete(o.store.names, `"z"`)
			o.record(o.store.do(register, true, false), false)
		},
	} {
		forSeeds(t, 30, func(t *testing.T, seed uint64, rng *rand.Rand) {
			o := newOriginal(repeatable(rng), rng)
			o.write(10)
			o.store.changeLeader()
			o.write(10)
			o.checkpoint()
			before := int64(len(o.Steps))
			bug(o)
			o.checkpoint()
			if res := o.analyze(t, unchanged); res.Wrong == nil || res.Wrong[0].Op <= before {
				t.Errorf("%s, seed %d, %+v: got %v, since %q", name, seed, o.store.traits, res.Wrong, res.Rest)
			}
		})
	}
}

func TestIDsNeedNoSecondRun(t *testing.T) {
	forSeeds(t, 20, func(t *testing.T, seed uint64, rng *rand.Rand) {
		o := newOriginal(traits{ids: []string{"random", "gaps"}[seed/10], keysByID: seed%2 == 0}, rng)
		o.write(15)
		o.store.changeLeader()
		o.write(15)
		o.checkpoint()
		res := o.analyze(t, unchanged)
		if res.Wrong != nil || res.Runs > 1 || res.Rest.Reason != "" {
			t.Errorf("seed %d: got %d runs, the rest %q, and %v", seed, res.Runs, res.Rest, res.Wrong)
		}
	})
}

// addOnly adds n items.
func (o *original) addOnly(n int) {
	for range n {
		r, _ := o.gen.Fill(&listAPI.Writes[0])
		o.record(o.store.do(r, true, false), false)
	}
}

func wrongFields(res Result) (all []string) {
	for _, w := range res.Wrong {
		all = append(all, w.Name+": "+strings.Join(w.Fields, " "))
	}
	return all
}

func TestTheComparisonGoesOnAfterADifference(t *testing.T) {
	forSeeds(t, 20, func(t *testing.T, seed uint64, rng *rand.Rand) {
		o := newOriginal(repeatable(rng), rng)
		o.addOnly(1 + rng.IntN(5))
		r, _ := o.gen.Fill(&listAPI.Writes[3])
		wrong := o.store.do(r, true, false)
		wrong.Status = 202
		o.record(wrong, false)
		o.checkpoint()
		o.addOnly(1 + rng.IntN(5))
		o.store.items = o.store.items[:len(o.store.items)-1]
		o.checkpoint()
		got := wrongFields(o.analyze(t, unchanged))
		isList := func(found string) bool { return strings.HasPrefix(found, "list: items") }
		if len(got) < 2 || got[0] != "register: (status)" || !slices.ContainsFunc(got, isList) {
			t.Errorf("seed %d, %+v: got %q, want register and then list", seed, o.store.traits, got)
		}
	})
}

func TestAShiftedIDDoesNotHideACountThatEqualsIt(t *testing.T) {
	forSeeds(t, 20, func(t *testing.T, seed uint64, rng *rand.Rand) {
		o := newOriginal(traits{ids: "number", showsCount: true, showsNoise: seed%2 == 0}, rng)
		o.addOnly(1 + rng.IntN(30))
		r, _ := o.gen.Fill(&listAPI.Writes[0])
		o.store.do(r, true, false)
		o.record(o.store.do(r, true, false), false)
		if got := wrongFields(o.analyze(t, unchanged)); !slices.Equal(got, []string{"add: count"}) {
			t.Errorf("seed %d: got %q, want only the count", seed, got)
		}
	})
}

func TestAMaskCoversOneRequest(t *testing.T) {
	value, rare := api.Place{Path: "value"}, api.Place{Path: "took_ms"}
	v := newVariation()
	v.isWrite["nonce"], v.isWrite["add"] = true, true
	v.counts["nonce"] = map[api.Place]count{value: {varied: 1}, rare: {same: 18, varied: 2}}
	v.counts["add"] = map[api.Place]count{value: {same: 1}, rare: {same: 3}}
	v.counts["often"] = map[api.Place]count{rare: {same: 100}}
	want := map[string]api.Masks{"nonce": {value: api.Varies, rare: api.Varies},
		"add": {rare: api.VariesElsewhere}}
	if diff := cmp.Diff(v.masks(), want); diff != "" {
		t.Errorf("(-got +want):\n%s", diff)
	}
}

func TestWithoutShiftedClocksADifferenceIsUndecided(t *testing.T) {
	for _, hasBug := range []bool{false, true} {
		forSeeds(t, 5, func(t *testing.T, seed uint64, rng *rand.Rand) {
			o := newOriginal(traits{ids: "random", showsNoise: true}, rng)
			o.cannotShift = true
			if o.addOnly(3); hasBug {
				o.store.items = nil
			}
			o.checkpoint()
			if res := o.analyze(t, unchanged); res.Wrong != nil || (res.Undecided != "") != hasBug {
				t.Errorf("seed %d, bug %v: got %v, undecided %q", seed, hasBug, res.Wrong, res.Undecided)
			}
		})
	}
}

func TestAFollowersRefusalCountsOnlyIfItRepeats(t *testing.T) {
	for _, repeats := range []bool{false, true} {
		forSeeds(t, 5, func(t *testing.T, _ uint64, rng *rand.Rand) {
			o := newOriginal(repeatable(rng), rng)
			r, _ := o.gen.Fill(&listAPI.Writes[0])
			o.record(o.store.do(r, true, false), false)
			o.Steps[0].Declined = &Step{Node: "n2"}
			o.checkpoint()
			res := o.analyze(t, func(s *listStore) { s.followersRefuse = repeats })
			if res.Wrong != nil || (len(res.Declined) == 1) != repeats || res.Rest.Reason != "" {
				t.Errorf("repeats = %v: got %+v", repeats, res)
			}
		})
	}
}

func TestAReferenceThatFailsProvesNothing(t *testing.T) {
	forSeeds(t, 1, func(t *testing.T, _ uint64, rng *rand.Rand) {
		o := newOriginal(traits{}, rng)
		o.write(5)
		a := NewAnalysis(o.Script)
		for plan, ok := a.Next(); ok; plan, ok = a.Next() {
			a.Add(Failed(o.Script, plan, errors.New("n1 did not start")))
		}
		res := a.Result()
		if res.Runs != maxFailures || res.Wrong != nil ||
			res.Rest != (Gap{RunFailed, "n1 did not start"}) ||
			slices.ContainsFunc(res.Cells, func(c Cell) bool { return c.NotCompared != RunFailed }) {
			t.Errorf("got %+v", res)
		}
	})
}
