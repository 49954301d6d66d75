package story

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
)

func jobs() *api.Description {
	note := api.Param{Name: "note", Pool: "note", Optional: true}
	return &api.Description{Writes: []api.Template{
		{Name: "add", Params: []api.Param{note}, Captures: []string{"job"}},
		{Name: "end", Params: []api.Param{{Name: "job", Pool: "job"}, note}}}}
}

func parse(text string) (nemesis.Schedule, error) {
	doc, err := yamldoc.Parse("a.yaml", "story:\n"+text)
	if err != nil {
		return nemesis.Schedule{}, err
	}
	return Read(doc.At("story"), jobs(), func(v yamldoc.Value) (nemesis.Step, error) {
		plan, err := nemesis.Catalog{}.DecodeSteps(v, false, time.Hour, 3, nil)
		return plan.Steps[0], err
	})
}

// randomStory returns a story of about n entries. Each write has a note that no other write has.
func randomStory(rng *rand.Rand, n int) nemesis.Schedule {
	var s []action
	notes := []string{`"$x %d"`, `"a: #%d\n"`, `{"no":[%d,null,"yes","1",""]}`, `"\u001b ü %d"`, `%d`}
	var active []*nemesis.Step
	var names []string
	for i := 0; i < n || len(active) > 0; i++ {
		note := api.Literal(fmt.Appendf(nil, notes[rng.IntN(len(notes))], i))
		step := api.Step{Send: "add", With: map[string]json.RawMessage{"note": note}}
		switch choice := rng.IntN(20); {
		case len(active) > 0 && (choice < 3 || i >= n):
			s, active = append(s, action{active[len(active)-1], true}), active[:len(active)-1]
			continue
		case choice == 3:
			active = append(active, &nemesis.Step{Fault: []string{"kill", "pause"}[rng.IntN(2)],
				Target: nemesis.Follower, For: time.Second})
			s = append(s, action{Step: active[len(active)-1]})
			continue
		case choice == 4 && len(active) == 0:
			step = api.Step{Compare: true}
		case choice < 12 && len(names) > 0:
			step.Send, step.With["job"] = "end", api.Quote("$"+names[rng.IntN(len(names))])
		default:
			names = append(names, fmt.Sprint("job", i))
			step.As, step.To = names[len(names)-1:], []string{"", api.Follower}[rng.IntN(2)]
		}
		s = append(s, clientAction(step))
	}
	return scheduleOf(s).Number()
}

func TestAWrittenStoryHasTheSamePlan(t *testing.T) {
	asValue := cmp.Transformer("decode", func(raw json.RawMessage) (v any) {
		if err := json.Unmarshal(raw, &v); err != nil {
			t.Fatal(err)
		}
		return v
	})
	for seed := range uint64(200) {
		s := randomStory(rand.New(rand.NewPCG(seed, 0)), 30)
		read, err := parse(Text(s))
		if err != nil {
			t.Fatalf("%v in\n%s", err, Text(s))
		}
		if diff := cmp.Diff(read, s, asValue, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("seed %d (-got +want):\n%s", seed, diff)
		}
	}
}

func TestErrorsInAStoryNameTheirLine(t *testing.T) {
	for entry, want := range map[string]string{
		"{send: ad}":                              "no such write",
		"{send: end}":                             `end needs the argument "job"`,
		"{send: end, with: {job: $job1}}":         `no earlier entry has "as: job1"`,
		"{send: add, with: {nose: 1}}":            "add has no such parameter",
		"{send: add, as: first}":                  "begins with a pool",
		"{send: add, to: n1}":                     "want follower",
		"{send: add, times: 1000000}":             "want 1 to",
		"{fault: kill, for: 1s, at: 1s}":          "remove this key",
		"{fault: kill}":                           "want the duration",
		"{heal: kill}":                            "no earlier entry injects",
		"wait":                                    "want compare",
		"compare\n  - {heal: pause}\n  - compare": "heal all faults before",
	} {
		_, err := parse("  - {fault: pause, for: 1s}\n  - " + entry)
		if err == nil || !strings.Contains(err.Error(), want) ||
			!strings.HasPrefix(err.Error(), "a.yaml:3") {
			t.Errorf("%s: got %v, want line 3 and %q", entry, err, want)
		}
	}
}
