package raftchecktest_test

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/raftchecktest"
)

// This is the body of a test in a store's own module.
func ExampleRun() {
	var t *testing.T // the argument of the test
	report := raftchecktest.Run(t, raftchecktest.Config{
		System: "store.yaml", Binary: "bin/store",
		Faults: []string{"pause", "kill"}, TimeLimit: 10 * time.Second,
	})
	t.Logf("%.0f operations a second, the slowest took %v", report.Figures.Rate,
		report.Figures.Total.Max)
}
