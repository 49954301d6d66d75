package program

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// morning is one night of a suite, with the expected results.
type morning struct {
	// program is the content of the tested program, which has these bugs.
	program, bugs string
	want          []string
	// file and path are the new names of the suite's file and of the program, if they change.
	file, path string
	args       []string // of the suite
}

const (
	stale   = "store: stale read, for the readers' team, since second, last good first"
	crash   = "store: node crashed: runtime error: index out of range [#] with length #"
	crashed = crash + ", since second, last good first"
)

// TestWeek runs a suite on seven nights, as CI does, and checks the results that a user
// would read each morning: `make week`. One bug is in the store from the third night to the sixth,
// another one on the fifth night only. The program changes with each bug.
func TestWeek(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	testWeek(t, "workloads: [register, counter]\nnew_seeds: 3\n", []morning{
		{program: "first"},
		{program: "first"},
		{program: "second", bugs: "local-reads", want: []string{"new " + stale}},
		{program: "second", bugs: "local-reads", want: []string{"still failing " + stale}},
		{program: "third", bugs: "local-reads,crash", want: []string{
			"new " + crash + ", since third, last good second", "still failing " + stale}},
		{program: "fourth", bugs: "local-reads", want: []string{"still failing " + stale,
			"fixed " + crash + ", since third, last good second"}},
		{program: "fifth", want: []string{"fixed " + stale}},
	})
}

// TestAnotherWeek has two bugs at once from the second night on. The third night ends after its
// first run. Then one bug is fixed, and the suite's file gets another name. On the fifth night the
// program has another name, and does not show the other bug, which is still in it.
func TestAnotherWeek(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	testWeek(t, "workloads: [counter]\nnew_seeds: 6\n", []morning{
		{program: "first"},
		{program: "second", bugs: "local-reads,crash", want: []string{"new " + crashed,
			"new " + stale}},
		{program: "second", bugs: "local-reads,crash", args: []string{"--fail-fast", "--jobs", "1"},
			want: []string{"still failing " + crashed, "still failing " + stale}},
		{program: "third", bugs: "local-reads", file: "every-night.yaml", want: []string{
			"still failing " + stale, "fixed " + crashed}},
		{program: "third", path: "release", want: []string{"not seen " + stale}},
		{program: "third", bugs: "local-reads", want: []string{"still failing " + stale}},
		{program: "fourth", want: []string{"not seen " + stale}}, // the fifth night has lowered the rate
		{program: "fourth", want: []string{"fixed " + stale}},
	})
}

// testWeek runs a suite with these workloads and seeds on each night.
func testWeek(t *testing.T, work string, week []morning) {
	t.Helper()
	dir, file, path := t.TempDir(), "nightly.yaml", "program"
	for i, morning := range week {
		file, path = cmp.Or(morning.file, file), cmp.Or(morning.path, path)
		suite := work + "runtime: fake\nfaults: [[partition-leader, pause]]\n" +
			"systems: [{name: store, system: raftkv, binary: " + filepath.Join(dir, path) + "}]\n" +
			"time_limit: 700ms\nrate: 1000\nfault_interval: 200ms\nfault_duration: 120ms\n" +
			"owners: {stale read: the readers' team}\n"
		for name, content := range map[string]string{file: suite, path: morning.program} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		said := runNight(t, dir, append([]string{file, "--jobs", "4", "--fake", morning.bugs, "--seed",
			fmt.Sprint(i + 1)}, morning.args...))
		s, err := resultfiles.ReadLastSuite(filepath.Join(dir, "store", "suite"))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range suitereport.NewNightTable(s).Failures {
			got = append(got, fmt.Sprintf("%s %s, for %s, since %s, last good %s", f.State, f.Name(),
				f.Owner, programOf(f.SinceBuild), programOf(f.GoodBuild)))
			got[len(got)-1] = strings.ReplaceAll(got[len(got)-1], ", for ,", ",")
			for _, want := range []string{f.System + ": " + failure.DisplayNameOf(f.Title), f.Facts()} {
				if !strings.Contains(strings.Join(strings.Fields(said), " "), want) {
					t.Errorf("morning %d: the log of the job does not say %q:\n%s", i+1, want, said)
				}
			}
		}
		t.Logf("morning %d: %q", i+1, got)
		if d := gocmp.Diff(morning.want, got); d != "" {
			t.Errorf("morning %d (-want +got)\n%s\n%s", i+1, d, said)
		}
		if code := strings.Contains(said, ": INVALID\n"); code != (morning.bugs != "") {
			t.Errorf("morning %d: the suite is invalid: %v\n%s", i+1, code, said)
		}
	}
	checkWeek(t, dir)
}

// runNight runs a suite with these arguments, and returns what it printed.
func runNight(t *testing.T, dir string, args []string) string {
	t.Helper()
	cmd := virtualCommand(t, dir, append([]string{"suite"}, args...)...)
	var progress bytes.Buffer
	cmd.Stderr = &progress
	out, err := cmd.Output()
	e, ended := errors.AsType[*exec.ExitError](err)
	if err != nil && (!ended || e.ExitCode() != exit.Invalid) {
		t.Fatalf("%v\n%s%s", err, &progress, out)
	}
	return string(out)
}

// programOf returns the content of the program in a build: the word that identifies it in the test.
func programOf(build string) string {
	for _, word := range []string{"first", "second", "third", "fourth", "fifth"} {
		b, err := history.ReadBuild(bytes.NewReader([]byte(word)))
		if err == nil && b.String() == build {
			return word
		}
	}
	return build
}

// checkWeek follows the links of the last page, and looks for cases of equal names.
func checkWeek(t *testing.T, dir string) {
	t.Helper()
	out := filepath.Join(dir, "store", "suite")
	page, err := os.ReadFile(filepath.Join(out, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	links := 0
	for _, part := range strings.Split(string(page), `href="../`)[1:] {
		link, _, _ := strings.Cut(part, `"`)
		file, anchor, found := strings.Cut(link, "#")
		run, err := os.ReadFile(filepath.Join(dir, "store", file))
		if err != nil || found && !bytes.Contains(run, []byte(`id="`+anchor+`"`)) {
			t.Errorf("the link to %s leads nowhere: %v", link, err)
		}
		if found {
			links++
		}
	}
	if links < 4 {
		t.Errorf("%d links to findings, want one for each night with the failure", links)
	}
	names := caseNames(t, filepath.Join(out, "junit.xml"))
	slices.Sort(names)
	if once := slices.Compact(slices.Clone(names)); len(once) < len(names) {
		t.Errorf("cases have the same name: %q", names)
	}
}
