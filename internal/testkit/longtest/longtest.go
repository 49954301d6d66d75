// Package longtest keeps slow tests out of a plain "go test". CI sets RAFTCHECK_LONG=1 to run them.
package longtest

import (
	"os"
	"testing"
)

// Enabled reports whether the slow tests and the large samples run.
func Enabled() bool { return os.Getenv("RAFTCHECK_LONG") == "1" }

// Skip skips a slow test unless the slow tests run.
func Skip(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skip("slow test: RAFTCHECK_LONG=1 runs it")
	}
}

// Size returns long if the slow tests run, and usual otherwise.
func Size(usual, long int) int {
	if Enabled() {
		return long
	}
	return usual
}
