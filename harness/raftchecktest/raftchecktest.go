// Package raftchecktest is for the maintainers of a Raft store. It tests the store from `go test`:
//
//	func TestStore(t *testing.T) {
//		raftchecktest.Run(t, raftchecktest.Config{System: "store.yaml", Binary: "bin/store"})
//	}
//
// It starts the raftcheck command, which a module adds with
//
//	go get -tool github.com/raftcheck/raftcheck/cmd/raftcheck
//
// The package imports only the standard library.
package raftchecktest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Config describes what to test, and how. Zero fields get the defaults of `raftcheck test`. Paths
// are relative to the directory of the test.
type Config struct {
	// System is a name that `raftcheck list` shows, or a YAML file that describes the system.
	System string
	// Binary is the store's program, a static Linux executable; Image is an image that contains it,
	// and Dockerfile builds such an image. At most one of them may be set.
	Binary, Image, Dockerfile string
	// Workload selects the clients' operations, and Faults the faults to inject.
	Workload string
	Faults   []string
	// Nodes is the size of the cluster, and TimeLimit how long clients work.
	Nodes     int
	TimeLimit time.Duration
	// Seed determines the operations and faults; zero means a random seed.
	Seed uint64
	// Flags are further flags of `raftcheck test`.
	Flags []string
	// Command starts raftcheck. By default it is the module's tool, or else the raftcheck on the
	// PATH.
	Command []string
}

// Run tests a store as configured by c, and reports progress in the test's log. The test fails
// unless the run is valid; the error names the broken promises and the path of the HTML report. The
// run is kept in the test's artifact directory, see [testing.T.ArtifactDir].
func Run(t testing.TB, c Config) *Report {
	t.Helper()
	store := newRunsDir(t)
	runErr := c.run(t, nil, c.args("test", store))
	path := filepath.Join(store, "latest", "report.json")
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("raftcheck did not start a run: %v; see its log", runErr)
	}
	rep := new(Report)
	if err := json.Unmarshal(raw, rep); rep.Schema > schema {
		t.Fatalf("%s has version %d; update raftcheck in your go.mod", path, rep.Schema)
	} else if err != nil {
		t.Fatalf("read the report of raftcheck: %v", err)
	}
	if runErr != nil || rep.Verdict != Valid {
		t.Errorf("%s", rep.explain(runErr))
	}
	return rep
}

// Replay runs the regression files that paths name, as `raftcheck replay` does: a path is a file
// that `raftcheck shrink --keep-as` wrote, or a directory of such files. The test fails if a
// recorded failure occurs again, or if too few runs reach a verdict.
//
// The files determine the workload and the faults, so set only System, Binary, Image, Flags and
// Command in c. Flags are passed to `raftcheck replay`.
func Replay(t testing.TB, c Config, paths ...string) {
	t.Helper()
	var out bytes.Buffer
	if runErr := c.run(t, &out, append(c.args("replay", newRunsDir(t)), paths...)); runErr != nil {
		t.Errorf("raftcheck replay: %v\n%s%s", runErr, bytes.TrimSpace(out.Bytes()), artifactsHint())
	}
}

