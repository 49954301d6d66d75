package program

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
)

// tutorialStep is a command of docs/TUTORIAL.md, and what it must do.
type tutorialStep struct {
	// command is a part of the command, until [readTutorial] replaces it with the whole command.
	command string
	more    string // flags that save time
	// codes are the exit codes that it may have. On a busy machine, a short run may be unknown.
	codes []int
	says  string // a regular expression for its output
}

func tutorialSteps() []tutorialStep {
	ok, red := []int{exit.Valid}, []int{exit.Invalid}
	notRed := []int{exit.Valid, exit.Unknown}
	return []tutorialStep{
		// The test supplies both programs, since the Makefile's flags would compile everything again.
		{"make ", "--dry-run", ok, `(?s)-o bin/raftcheck .*-o bin/raftnode `},
		{" init ", "", ok, ``},
		{" doctor ", "", []int{exit.Failure}, `(?s)what the nodes did.*listens +7000.*wrote +/data`},
		{"sed ", "", ok, ``},
		{" doctor ", "", notRed, `request +POST /v1/put.*\n(.*\n)? +answer +200`},
		{"--faults none", "--time-limit 2s", notRed, `raftnode-compose`},
		{" test ", "--time-limit 6s --seed 1", notRed, `raftnode-compose`},
		// Followers answer a share of all reads with old values, with or without faults.
		{"mode=stale", "--time-limit 6s --faults pause --seed 1", red, `stale read`},
		{" show ", "", ok, `stale read`},
		{" shrink ", "", ok, `operations prove it`},
		{" serve", "--listen 127.0.0.1:0", ok, `raftnode-compose`},
		{" replay ", "-n 6", red, `runs broke a promise`},
		{"--binary bin/fixed", "--jobs 1", red, `(?m)^not fixed`},
		{"--keep-as", "--budget 2m", ok, `regressions/stale-read.yaml`},
		{"replay regressions", "--jobs 1 -n 20", red, `is back`},
		{"init --suite", "", ok, ``},
		{" controls ", "", notRed, `lost-write`},
		{"suite nightly.yaml", "--budget 45s --fail-fast", []int{exit.Invalid, exit.Unknown},
			`regressions/stale-read.yaml run 1`},
	}
}

// readTutorial returns a step for each indented line of the tutorial. Output is in fenced blocks.
func readTutorial(t *testing.T) []tutorialStep {
	t.Helper()
	page, err := os.ReadFile("../../../docs/TUTORIAL.md")
	if err != nil {
		t.Fatal(err)
	}
	text := regexp.MustCompile("(?s)```.*?```").ReplaceAllString(string(page), "")
	lines := regexp.MustCompile(`(?m)^ {4}(.+?)( +# .*)?$`).FindAllStringSubmatch(text, -1)
	steps := tutorialSteps()
	if len(lines) != len(steps) {
		t.Fatalf("the tutorial has %d commands, and tutorialSteps has %d", len(lines), len(steps))
	}
	for i, line := range lines {
		if !strings.Contains(line[1], steps[i].command) {
			t.Fatalf("command %d is %q, but tutorialSteps expects %q", i+1, line[1], steps[i].command)
		}
		steps[i].command = line[1]
	}
	return steps
}

func TestFlagsOfTheTutorialExist(t *testing.T) {
	t.Parallel()
	for _, step := range readTutorial(t) {
		line, _, _ := strings.Cut(step.command, ">")
		words := strings.Fields(line + " " + step.more + " --help")
		if words[0] != "bin/raftcheck" {
			continue
		}
		out, err := exec.CommandContext(t.Context(), "raftcheck", words[1:]...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), "raftcheck "+words[1]) {
			t.Errorf("%s: %v\n%s", step.command, err, out)
		}
	}
}

// TestTutorial types the tutorial's commands into a shell. It is not parallel, since they start as
// many clusters as the machine carries.
func TestTutorial(t *testing.T) {
	if os.Getenv("RAFTCHECK_REQUIRE_DOCKER") != "1" {
		t.Skip("the tutorial takes minutes: RAFTCHECK_REQUIRE_DOCKER=1 runs it, as in .ci/run")
	}
	needDocker(t)
	dir, run := tutorialCheckout(t), ""
	for _, step := range readTutorial(t) {
		line, began := strings.ReplaceAll(step.command, "RUN", run)+" "+step.more, time.Now()
		code, out := typeCommand(t, dir, line)
		t.Logf("%s: exit code %d after %v\n%s", line, code, time.Since(began).Round(time.Second), out)
		if !slices.Contains(step.codes, code) || !regexp.MustCompile(step.says).MatchString(out) {
			t.Fatalf("want an exit code of %v, and output that matches %q", step.codes, step.says)
		}
		if strings.Contains(line, "raftcheck test ") {
			run = regexp.MustCompile(`store/\d[\w.-]+`).FindString(out)
		}
	}
}

// tutorialCheckout returns a directory with what the tutorial uses of a checkout. Its bin/fixed is
// another build, which does not fix anything.
func tutorialCheckout(t *testing.T) string {
	t.Helper()
	_, dir := copyCompose(t)
	for name, from := range map[string]string{"Makefile": "../../../Makefile",
		".dockerignore": "../../../.dockerignore", "bin/fixed": filepath.Join(dir, "bin/raftnode")} {
		content, err := os.ReadFile(from)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, name), append(content, '\n'), 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	err := os.Symlink(testProgram(t, "raftcheck"), filepath.Join(dir, "bin/raftcheck"))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// typeCommand runs a line of the shell in dir, and returns its exit code and output. If the command
// prints the address of its server, the output includes that page, and the command gets a Ctrl-C.
func typeCommand(t *testing.T, dir, line string) (code int, output string) {
	t.Helper()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec 2>&1 "+line)
	cmd.Dir, cmd.Cancel = dir, func() error { return cmd.Process.Signal(os.Interrupt) }
	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		out.WriteString(lines.Text() + "\n")
		if strings.HasPrefix(lines.Text(), "http://127.0.0.1:") {
			if err := download(ctx, &out, lines.Text()); err != nil {
				t.Error(err)
			}
			interrupt()
		}
	}
	_ = cmd.Wait() // the caller checks the exit code
	return cmd.ProcessState.ExitCode(), out.String()
}

func download(ctx context.Context, w io.Writer, url string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.Copy(w, resp.Body)
	return err
}
