package controls

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/workloads"
)

func TestRulesAreBlamedOnlyIfTheyHideRefusals(t *testing.T) {
	const put = "put: {answers: [{status: [200], is: ok}]}\n"
	for _, c := range []struct {
		name, rules, response string
		result                night.ControlResult
		place                 string
	}{
		{"a rule catches everything", "errors:\n- {is: unknown}\n- {status: [503], is: fail}",
			"EOF", night.ControlMissed, "s.yaml:3:"},
		{"a refusal has no rule", "", `status 503: "not leader"`, night.ControlMissed, "s.yaml:1:"},
		{"the rule never matches", "errors: [{status: [409], is: fail}]", `status 503: "not leader"`,
			night.ControlMissed, "s.yaml:2:"},
		{"the store only times out", "", `status 503: "timeout"`,
			night.ControlNotPossible, "s.yaml:1:"},
	} {
		cfg := config.Config{System: "s.yaml", SystemSpec: put + c.rules}
		r := &opsRun{workload: workloads.Register{}, attempt: &attempt{
			setup: Setup{Config: cfg}, userSpec: run.Spec{Config: cfg, System: fake.New(fake.Behaviour{})},
		}}
		r.history, r.calls = unknownWrite(t, c.response)
		got := r.examineRefusedButDone(t.Context()).ifUnnoticed
		if got.result != c.result || !strings.HasPrefix(got.advice, c.place) {
			t.Errorf("%s: got %+v, want %s at %s", c.name, got, c.result, c.place)
		}
	}
}

// unknownWrite returns a history whose only write got a response that counted as unknown.
func unknownWrite(t *testing.T, response string) (*history.History, []history.Call) {
	t.Helper()
	h := &history.History{}
	h.Ops.Append(history.Op{Type: history.Invoke, F: "write"})
	h.Ops.Append(history.Op{Index: 1, Type: history.Info, F: "write", Error: response})
	calls, err := h.Calls()
	if err != nil {
		t.Fatal(err)
	}
	return h, calls
}
