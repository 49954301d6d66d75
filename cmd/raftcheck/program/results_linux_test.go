package program

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func TestAFullStoreIsAFailureOfRaftcheck(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store := filepath.Join(dir, "store")
	const suite = "{runtime: fake, workloads: [register], faults: [none], time_limit: 200ms, " +
		"rate: 1000, seeds: [1, 2, 3]}"
	if err := errors.Join(os.Mkdir(store, 0o755),
		os.WriteFile(filepath.Join(dir, "night.yaml"), []byte(suite), 0o644)); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("raftcheck-test", store, "tmpfs", 0, "size=4m"); err != nil {
		t.Skip("a small file system cannot be mounted here:", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(store, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	raftcheck := func(want int, args string) string {
		t.Helper()
		cmd := virtualCommand(t, dir, strings.Fields(args)...)
		out, _ := cmd.CombinedOutput()
		if got := cmd.ProcessState.ExitCode(); got != want {
			t.Fatalf("%s: got exit code %d, want %d:\n%s", args, got, want, out)
		}
		return string(out)
	}
	raftcheck(exit.Valid, "suite night.yaml")
	filler := filepath.Join(store, "filler")
	if err := os.WriteFile(filler, make([]byte, 4<<20), 0o644); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("got %v, want a full disk", err)
	}

	out := raftcheck(exit.Failure, "suite night.yaml")
	for _, want := range []string{"0 new since last night", "1 failed, 2 not run",
		"no space left on device", "hint: free some space"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing in:\n%s", want, out)
		}
	}
	for name, green := range map[string]string{resultfiles.SummaryFile: "night.yaml: VALID",
		resultfiles.JUnitFile: `errors="0"`, resultfiles.PageFile: "<title>VALID",
		resultfiles.SuiteFile: `"verdict": "valid"`} {
		if text, _ := os.ReadFile(filepath.Join(store, "suite", name)); strings.Contains(string(text),
			green) {
			t.Errorf("%s still has %q", name, green)
		}
	}
	raftcheck(exit.Failure, "explore --runtime fake --budget 1h")
	raftcheck(exit.Failure, "test --runtime fake")
	raftcheck(exit.Usage, "check latest")

	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	if out := raftcheck(exit.Valid, "suite night.yaml --resume"); !strings.Contains(out, "3 valid") {
		t.Errorf("the resumed suite did not make all runs:\n%s", out)
	}
}
