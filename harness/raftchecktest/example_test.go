package raftchecktest_test

import (
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/raftchecktest"
)

// In a store's own module, the function is a test such as TestStore.
func ExampleRun() {
	_ = func(t *testing.T) {
		report := raftchecktest.Run(t, raftchecktest.Config{
			System: "store.yaml", Binary: "bin/store",
			Faults: []string{"pause", "kill"}, TimeLimit: 10 * time.Second,
		})
		t.Logf("%.0f operations per second, the slowest took %v", report.Figures.Rate,
			report.Figures.Total.Max)
	}
}
