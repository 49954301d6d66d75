package nemesis

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestReadPlan(t *testing.T) {
	got, err := Catalog{}.ReadPlan(strings.NewReader(`
steps:
  - {at: 2s, for: 3s, fault: partition-minority}
  - at: 4s            # while the leader is cut off
    for: 500ms
    fault: kill
    target: n3
    seed: 9
  - {at: 5s, for: 1s, fault: "network-slow:delay=9ms", target: [n1, n2], params: {jitter: 1ms}}
`), 10*time.Second, 5, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := Schedule{Steps: []Step{
		{ID: 1, Fault: "partition-minority", Target: LeaderMinority, At: 2 * time.Second,
			For: 3 * time.Second},
		{ID: 2, Fault: "kill", Target: "n3", At: 4 * time.Second, For: 500 * time.Millisecond, Seed: 9},
		{ID: 3, Fault: "network-slow", Target: "n1+n2", At: 5 * time.Second, For: time.Second,
			Params: Params{"delay": "9ms", "jitter": "1ms"}},
	}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the schedule (-want +got):\n%s", diff)
	}
}

func TestReadPlanErrors(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"", "plan: the plan has no steps; want for example\nsteps:\n"},
		{"steps: []", "plan: the plan has no steps"},
		{"step: 1", "plan:1:1: step: there is no such key: did you mean steps?"},
		{"steps:\n  - {at: 1s, for: 1s, faults: kill}",
			"2:23: faults: there is no such key: did you mean fault?"},
		{"steps:\n  - {at: soon, for: 1s, fault: kill}", `2:6: at: "soon": want a duration`},
		{"steps:\n  - {at: -1s, for: 1s, fault: kill}", "2:6: at: want a time of 0s or later"},
		{"steps:\n  - {at: 1s, for: 1s, fault: flood}", `2:23: fault: unknown fault "flood"`},
		{"steps:\n  - {at: 1s, for: 1s, fault: clock_jump}", "did you mean clock-jump?"},
		{"steps:\n  - {at: 1s, for: 1s, fault: partition}",
			`2:23: fault: "partition" is not the name of a single fault`},
		{"steps:\n  - {at: 9s, for: 2s, fault: kill}",
			"2:14: for: the fault ends at 11s, after the time limit"},
		{"steps:\n  - {at: 1s, fault: kill}", "2:5: for: want the duration of the fault"},
		{"steps:\n  - {step: 2, at: 1s, for: 1s, fault: kill}\n  - {at: 2s, for: 1s, fault: kill}",
			"3:5: step: 2 is used twice"},
		{"steps:\n  - {at: 1s, for: 1s, fault: kill}\n  - {at: 1s, for: 1s, fault: kill, target: n6}",
			`plan:3:36: target: "n6": the nodes are n1 to n5`},
		{"steps:\n  - {at: 1s, for: 1s, fault: kill, target: n2+n6}",
			`2:36: target: "n2+n6": the nodes are`},
		{"steps:\n  - {at: 1s, for: 1s, fault: kill, target: laeder}", `2:36: target: "laeder"`},
	} {
		_, err := Catalog{}.ReadPlan(strings.NewReader(c.text), 10*time.Second, 5, nil)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.text, err, c.want)
		}
	}
}

func TestASavedScheduleIsAPlan(t *testing.T) {
	w := wishes()
	w.KeepMajority = true
	var err error
	w.Faults, err = Catalog{}.Select([]string{"partition", "network-slow:delay=20ms"}, 5)
	if err != nil {
		t.Fatal(err)
	}
	want, err := Plan(w, rand.New(rand.NewPCG(3, 4)))
	if err != nil {
		t.Fatal(err)
	}
	want.Steps = want.Steps[1:] // its IDs, on which random choices depend, begin with 2
	want.Steps[0].Chosen = Choices{"nodes": json.RawMessage(`["n1","n2"]`)}
	want.Steps[1].On, want.Steps[1].Within = "config", 2*time.Second
	raw, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Catalog{}.ReadPlan(bytes.NewReader(raw), w.TimeLimit, 5, nil)
	if d := cmp.Diff(want, got); err != nil || d != "" {
		t.Errorf("%v (-want +got)\n%s", err, d)
	}
}

func TestPlanCanTargetANodeThatJoinsLater(t *testing.T) {
	_, err := Catalog{}.ReadPlan(strings.NewReader(`
steps:
  - {at: 1s, for: 4s, fault: membership-add}
  - {at: 2s, for: 1s, fault: kill, target: n6}
  - {at: 6s, for: 1s, fault: pause, target: n2+n3}
`), 10*time.Second, 5, nil)
	if err != nil {
		t.Error(err)
	}
}
