package program

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// TestJUnitNamesAreUniqueAndStable has a CI job make the same runs on two nights.
// GitLab shows only one of several cases of a job with the same class and name, and compares cases
// by these.
func TestJUnitNamesAreUniqueAndStable(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	suite := "runtime: fake\nworkloads: [register]\nfaults: [none]\ntime_limit: 200ms\nnew_seeds: 2\n"
	if err := os.WriteFile(filepath.Join(dir, "nightly.yaml"), []byte(suite), 0o644); err != nil {
		t.Fatal(err)
	}
	test := []string{"test", "--runtime", "fake", "--faults", "none", "--time-limit", "200ms"}
	compare := []string{"compare", "store.yaml", "store.yaml", "--faults", "none", "--pairs", "1",
		"--workload", "register", "--time-limit", "500ms"}
	if err := os.WriteFile(filepath.Join(dir, "store.yaml"), []byte("runtime: fake\n"),
		0o644); err != nil {
		t.Fatal(err)
	}
	var nights [2][]string
	for i, job := range []string{"1000", "1001"} {
		for _, args := range [][]string{test, test, {"suite", "nightly.yaml"},
			{"suite", "nightly.yaml", "--out", "again"}, compare} {
			cmd := virtualCommand(t, dir, args...)
			cmd.Env = append(cmd.Env, "CI_JOB_ID="+job)
			out, err := cmd.CombinedOutput()
			if e, ended := errors.AsType[*exec.ExitError](err); err != nil &&
				(!ended || e.ExitCode() != exit.Unknown) {
				t.Fatalf("%v: %v\n%s", args, err, out)
			}
		}
		files, err := filepath.Glob(filepath.Join(dir, "*", "*", "junit.xml"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range append(files, filepath.Join(dir, "again", "junit.xml")) {
			if filepath.Base(filepath.Dir(file)) == "latest" {
				continue
			}
			nights[i] = append(nights[i], caseNames(t, file)...)
			if err := os.Remove(file); err != nil { // the job's artifacts are those of one night
				t.Fatal(err)
			}
		}
		slices.Sort(nights[i])
		if once := slices.Compact(slices.Clone(nights[i])); len(once) < len(nights[i]) {
			t.Errorf("%d cases have %d names:\n%s", len(nights[i]), len(once),
				strings.Join(nights[i], "\n"))
		}
	}
	if d := cmp.Diff(nights[0], nights[1]); d != "" {
		t.Errorf("the names of the second night differ (-first +second)\n%s", d)
	}
}

// caseNames returns the class and the name of each case in a junit.xml.
func caseNames(t *testing.T, file string) (names []string) {
	t.Helper()
	junit, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range strings.Split(string(junit), "<testcase ")[1:] {
		name, _, _ := strings.Cut(part, " time=")
		names = append(names, name)
	}
	return names
}
