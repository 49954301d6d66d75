package raftchecktest_test

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/raftchecktest"
)

// TestStore is an example of a test in a store's own module. It uses the in-memory store; for a
// real one, set System and either Binary or Image, and omit Flags.
func TestStore(t *testing.T) {
	report := raftchecktest.Run(t, raftchecktest.Config{
		Faults: []string{"pause", "kill"}, TimeLimit: 6 * time.Second,
		Flags: []string{"--runtime", "fake", "--rate", "1000"},
	})
	t.Logf("%.0f operations a second, the slowest took %v", report.Figures.Rate,
		report.Figures.Total.Max)
}
