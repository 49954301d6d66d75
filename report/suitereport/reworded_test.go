package suitereport

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestANightSaysThatARewordedCrashIsProbablyTheSame(t *testing.T) {
	nightWith := func(day int, message string) *Suite {
		problem := failure.Problem{Checker: "node-health", Class: "node panicked", Message: message,
			Quote: message, Outcome: failure.Invalid}
		return &Suite{Results: night.Results{Began: time.Date(2026, 12, day, 1, 0, 0, 0, time.UTC),
			Runs: []night.Run{{
				Group: "g", System: "s", Outcome: failure.Invalid, Problems: []failure.Problem{problem}}}}}
	}
	for message, want := range map[string]bool{
		"cannot open the log: bad checksum": true,
		"cannot open the snapshot":          false,
	} {
		s := nightWith(2, message)
		s.Remember(nightWith(1, "cannot open the log"))
		f := s.listedFailures()[0]
		got := strings.Contains(f.Facts(), "probably the same as: node crashed: cannot open the log")
		if got != want || f.State != night.New {
			t.Errorf("%s is %s: %s", message, f.State, f.Facts())
		}
	}
}