// newRunsDir creates a runs directory among the artifacts of the test.
func newRunsDir(t testing.TB) string {
	t.Helper()
	//nolint:usetesting // it is kept with the test's artifacts
	store, err := os.MkdirTemp(t.ArtifactDir(), "raftcheck-")
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// run runs raftcheck, and writes its progress to the test's log. stdout may be nil.
func (c Config) run(t testing.TB, stdout io.Writer, args []string) error {
	t.Helper()
	ctx, cancel := contextBeforeDeadline(t)
	defer cancel()
	argv := append(c.command(ctx, t), args...)
	log := &lineLogger{log: t.Log}
	defer log.flush()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = stdout, log
	// On an interrupt raftcheck heals the faults, checks the history so far and stops the cluster.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = shutdownTimeout
	return cmd.Run()
}

// shutdownTimeout is how long a run may take to end after an interrupt.
const shutdownTimeout = 30 * time.Second

// contextBeforeDeadline returns a context that ends early enough before the test's deadline for the
// run to shut down cleanly.
func contextBeforeDeadline(t testing.TB) (context.Context, context.CancelFunc) {
	limited, ok := t.(interface{ Deadline() (time.Time, bool) })
	if ok {
		if end, ok := limited.Deadline(); ok {
			return context.WithDeadline(t.Context(), end.Add(-min(shutdownTimeout, time.Until(end)/2)))
		}
	}
	return context.WithCancel(t.Context())
}

// commandPackage is the package of the raftcheck command.
const commandPackage = "github.com/raftcheck/raftcheck/cmd/raftcheck"

// command returns the command line that starts raftcheck: c.Command if it is set, otherwise the
// tool declared in go.mod, otherwise the raftcheck on the PATH.
func (c Config) command(ctx context.Context, t testing.TB) []string {
	t.Helper()
	if len(c.Command) > 0 {
		return append([]string(nil), c.Command...)
	}
	var stderr bytes.Buffer
	tool := exec.CommandContext(ctx, "go", "tool", "-n", commandPackage)
	tool.Stderr = &stderr
	if path, err := tool.Output(); err == nil {
		return []string{strings.TrimSpace(string(path))}
	}
	// A raftcheck on the PATH may be another version, so it must not replace a broken tool.
	tools, _ := exec.CommandContext(ctx, "go", "tool").Output() // empty without Go
	if bytes.Contains(tools, []byte(commandPackage)) {
		t.Fatalf("the module's tool raftcheck does not build: %s\nhint: go get -tool %s@latest",
			bytes.TrimSpace(stderr.Bytes()), commandPackage)
	}
	path, err := exec.LookPath("raftcheck")
	if err != nil {
		t.Fatalf("raftcheck was not found: %s\nhint: go get -tool %s", bytes.TrimSpace(stderr.Bytes()),
			commandPackage)
	}
	return []string{path}
}

// args returns the arguments for a subcommand of raftcheck that saves its runs in the directory
// store. Zero fields of c are omitted.
func (c Config) args(command, store string) []string {
	args := []string{command, "--runs-dir", store}
	add := func(flag, value string) {
		if value != "" && value != "0" && value != "0s" {
			args = append(args, "--"+flag, value)
		}
	}
	add("system", c.System)
	add("binary", c.Binary)
	add("image", c.Image)
	add("dockerfile", c.Dockerfile)
	add("workload", c.Workload)
	add("faults", strings.Join(c.Faults, ","))
	add("nodes", strconv.Itoa(c.Nodes))
	add("time-limit", c.TimeLimit.String())
	add("seed", strconv.FormatUint(c.Seed, 10))
	return append(args, c.Flags...)
}

// explain returns the message of a failed test: the broken promises, and where to find details.
// runErr is the error of the raftcheck process, or nil.
func (r *Report) explain(runErr error) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s", strings.ToUpper(string(r.Verdict)), cmp.Or(r.Headline, r.Why))
	if r.Failure != "" {
		fmt.Fprintf(&b, "\nraftcheck failed: %s", r.Failure)
	}
	if r.Interrupted {
		b.WriteString("\nthe run was interrupted before its time limit")
	}
	if _, exited := errors.AsType[*exec.ExitError](runErr); runErr != nil && !exited {
		fmt.Fprintf(&b, "\nraftcheck did not exit normally: %v", runErr)
	}
	for _, p := range r.Properties {
		if p.Verdict != Invalid {
			continue
		}
		text := p.Reason
		if len(p.Findings) > 0 {
			text = p.Findings[0].Text
		}
		// If the headline already has the summary of a finding, print only the rest of that finding.
		for _, f := range p.Findings {
			if summary, _, _ := strings.Cut(f.Text, "\n"); strings.HasSuffix(r.Headline, ". "+summary) {
				text = "see above" + strings.TrimPrefix(f.Text, summary)
				break
			}
		}
		fmt.Fprintf(&b, "\n\nbroken promise %q: %s", p.Property, strings.ReplaceAll(text, "\n", "\n  "))
	}
	command := "rerun: " + r.Run.Repeat // works even if the saved run is deleted
	if artifactsHint() == "" && r.Run.Replay != "" {
		command = "replay: " + r.Run.Replay
	}
	fmt.Fprintf(&b, "\n\npage:  %s\n%s", filepath.Join(r.Run.Dir, "report.html"), command)
	return b.String() + artifactsHint()
}

// artifactsHint returns a line that says how to keep the runs, or "" if they are kept.
func artifactsHint() string {
	artifactsFlag := flag.Lookup("test.artifacts")
	if artifactsFlag != nil && artifactsFlag.Value.String() == "false" {
		return "\nhint:  run go test -artifacts to keep the HTML report"
	}
	return ""
}

// lineLogger is a writer that logs each line.
type lineLogger struct {
	log         func(...any)
	partialLine []byte
}

// Write implements [io.Writer].
func (l *lineLogger) Write(b []byte) (int, error) {
	l.partialLine = append(l.partialLine, b...)
	for {
		line, rest, hasNewline := bytes.Cut(l.partialLine, []byte("\n"))
		if !hasNewline {
			return len(b), nil
		}
		l.log(string(line))
		l.partialLine = rest
	}
}

// flush logs the last line if it has no newline.
func (l *lineLogger) flush() {
	if len(l.partialLine) > 0 {
		l.log(string(l.partialLine))
	}
}
