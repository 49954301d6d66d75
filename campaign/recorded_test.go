package campaign

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
)

func TestRecordedHasTheFaultsAsTheyHappened(t *testing.T) {
	const s = time.Second
	h := &history.History{}
	line := func(at time.Duration, p history.Process, typ history.Type, f, value string) {
		h.Ops.Append(history.Op{Index: int64(h.Ops.Len()), Time: at, Process: p, Type: typ, F: f,
			Value: []byte(value)})
	}
	inject := func(at time.Duration, f, step, result string) {
		line(at, history.Nemesis, history.Invoke, f, `{"action":"inject",`+step+`}`)
		line(at+s/10, history.Nemesis, history.Info, f, `{"action":"inject",`+step+`,`+result+`}`)
	}
	line(1*s, history.Observer, history.Info, "phase", `"work"`)
	inject(2*s, "network-slow", `"step":1,"target":"leader"`, `"outcome":"installed"`)
	inject(3*s, "pause", `"step":2,"target":"leader"`, `"outcome":"skipped"`)
	inject(4*s, "kill", `"step":3,"target":"event"`,
		`"outcome":"installed","evidence":{"event":"snapshot"}`)
	line(5*s, history.Nemesis, history.Invoke, "network-slow", `{"action":"heal","step":1}`)
	line(8*s, history.Nemesis, history.Info, "heal", `{"action":"heal","step":0}`)
	line(9*s, history.Observer, history.Info, "phase", `"done"`)
	params := nemesis.Params{"delay": "1s"}
	got := Recorded(h, nemesis.Schedule{Steps: []nemesis.Step{
		{ID: 1, Fault: "network-slow", Seed: 77, Params: params}, {ID: 3, Fault: "pause", Seed: 88},
	}})
	want := []nemesis.Step{
		{ID: 1, Fault: "network-slow", Target: "leader", At: 1 * s, For: 3 * s, Seed: 77, Params: params},
		{ID: 3, Fault: "kill", Target: "event", At: 3 * s, For: 4 * s, Seed: 3, On: "snapshot",
			Within: eventWait},
	}
	if d := cmp.Diff(want, got.Steps); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}
