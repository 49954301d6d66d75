package project_test

import (
	"bufio"
	"errors"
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
		"RUNNER_TEMP=" + t.TempDir(), "GITHUB_RUN_ID=7", "GITHUB_RUN_ATTEMPT=2"}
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
		{"old": "a", "new": "b", "close": "c"}, {"old": "a", "new": "b", "shard": "1/2"},
		{"suite": "a", "merge": "b"}, {"merge": "a", "close": "b"},
		{"suite": "a", "shard": "1/2", "args": "--out=b"},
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

func TestRepeatedActionDoesNotCloseAFailureAgain(t *testing.T) {
	for key, want := range map[string]bool{"raftcheck:a:7-1": false, "raftcheck:a:17-1": true} {
		step := actionStep(t, `echo "$2"`, map[string]string{"suite": "a", "close": "b"})
		step.Env = append(step.Env, "RESTORED_KEY="+key)
		if out, err := step.Output(); strings.HasPrefix(string(out), "close") != want || err != nil {
			t.Errorf("cache %s: got %q and the error %v, want closing to be %v", key, out, err, want)
		}
	}
}

func TestActionRunsAShardWithoutASummary(t *testing.T) {
	step := actionStep(t, `echo "$GITHUB_ACTIONS$*"`, map[string]string{"suite": "a", "shard": "1/2"})
	step.Env = append(step.Env, "GITHUB_ACTIONS=true")
	const want = "suite --keep-last=50 --shard=1/2 --seed=7 --out=raftcheck-runs/suite " +
		"--runs-dir=raftcheck-runs/1-of-2 -- a\n"
	if out, err := step.Output(); string(out) != want || err != nil {
		t.Errorf("got %q and the error %v, want %q", out, err, want)
	}
}

func TestActionLeavesAnUnknownShardToTheMerge(t *testing.T) {
	for code, want := range map[int]int{0: 0, 1: 1, 2: 0, 255: 255} {
		step := actionStep(t, fmt.Sprint("exit ", code),
			map[string]string{"suite": "a", "shard": "1/2"})
		_ = step.Run() // the exit code is checked
		if got := step.ProcessState.ExitCode(); got != want {
			t.Errorf("raftcheck exited with %d: got exit code %d, want %d", code, got, want)
		}
	}
}

func TestOnlyARepeatedActionJoinsTheRestoredShards(t *testing.T) {
	files := fstest.MapFS{"r/suite/open/a": {}, "r/suite/parts/2-of-2/suite.json": {},
		"r/suite/parts/2-of-2/coverage/coverage.out": {}, "r/suite/parts/notes": {},
		"r/suite/plans/a.yaml": {}}
	for key, want := range map[string]string{
		"raftcheck:a:6-1": "r/suite/open/a r/suite/parts/notes r/suite/plans/a.yaml\n",
		"raftcheck:a:7-1": "r/suite/open/a r/suite/parts/2-of-2 r/suite/parts/notes " +
			"r/suite/plans/a.yaml\n",
	} {
		step := actionStep(t, "echo r/suite/*/*",
			map[string]string{"suite": "a", "shard": "1/2", "runs-dir": "r"})
		step.Env = append(step.Env, "RESTORED_KEY="+key)
		if err := os.CopyFS(step.Dir, files); err != nil {
			t.Fatal(err)
		}
		if out, err := step.Output(); string(out) != want || err != nil {
			t.Errorf("cache %s: got the files %q and the error %v, want %q", key, out, err, want)
		}
	}
}

