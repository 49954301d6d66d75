// Package testenv has what tests of any package need from their environment: whether the slow tests
// run (CI sets RAFTCHECK_LONG=1), a Docker engine, and TCP ports that nothing else can take.
package testenv

import (
	"os"
	"testing"
)

// Long reports whether the slow tests and the large samples run.
func Long() bool { return os.Getenv("RAFTCHECK_LONG") == "1" }

// SkipUnlessLong skips a slow test unless the slow tests run.
func SkipUnlessLong(t testing.TB) {
	t.Helper()
	if !Long() {
		t.Skip("slow test: RAFTCHECK_LONG=1 runs it")
	}
}

// SampleSize returns long if the slow tests run, and usual otherwise.
func SampleSize(usual, long int) int {
	if Long() {
		return long
	}
	return usual
}

// SkipsClusters reports whether the packages that start many real clusters leave out their tests.
// CI sets RAFTCHECK_CLUSTERS=0 beside all other packages, and then runs each of these alone.
func SkipsClusters() bool { return os.Getenv("RAFTCHECK_CLUSTERS") == "0" }
