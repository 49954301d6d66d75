package runreport

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

func TestAWriteOutageBelongsToTheFaultThatCausedIt(t *testing.T) {
	var writes servicelevel.Requests
	var c servicelevel.Converter
	for _, w := range [][2]time.Duration{{9, 20}, {49, 90}} {
		writes = append(writes, c.Request(&history.Op{F: "write", Type: history.Ok, Time: w[1]}, w[0]))
	}
	faults := []Fault{{From: 10}, {From: 50}}
	if setWriteOutages(faults, writes); faults[0].WriteOutage != 11 || faults[1].WriteOutage != 41 {
		t.Errorf("got %d and %d, want 11 and 41", faults[0].WriteOutage, faults[1].WriteOutage)
	}
}

func TestNotesNameTheUnverifiedFaults(t *testing.T) {
	injected := func(name, fields string) history.Op {
		return history.Op{Process: history.Nemesis, Type: history.Info, F: name,
			Value: []byte(`{"action":"inject","outcome":"installed",` + fields + `}`)}
	}
	h := &history.History{Ops: history.List(
		injected("partition-all", `"step":1,"evidence":{"unverified":"no packets"}`),
		injected("kill", `"step":2,"evidence":{"stopped_responding":["n1"]}`),
		injected("reactive-leader-kill", `"step":3,"evidence":{"provoked":{"unverified":"no packets"}}`),
	)}
	const want = "could not verify partition-all, reactive-leader-kill: no packets"
	if got := serviceNotes(&Report{Faults: Faults(h)}); len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFailedRepetitionIsShown(t *testing.T) {
	record := func(fields string) history.Op {
		return history.Op{Process: history.Nemesis, Type: history.Info, F: "kill-loop",
			Value: []byte(`{"step":1,` + fields + `}`)}
	}
	got := Faults(&history.History{Ops: history.List(
		record(`"action":"inject","outcome":"installed"`),
		record(`"action":"heal","outcome":"healed","evidence":{"failed":"injection 2: no agent"}`),
	)})[0].Reason
	if want := "not every repetition succeeded: injection 2: no agent"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