func TestAShardUploadsOnlyTonightsPlans(t *testing.T) {
	inputs := map[string]string{"suite": "a", "shard": "1/2", "runs-dir": "r"}
	night := actionStep(t, "touch -d '+1 min' r/suite/plans/new.yaml", inputs)
	collect := actionStepWithID(t, "collect", "", inputs)
	collect.Dir, collect.Env = night.Dir, append(collect.Env, "RUNNER_TEMP="+night.Dir)
	night.Env = append(night.Env, "RUNNER_TEMP="+night.Dir)
	err := os.CopyFS(night.Dir, fstest.MapFS{"r/suite/plans/old.yaml": {}})
	if err := errors.Join(err, night.Run(), collect.Run()); err != nil {
		t.Fatal(err)
	}
	got, _ := fs.Glob(os.DirFS(night.Dir), "raftcheck-reports.*/*/suite/plans/*")
	if len(got) != 1 || filepath.Base(got[0]) != "new.yaml" {
		t.Errorf("got the plans %q, want only new.yaml", got)
	}
}

func TestAMergeKeepsAnEditedPlan(t *testing.T) {
	const shard = "temp/raftcheck-shards/a/001-1-of-2/suite/"
	step := actionStep(t, "cat r/suite/plans/*", map[string]string{"merge": "a", "runs-dir": "r"})
	step.Env = append(step.Env, "RUNNER_TEMP=temp")
	if err := os.CopyFS(step.Dir, fstest.MapFS{shard + "parts/1": {},
		shard + "plans/a.yaml": {Data: []byte("saved")},
		"r/suite/plans/a.yaml": {Data: []byte("edited ")},
	}); err != nil {
		t.Fatal(err)
	}
	if out, err := step.Output(); string(out) != "edited saved" || err != nil {
		t.Errorf("got the plans %q and the error %v, want both versions", out, err)
	}
}

func TestActionMergesTheLastAttemptOfEachShard(t *testing.T) {
	for _, c := range []struct {
		name, key    string
		shards       fstest.MapFS
		out, outputs string
	}{
		{"a later attempt replaces an earlier one", "raftcheck:a:7-1", fstest.MapFS{
			"001-1-of-2/suite/parts/1": {Data: []byte("old ")},
			"001-2-of-2/suite/parts/2": {Data: []byte("other ")},
			"003-1-of-2/suite/parts/1": {Data: []byte("new ")},
		}, "new other suite merge --runs-dir=r -- r", "started=true\nexit-code=0\n"},
		{"nothing is saved without a shard", "", nil, "::error::no shard", "exit-code=2\n"},
		{"nothing is saved without results", "", fstest.MapFS{"001-1-of-2/suite/open/a": {}},
			"::error::no shard", "exit-code=2\n"},
		{"nothing is saved after a later night", "raftcheck:a:10-1",
			fstest.MapFS{"001-1-of-2/suite/parts/1": {}}, "::error::a later night", "exit-code=254\n"},
	} {
		step := actionStep(t, `cat r/suite/parts/*; echo "$*"`,
			map[string]string{"merge": "a", "runs-dir": "r"})
		step.Env = append(step.Env, "RUNNER_TEMP=temp", "RESTORED_KEY="+c.key)
		if err := os.CopyFS(filepath.Join(step.Dir, "temp/raftcheck-shards/a"), c.shards); err != nil {
			t.Fatal(err)
		}
		out, _ := step.Output() // the outputs have the exit code
		outputs, err := os.ReadFile(filepath.Join(step.Dir, "outputs"))
		if !strings.HasPrefix(string(out), c.out) || string(outputs) != c.outputs {
			t.Errorf("%s: got %q and the outputs %q (%v), want %q and %q",
				c.name, out, outputs, err, c.out, c.outputs)
		}
	}
}

