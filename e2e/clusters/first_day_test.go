package clusters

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

	"github.com/raftcheck/raftcheck/e2e"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// userCommand is a line that a user types into a shell, and what it must do.
type userCommand struct {
	// line may have RUN, the directory of the last "raftcheck test", and {DURATION}, a time that
	// grows while the verdict is UNKNOWN; see [e2e.UntilDecided].
	line string
	// codes are the exit codes that it may have. On a busy machine, a short run may be unknown.
	codes []int
	says  string // a regular expression for its output
}

// firstDay returns the commands that lead from a Compose file to a night with a regression file.
func firstDay() []userCommand {
	ok, red := []int{exit.Valid}, []int{exit.Invalid}
	notRed := []int{exit.Valid, exit.Unknown}
	const doctor = "bin/raftcheck doctor --system mystore.yaml"
	const test = "bin/raftcheck test --system mystore.yaml"
	return []userCommand{
		// The test supplies both programs, since the Makefile's flags would compile everything again.
		{"make build node --dry-run", ok, `(?s)-o bin/raftcheck .*-o bin/raftnode `},
		{"bin/raftcheck init docker-compose.yml > mystore.yaml", ok, ``},
		{doctor, []int{exit.Failure}, `(?s)what the nodes did.*listens +7000.*wrote +/data`},
		{`sed 's|\.\./docker|docker|' examples/compose.yaml > mystore.yaml`, ok, ``},
		{doctor, notRed, `response 200 .*\n +means +ok, by the rule at`},
		{"cat store/doctor/doctor.html", ok, `POST /v1/put`},
		{test + " --faults none --time-limit 2s", notRed, `raftnode-compose`},
		{test + " --time-limit 6s --seed 1", notRed, `raftnode-compose`},
		// Followers serve a share of all reads with old values, with or without faults. The run ends at
		// the first stale read, however long a busy machine takes to show it.
		{test + " --system-option mode=stale --workload register --faults pause --seed 1" +
			" --time-limit 1m --fail-fast", red, `stale read`},
		{"bin/raftcheck show latest", ok, `stale read`},
		{"bin/raftcheck shrink latest", ok, `operations prove it`},
		{"bin/raftcheck serve --listen 127.0.0.1:0", ok, `raftnode-compose`},
		{"bin/raftcheck replay RUN -n 6", red, `runs showed the failure`},
		{"bin/raftcheck replay RUN -n 20 --binary bin/fixed --jobs 1", red, `(?m)^not fixed`},
		{"bin/raftcheck shrink RUN --keep-as regressions/stale-read.yaml --budget {1m}", ok,
			`regressions/stale-read.yaml`},
		{"bin/raftcheck replay regressions/ --jobs 1 -n 20", red, `is back`},
		{"bin/raftcheck init --suite --system mystore.yaml > nightly.yaml", ok, ``},
		{"bin/raftcheck controls nightly.yaml", notRed, `lost-write`},
		{"bin/raftcheck suite nightly.yaml --budget {45s} --fail-fast", red,
			`regressions/stale-read.yaml run 1`},
	}
}

// TestFirstDay types the commands of a new user into a shell.
func TestFirstDay(t *testing.T) {
	testenv.SkipUnlessLong(t)
	testenv.NeedDocker(t, docker.Connect)
	t.Parallel()
	dir, run := firstDayCheckout(t), ""
	for _, step := range firstDay() {
		line := strings.ReplaceAll(step.line, "RUN", run)
		code, out := typeUntilDecided(t, dir, line)
		if !slices.Contains(step.codes, code) || !regexp.MustCompile(step.says).MatchString(out) {
			t.Fatalf("want an exit code of %v, and output that matches %q", step.codes, step.says)
		}
		if strings.Contains(line, "raftcheck test ") {
			run = regexp.MustCompile(`store/\d[\w.-]+`).FindString(out)
		}
	}
}

// firstDayCheckout returns a directory with the files that [firstDay] uses. Its bin/fixed is
// another build, which does not fix anything.
func firstDayCheckout(t *testing.T) string {
	t.Helper()
	_, dir := copyCompose(t)
	for _, name := range []string{"Makefile", "dev/research.mk", ".dockerignore"} {
		addFile(t, filepath.Join(dir, name), readFile(t, checkout, name))
	}
	addFile(t, filepath.Join(dir, "bin/fixed"), readFile(t, raftnode)+"\n")
	must(t, os.Symlink(raftcheck.path, filepath.Join(dir, "bin/raftcheck")))
	return dir
}

// typeUntilDecided is like [typeCommand], but gives a line with a {DURATION} more time if needed.
func typeUntilDecided(t *testing.T, dir, line string) (code int, output string) {
	t.Helper()
	before, rest, canGrow := strings.Cut(line, "{")
	if !canGrow {
		return typeCommand(t, dir, line)
	}
	duration, after, _ := strings.Cut(rest, "}")
	first, err := time.ParseDuration(duration)
	must(t, err)
	code = e2e.UntilDecided(first, func(limit time.Duration) int {
		code, output = typeCommand(t, dir, before+limit.String()+after)
		return code
	})
	return code, output
}

// typeCommand runs a line of the shell in dir, and returns its exit code and output. If the command
// prints the address of its server, the output includes that page, and the command gets a Ctrl-C.
func typeCommand(t *testing.T, dir, line string) (code int, output string) {
	t.Helper()
	began := time.Now()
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
	code = cmd.ProcessState.ExitCode()
	t.Logf("%s: exit code %d after %v\n%s", line, code, time.Since(began).Round(time.Second), &out)
	return code, out.String()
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
