// Package raftchecktest puts a Raft store to the test from `go test`:
//
//	func TestStore(t *testing.T) {
//		raftchecktest.Run(t, raftchecktest.Config{System: "store.yaml", Binary: "bin/store"})
//	}
//
// It starts the raftcheck command, which a module gets by
//
//	go get -tool github.com/raftcheck/raftcheck/cmd/raftcheck
//
// and imports the standard library alone.
package raftchecktest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Config says what is tested, and how. What is left out is as `raftcheck test` does it by itself.
// Files are named from the directory of the test.
type Config struct {
	// System is a name that `raftcheck list` shows, or a file that says what the system is (YAML).
	System string
	// Binary is the store's program, a static Linux executable; Image an image that holds it, and
	// Dockerfile makes one. At most one of them is given.
	Binary, Image, Dockerfile string
	// Workload is what clients do, and Faults what breaks.
	Workload string
	Faults   []string
	// Nodes is the size of the cluster, and TimeLimit how long clients work.
	Nodes     int
	TimeLimit time.Duration
	// Seed draws operations and faults; zero draws others each time.
	Seed uint64
	// Flags are further flags of `raftcheck test`.
	Flags []string
	// Command starts raftcheck. By default it is the module's tool, or else the one on the PATH.
	Command []string
}

// Run puts a store to the test as c says, and tells in the test's log how it goes. The test fails
// unless every promise was put to the test and kept; the error says what was broken, and where the
// page of the run is. The run is kept in the test's artifact directory, see
// [testing.T.ArtifactDir].
func Run(t testing.TB, c Config) *Report {
	t.Helper()
	//nolint:usetesting // it is kept with the test's artifacts
	store, err := os.MkdirTemp(t.ArtifactDir(), "raftcheck-")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := inTime(t)
	defer cancel()
	words := append(c.command(ctx, t), c.args(store)...)
	log := &lines{log: t.Log}
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Stderr = log
	// Interrupted, it heals, judges what there is and takes the cluster down.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = grace
	failed := cmd.Run()
	log.flush()
	raw, err := os.ReadFile(filepath.Join(store, "latest", "report.json"))
	if err != nil {
		t.Fatalf("raftcheck did not start a run: %v; see its log", failed)
	}
	rep := new(Report)
	if err := json.Unmarshal(raw, rep); err != nil {
		t.Fatalf("read the report of raftcheck: %v", err)
	}
	if failed != nil || rep.Verdict != Valid {
		t.Errorf("%s", rep.explain(failed))
	}
	return rep
}

// grace is what a run may take to end when it is interrupted.
const grace = 30 * time.Second

// inTime is done early enough before the test's deadline for the run to end in order.
func inTime(t testing.TB) (context.Context, context.CancelFunc) {
	limited, ok := t.(interface{ Deadline() (time.Time, bool) })
	if ok {
		if end, ok := limited.Deadline(); ok {
			return context.WithDeadline(t.Context(), end.Add(-min(grace, time.Until(end)/2)))
		}
	}
	return context.WithCancel(t.Context())
}

// module is the package of the raftcheck command.
const module = "github.com/raftcheck/raftcheck/cmd/raftcheck"

// command finds raftcheck.
func (c Config) command(ctx context.Context, t testing.TB) []string {
	t.Helper()
	if len(c.Command) > 0 {
		return append([]string(nil), c.Command...)
	}
	var why bytes.Buffer
	tool := exec.CommandContext(ctx, "go", "tool", "-n", module)
	tool.Stderr = &why
	if path, err := tool.Output(); err == nil {
		return []string{strings.TrimSpace(string(path))}
	}
	path, err := exec.LookPath("raftcheck")
	if err != nil {
		t.Fatalf("raftcheck was not found: %s\nhint: go get -tool %s", bytes.TrimSpace(why.Bytes()),
			module)
	}
	return []string{path}
}

// args are the arguments of raftcheck.
func (c Config) args(store string) []string {
	args := []string{"test", "--store", store}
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

// explain says what was broken, and how to see more of it.
func (r *Report) explain(failed error) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s", strings.ToUpper(string(r.Verdict)), r.Why)
	if r.Failure != "" {
		fmt.Fprintf(&b, "\nraftcheck failed: %s", r.Failure)
	}
	if r.Interrupted {
		b.WriteString("\nthe run was interrupted before its time limit")
	}
	if _, ended := errors.AsType[*exec.ExitError](failed); failed != nil && !ended {
		fmt.Fprintf(&b, "\nraftcheck did not exit normally: %v", failed)
	}
	for _, p := range r.Properties {
		if p.Verdict != Invalid {
			continue
		}
		fmt.Fprintf(&b, "\n\n%s: %s", p.Property, p.Reason)
		if len(p.Findings) > 0 {
			fmt.Fprintf(&b, "\n  %s", strings.ReplaceAll(p.Findings[0].Text, ". ", ".\n  "))
		}
	}
	fmt.Fprintf(&b, "\n\npage:  %s\nrerun: %s", filepath.Join(r.Run.Dir, "report.html"), r.Run.Repeat)
	if kept := flag.Lookup("test.artifacts"); kept != nil && kept.Value.String() == "false" {
		b.WriteString("\nhint:  go test -artifacts keeps the page")
	}
	return b.String()
}

// lines logs what it is given, line by line.
type lines struct {
	log  func(...any)
	rest []byte
}

// Write implements [io.Writer].
func (l *lines) Write(b []byte) (int, error) {
	l.rest = append(l.rest, b...)
	for {
		line, rest, whole := bytes.Cut(l.rest, []byte("\n"))
		if !whole {
			return len(b), nil
		}
		l.log(string(line))
		l.rest = rest
	}
}

// flush logs what no line ended.
func (l *lines) flush() {
	if len(l.rest) > 0 {
		l.log(string(l.rest))
	}
}
