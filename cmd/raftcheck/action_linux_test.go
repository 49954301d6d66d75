package main_test

import (
	"bufio"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"
)

// actionStep returns the step of action.yml that calls raftcheck, as a runner would start it. The
// shell script program takes the place of raftcheck. The step's outputs go to the file "outputs" in
// its directory.
func actionStep(t *testing.T, program string, inputs map[string]string) *exec.Cmd {
	t.Helper()
	return actionStepWithID(t, "run", program, inputs)
}

// actionStepWithID is [actionStep] for any step that runs a script.
func actionStepWithID(t *testing.T, id, program string, inputs map[string]string) *exec.Cmd {
	t.Helper()
	var action struct {
		Inputs map[string]struct{ Default string }
		Runs   struct {
			Steps []struct {
				ID, Run string
				Env     map[string]string
			}
		}
	}
	text, err := os.ReadFile(filepath.Join(root(t), "action.yml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &action); err != nil {
		t.Fatal(err)
	}
	expressions := map[string]string{}
	for name, input := range action.Inputs {
		expressions["${{ inputs."+name+" }}"] = input.Default
	}
	for name, value := range inputs {
		expressions["${{ inputs."+name+" }}"] = value
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-c")
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GITHUB_ACTION_PATH=" + root(t),
		"GITHUB_OUTPUT=outputs", "GITHUB_STEP_SUMMARY=summary", "PROGRAM=" + program,
		"RUNNER_TEMP=" + t.TempDir()}
	for _, step := range action.Runs.Steps {
		if strings.Contains(step.Run, "${{") {
			t.Errorf("an expression becomes shell code: %s", step.Run)
		}
		if step.ID != id {
			continue
		}
		const define = `raftcheck() { ` + // only a background job may replace its shell
			`[ $BASHPID = $$ ] && x= || x=exec; $x bash -c "$PROGRAM" raftcheck "$@"; }; ` +
			`export -f raftcheck; `
		cmd.Args = append(cmd.Args, define+step.Run)
		for name, expression := range step.Env {
			cmd.Env = append(cmd.Env, name+"="+expressions[expression])
		}
	}
	return cmd
}

// wantActionCode checks the exit code and the output exit-code of a step that has ended.
func wantActionCode(t *testing.T, step *exec.Cmd, want int) {
	t.Helper()
	outputs, err := os.ReadFile(filepath.Join(step.Dir, "outputs"))
	if got := step.ProcessState.ExitCode(); got != want ||
		!strings.HasSuffix(string(outputs), fmt.Sprintf("exit-code=%d\n", want)) {
		t.Errorf("got exit code %d and the outputs %q (%v), want %d", got, outputs, err, want)
	}
}

func TestActionPassesInputsAsData(t *testing.T) {
	const odd = `-a "b" 'c' $(echo d) $PATH \ * ; ` + "`echo e`"
	for _, c := range []struct {
		inputs map[string]string
		want   []string
	}{
		{map[string]string{"suite": odd},
			[]string{"suite", "--keep-last=50", "--runs-dir=raftcheck-runs", "--", odd}},
		{map[string]string{"old": odd, "new": "a\nb", "system": odd, "runs-dir": odd, "budget": odd,
			"args": " --seed=1\n\n" + odd},
			[]string{"compare", "--search", "--system=" + odd, "--runs-dir=" + odd, "--budget=" + odd,
				"--seed=1", odd, "--", odd, "a\nb"}},
	} {
		out, err := actionStep(t, `IFS='|'; printf %s "$*"`, c.inputs).CombinedOutput()
		if d := cmp.Diff(strings.Split(string(out), "|"), c.want); d != "" || err != nil {
			t.Errorf("error %v; arguments (-got +want):\n%s", err, d)
		}
	}
}

func TestActionKeepsExitCodes(t *testing.T) {
	for _, code := range []int{0, 1, 2, 130, 254, 255} {
		step := actionStep(t, fmt.Sprint("exit ", code), map[string]string{"suite": "a"})
		_ = step.Run() // the exit code is checked
		wantActionCode(t, step, code)
	}
}

func TestActionNeedsEitherANightOrAGate(t *testing.T) {
	for _, inputs := range []map[string]string{
		{}, {"old": "a"}, {"suite": "a", "system": "b"}, {"suite": "a", "old": "b", "new": "c"},
		{"old": "a", "new": "b", "close": "c"},
	} {
		step := actionStep(t, "exit 0", inputs)
		_ = step.Run() // the exit code is checked
		wantActionCode(t, step, 254)
	}
}

func TestCancelledActionWaitsForRaftcheck(t *testing.T) {
	step := actionStep(t, `trap 'exit 2' TERM; echo; for _ in {1..600}; do sleep 0.05; done`,
		map[string]string{"suite": "a"})
	out, err := step.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := step.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(out).ReadByte(); err != nil {
		t.Error(err)
	}
	if err := step.Process.Signal(syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	_ = step.Wait() // the exit code is checked
	wantActionCode(t, step, 2)
}

func TestActionClosesAFailureBeforeTheNight(t *testing.T) {
	inputs := map[string]string{"suite": "a", "close": "-stale read", "reason": "a $bad test"}
	const closing = "suite|close|--runs-dir=raftcheck-runs|--reason=a $bad test|--|a|-stale read\n"
	for code, want := range map[int]string{
		0: closing + "suite|--keep-last=50|--runs-dir=raftcheck-runs|--|a\n", 254: closing,
	} {
		step := actionStep(t, fmt.Sprint(`IFS='|'; echo "$*"; exit `, code), inputs)
		if out, _ := step.Output(); string(out) != want { // the exit code is checked
			t.Errorf("got %q, want %q", out, want)
		}
		wantActionCode(t, step, code)
	}
}

func TestActionClosesAFailureWhereTheNightKeepsIt(t *testing.T) {
	out, err := actionStep(t, `IFS='|'; echo "$*"`, map[string]string{"suite": "a", "close": "b",
		"reason": "c", "args": "--out\nmy site\n--runs-dir=r"}).Output()
	const want = "suite|close|--runs-dir=r|--out=my site|--reason=c|--|a|b\n"
	if !strings.HasPrefix(string(out), want) || err != nil {
		t.Errorf("got %q and the error %v, want %q first", out, err, want)
	}
}

func TestActionUploadsOnlyTheReportsAndTheirRuns(t *testing.T) {
	const linked, old = "20260302T030000Z-set-01/report.html", "20260301T030000Z-set-01/report.html"
	files := fstest.MapFS{"r/" + linked: {}, "r/controls/" + linked: {}, "r/" + old: {},
		"r/scenarios.json": {}, "r/suite/plans/a.yaml": {}, "r/suite/suite.json": {Data: []byte(old)},
		"r/suite/index.html":     {Data: []byte(`"../` + linked + `#a" "../controls/` + linked)},
		"r/compare/compare.json": {Data: []byte(old)}, "r/compare/index.html": {},
		"my site/index.html": {Data: []byte(linked)}, "my site/own.css": {},
		"my site/coverage/own.out": {}, "r/compare/coverage/raftcheck-coverage.json": {}}
	for _, c := range []struct {
		inputs map[string]string
		want   []string
	}{
		{map[string]string{"suite": "a"}, []string{linked, "controls/" + linked, "suite/index.html",
			"suite/plans/a.yaml", "suite/suite.json"}},
		{map[string]string{"old": "a", "new": "b"}, []string{old, "compare/compare.json",
			"compare/coverage/raftcheck-coverage.json", "compare/index.html"}},
		{map[string]string{"suite": "a", "args": "--out\nmy site"},
			[]string{"my site/index.html", "r/" + linked}},
		{map[string]string{"suite": "a", "args": "--out=none"}, nil},
	} {
		c.inputs["runs-dir"] = "r"
		step := actionStepWithID(t, "collect", "", c.inputs)
		if err := os.CopyFS(step.Dir, files); err != nil {
			t.Fatal(err)
		}
		if out, err := step.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		var got []string
		if outputs, err := os.ReadFile(filepath.Join(step.Dir, "outputs")); err == nil {
			dir := strings.TrimPrefix(strings.TrimSpace(string(outputs)), "path=")
			_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
				if err == nil && !e.IsDir() { // an error shows as a missing file
					got = append(got, name)
				}
				return err
			})
		}
		if d := cmp.Diff(got, c.want); d != "" {
			t.Errorf("%v (-got +want):\n%s", c.inputs, d)
		}
	}
}
