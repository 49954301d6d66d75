package harness

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestOnlyReadersRunUntilEveryNodeAnswers(t *testing.T) {
	const limit = time.Minute
	in := &interpreter{readOnly: readOnlyPeriod{limit: limit}}
	in.readers.ops = []history.Op{{F: "read"}}
	in.setNodes([]sut.Node{{ID: "n1"}, {ID: "n2"}})
	now := time.Duration(0)
	read := func(node string) {
		now += time.Second
		in.service.add(&history.Op{F: "read", Node: node, Type: history.Ok}, now)
	}
	fault := func(action string, begins bool) {
		now += time.Second
		in.service.recordFaultChange(now)
		if op := (history.Op{Value: json.RawMessage(`{"action":"` + action + `"}`)}); begins {
			in.readOnly.stepBegins(&op)
			in.runningSteps++
			return
		}
		in.readOnly.stepEnds(now)
		in.runningSteps--
	}
	want := func(calm bool, when string) {
		t.Helper()
		if in.isReadOnly(now) != calm {
			t.Errorf("%s: calm is %v, want %v", when, !calm, calm)
		}
	}
	read("n1")
	read("n2")
	fault("inject", true)
	fault("inject", false)
	want(false, "during a fault")
	fault("heal", true)
	read("n1")
	read("n2")
	want(true, "while it is healed")
	fault("heal", false)
	read("n1")
	want(true, "as long as one node does not answer")
	read("n2")
	want(false, "when both answer")
	for i := range healsPerReadOnlyPeriod {
		fault("heal", true)
		fault("heal", false)
		want(i == healsPerReadOnlyPeriod-1, "after another heal")
	}
	now += limit
	want(false, "after the limit")

	in.state.Broken = []string{"kill n2"}
	for range healsPerReadOnlyPeriod {
		fault("heal", true)
		fault("heal", false)
	}
	want(true, "after a heal while another node is dead")
	read("n1")
	want(false, "when the node that is alive answers")

	in.readers.ops = nil
	for range healsPerReadOnlyPeriod {
		fault("heal", true)
		fault("heal", false)
		want(false, "when the readers have nothing to read")
	}
}

func TestEveryHealOfTheEndingBeginsAReadOnlyPeriod(t *testing.T) {
	period := readOnlyPeriod{heals: 1}
	period.stepBegins(&history.Op{Value: json.RawMessage(`{"action":"heal","scenario":"ending"}`)})
	if period.until == 0 {
		t.Error("clients go on writing")
	}
}
