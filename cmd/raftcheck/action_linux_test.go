package main_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"
)

// actionStep returns the step of action.yml that calls raftcheck, as a runner would start it. The
// shell script program takes the place of raftcheck. The step's outputs go to the file "outputs" in
// its directory.
func actionStep(t *testing.T, program string, inputs map[string]string) *exec.Cmd {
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
		"GITHUB_OUTPUT=outputs", "GITHUB_STEP_SUMMARY=summary", "PROGRAM=" + program}
	for _, step := range action.Runs.Steps {
		if strings.Contains(step.Run, "${{") {
			t.Errorf("an expression becomes shell code: %s", step.Run)
		}
		if step.ID != "run" {
			continue
		}
		const define = `raftcheck() { exec bash -c "$PROGRAM" raftcheck "$@"; }; export -f raftcheck; `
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
