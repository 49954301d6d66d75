package webserver

import (
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/report/suitereport"
)

// TestDaysOfAStore has runs of two days without a suite.
func TestDaysOfAStore(t *testing.T) {
	var runs []runRow
	for day, headline := range map[int]string{1: "INVALID", 2: "INVALID", 3: stateKilled} {
		rep := &runreport.Report{Verdict: check.Invalid, Properties: []check.Result{{Checker: "set",
			Validity: check.Invalid, Findings: []check.Finding{{Class: "lost element"}}}},
			Run: runreport.Run{System: "etcd", Started: time.Date(2026, 12, day, 3, 0, 0, 0, time.UTC)}}
		rep.ReadEvidence()
		runs = append(runs, runRow{ID: fmt.Sprint("run", day), Status: headline, Report: rep})
	}
	if suiteByDay(runs[:1]) != nil {
		t.Error("one day is compared with nothing")
	}
	table := suitereport.NewNightTable(suiteByDay(runs))
	signs := ""
	for _, c := range table.Failures[0].Cells {
		signs += c.Sign + " " + c.Link + "\n"
	}
	if want := "1/1 /run/run1/report.html#set-lost-element\n" +
		"1/1 /run/run2/report.html#set-lost-element\n· \n"; signs != want {
		t.Errorf("got %q, want %q", signs, want)
	}
}