func TestActionUploadsOnlyTheReportsAndTheirRuns(t *testing.T) {
	const linked, old = "20260302T030000Z-set-01/report.html", "20260301T030000Z-set-01/report.html"
	files := fstest.MapFS{"r/" + linked: {}, "r/controls/" + linked: {}, "r/" + old: {},
		"r/scenarios.json": {}, "r/suite/plans/a.yaml": {}, "r/suite/suite.json": {Data: []byte(old)},
		"r/suite/index.html":     {Data: []byte(`"../` + linked + `#a" "../controls/` + linked)},
		"r/compare/compare.json": {Data: []byte(old)}, "r/compare/index.html": {},
		"my site/index.html": {Data: []byte(linked)}, "my site/own.css": {},
		"my site/coverage/own.out": {}, "r/compare/coverage/raftcheck-coverage.json": {},
		"s/suite/index.html": {Data: []byte("../1-of-2/" + linked)}, "s/1-of-2/" + linked: {},
		"s/1-of-2/" + old: {}, "s/1-of-2/scenarios.json": {}, "s/2-of-2/scenarios.json": {},
		"s/suite/parts/1-of-2/suite.json": {}, "s/suite/parts/2-of-2/suite.json": {}}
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
		{map[string]string{"merge": "a", "runs-dir": "s"},
			[]string{"1-of-2/" + linked, "suite/index.html"}},
		{map[string]string{"suite": "a", "shard": "1/2", "runs-dir": "s"},
			[]string{"002-1-of-2/1-of-2/" + linked, "002-1-of-2/1-of-2/scenarios.json",
				"002-1-of-2/suite/index.html", "002-1-of-2/suite/parts/1-of-2/suite.json"}},
	} {
		if c.inputs["runs-dir"] == "" {
			c.inputs["runs-dir"] = "r"
		}
		step := actionStepWithID(t, "collect", "", c.inputs)
		if err := os.CopyFS(step.Dir, files); err != nil {
			t.Fatal(err)
		}
		if out, err := step.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		var got []string
		if outputs, err := os.ReadFile(filepath.Join(step.Dir, "outputs")); err == nil {
			dir, _, _ := strings.Cut(strings.TrimPrefix(string(outputs), "path="), "\n")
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

// outputsOf runs a step that must succeed, and returns its outputs.
func outputsOf(t *testing.T, step *exec.Cmd) string {
	t.Helper()
	if out, err := step.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	outputs, _ := os.ReadFile(filepath.Join(step.Dir, "outputs")) // a step may have none
	return strings.TrimSpace(string(outputs))
}

func TestNightsOfOneJobHaveTheirOwnNames(t *testing.T) {
	for want, inputs := range map[string]map[string]string{
		"name=night.ci-a-b.yaml.2": {"suite": "ci/a:b.yaml"},
		"name=mine":                {"suite": "a", "name": "mine"},
		"name=night":               {"suite": "a", "shard": "1/2"},
		"name=shards":              {"merge": "shards"},
	} {
		step := actionStepWithID(t, "name", "", inputs)
		step.Env = append(step.Env, "GITHUB_JOB=night", "JOB_INDEX=2")
		if got := outputsOf(t, step); got != want {
			t.Errorf("%v: got %q, want %q", inputs, got, want)
		}
	}
}

func TestActionSaysWhetherNightsAreMissing(t *testing.T) {
	const asksForState = `[[ $* == *" raftcheck-a suite $PWD/r/suite" ]] && echo true`
	for _, c := range []struct{ why, file, restorer, runNumber, want string }{
		{"the cache has them", "r/suite/open/a", "echo true", "5", ""},
		{"it has not", "r/other", asksForState, "1", "earlier-nights=true"},
		{"only tags have run", "r/other", "echo false", "5", "earlier-nights=false"},
		{"GitHub refuses", "r/other", "false", "5", "earlier-nights=true"},
		{"it refuses the first run", "r/other", "false", "1", "earlier-nights=false"},
	} {
		step := actionStepWithID(t, "recover", "", map[string]string{"runs-dir": "r"})
		step.Env = append(step.Env, "NAME=a", "GITHUB_RUN_NUMBER="+c.runNumber,
			"BASH_FUNC_go%%=() { "+c.restorer+"; }")
		if err := os.CopyFS(step.Dir, fstest.MapFS{c.file: {}}); err != nil {
			t.Fatal(err)
		}
		if got := outputsOf(t, step); got != c.want {
			t.Errorf("%s: got %q, want %q", c.why, got, c.want)
		}
	}
}
