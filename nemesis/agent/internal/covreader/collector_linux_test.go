package covreader

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// build builds the test program with these flags.
func build(t testing.TB, flags ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "store")
	cmd := exec.CommandContext(t.Context(), "go", slices.Concat([]string{"build", "-o", path}, flags,
		[]string{"../../../../harness/observe/coverage/testdata/store"})...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return path
}

// node runs the test program beside a collector.
type node struct {
	*Collector
	cmd *exec.Cmd
	in  io.Writer
	out *bufio.Scanner
}

func newNode(t testing.TB) *node {
	n := &node{}
	n.Collector = New(t.TempDir(), func() ([]procfs.Stat, error) {
		if n.cmd == nil || n.cmd.ProcessState != nil {
			return nil, nil
		}
		st, err := procfs.ReadProcess(fmt.Sprintf("/proc/%d", n.cmd.Process.Pid))
		return []procfs.Stat{st}, err
	})
	return n
}

// start starts a program, and waits until it has carried out the commands.
func (n *node) start(t testing.TB, path, coverDir string, commands ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), path)
	cmd.Env = []string{"GOCOVERDIR=" + coverDir}
	in, err := cmd.StdinPipe()
	must(t, err)
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it
	n.cmd, n.in, n.out = cmd, in, bufio.NewScanner(out)
	for _, c := range commands {
		n.do(c)
	}
}

func (n *node) do(command string) {
	fmt.Fprintln(n.in, command)
	n.out.Scan()
}

// sample is [Collector.Sample] without its time limit, which a busy machine could exceed.
func (n *node) sample() { withPrograms(n.Collector, time.Hour, (*programs).report) }

func (n *node) kill() {
	n.sample()
	_ = n.cmd.Process.Kill()
	_ = n.cmd.Wait()
}

// CallAgent implements [coverage.Agent].
func (n *node) CallAgent(ctx context.Context, op string, args, out any) error {
	request, _ := json.Marshal(args)
	result, err := n.Family().Ops[op](ctx, request)
	if err != nil {
		return err
	}
	response, _ := json.Marshal(result)
	return json.Unmarshal(response, out)
}

func (n *node) collect(t *testing.T) *coverage.Set {
	return coverage.Collect(t.Context(), "store", []coverage.Agent{n}, nil)
}

// linesOf returns the sorted lines of a profile, with counts of 0 and 1.
func linesOf(profile string) (lines []string) {
	for _, line := range strings.Split(strings.TrimSpace(profile), "\n")[1:] {
		if !strings.HasSuffix(line, " 0") {
			line = line[:strings.LastIndexByte(line, ' ')] + " 1"
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return lines
}

// TestProfileIsThatOfGo kills one process and lets another process exit. Go's own tool reads what
// the same commands leave behind when both processes exit.
func TestProfileIsThatOfGo(t *testing.T) {
	testenv.SkipUnlessLong(t)
	for _, flags := range []string{"-covermode=set", "-covermode=atomic", "-ldflags=-s -w",
		"-buildmode=pie"} {
		t.Run(flags, func(t *testing.T) {
			path, n, clean := build(t, "-cover", flags), newNode(t), newNode(t)
			n.start(t, path, n.dir, "put", "put")
			n.kill()
			n.start(t, path, n.dir, "exit")
			_ = n.cmd.Wait() // it exits with 1
			clean.start(t, path, clean.dir, "put", "put", "exit")
			_ = clean.cmd.Wait()
			want, err := exec.CommandContext(t.Context(), "go", "tool", "covdata", "textfmt",
				"-i", clean.dir, "-o", "/dev/stdout").Output()
			must(t, err)
			set := n.collect(t)
			if len(set.Programs) != 1 || set.Problems != nil {
				t.Fatalf("got %d programs, and the problems %q", len(set.Programs), set.Problems)
			}
			var got strings.Builder
			must(t, set.Programs[0].WriteProfile(&got))
			if diff := cmp.Diff(linesOf(string(want)), linesOf(got.String())); diff != "" {
				t.Errorf("-covdata +raftcheck:\n%s", diff)
			}
			if never := set.Programs[0].NeverRan(); len(never) != 1 || never[0].Name != "store.restore" {
				t.Errorf("never ran: %v, want store.restore", never)
			}
		})
	}
}

func TestBuildsOnOneNodeStayApart(t *testing.T) {
	n := newNode(t)
	n.start(t, build(t, "-cover"), n.dir, "put")
	n.kill()
	n.start(t, build(t, "-covermode=count"), n.dir, "restore")
	var got []string
	for _, p := range n.collect(t).Programs {
		got = append(got, fmt.Sprint(p.NeverRan()))
	}
	slices.Sort(got)
	want := []string{"[store.put (main.go:29) store.shutDown (main.go:42)]",
		"[store.restore (main.go:35) store.shutDown (main.go:42)]"}
	if !slices.Equal(got, want) {
		t.Errorf("never ran: got %q, want %q", got, want)
	}
}

func TestABuildNeedNotRecordItsFlag(t *testing.T) {
	path, n := build(t, "-cover"), newNode(t)
	program, err := os.ReadFile(path)
	must(t, err)
	program = bytes.ReplaceAll(program, []byte("-cover=true"), []byte("-other=true"))
	must(t, os.WriteFile(path, program, 0o755))
	n.start(t, path, n.dir, "put")
	if set := n.collect(t); len(set.Programs) != 1 || set.Problems != nil {
		t.Errorf("got %+v, want one program", set)
	}
}

func TestNoNumbersWithoutCounters(t *testing.T) {
	n := newNode(t)
	n.start(t, build(t), n.dir, "put")
	if set := n.collect(t); !set.IsEmpty() {
		t.Errorf("a build without -cover: got %+v", set)
	}
	n.kill()
	n.start(t, build(t, "-cover"), "", "put")
	if set := n.collect(t); !set.IsEmpty() {
		t.Errorf("a process that may still be starting: got %+v", set)
	}
	for _, e := range n.programs.executables {
		e.seenSince = e.seenSince.Add(-time.Minute)
	}
	if set := n.collect(t); set.Programs != nil || len(set.Problems) != 1 ||
		!strings.Contains(set.Problems[0], "GOCOVERDIR") {
		t.Errorf("a process without GOCOVERDIR: got %+v", set)
	}
}

func TestAssertionsOfSeveralProcesses(t *testing.T) {
	line := func(kind, message string, hit, condition bool) string {
		return fmt.Sprintf(`{"antithesis_assert":{"assert_type":%q,"message":%q,"hit":%t,`+
			`"must_hit":true,"condition":%t}}`+"\n", kind, message, hit, condition)
	}
	declared := line("sometimes", "restores", false, false) +
		line("reachability", "cut", false, false) + line("sometimes", "elects", false, false)
	failed := line("always", "ordered", true, false)
	n := newNode(t)
	for i, step := range []struct {
		file, want string
		ended      bool
	}{
		{file: declared + failed[:20]},
		{file: declared + failed, want: failed},
		{file: declared + failed + line("sometimes", "restores", true, false), ended: true},
		// The next process writes as many bytes before the first poll.
		{file: failed + declared + line("sometimes", "elects", true, true) + declared, want: failed},
	} {
		must(t, os.WriteFile(filepath.Join(n.dir, coverage.AssertionsFile), []byte(step.file), 0o644))
		if got, _ := n.assertions.poll(coverage.PollArgs{Ended: step.ended}); string(got) != step.want {
			t.Errorf("poll %d: got %q, want %q", i, got, step.want)
		}
	}
	got, want := n.collect(t).Summary(), []string{`always "ordered"`, `reachable "cut"`, `sometimes "restores"`}
	if got.Goals != 4 || !slices.Equal(got.Unsatisfied, want) {
		t.Errorf("got %d goals and the unsatisfied %q, want 4 and %q", got.Goals, got.Unsatisfied, want)
	}
}

func TestMissingAssertionsAreReported(t *testing.T) {
	const failed = `{"antithesis_assert":{"assert_type":"always","message":"m","hit":true,"condition":false}}` + "\n"
	declared := strings.Replace(failed, "true", "false", 1)
	held := strings.Replace(failed, "false", "true", 1)
	for _, c := range []struct{ name, file, failed, says string }{
		{"a hole precedes the line", "\x00\x00" + failed, failed, warnOverwritten},
		{"a line is damaged", failed[9:], "", warnOverwritten},
		{"nothing was flushed", "", "", warnNotFlushed},
		{"half a line was flushed", held + failed[:30], "", warnNotFlushed},
		{"only the newline is missing", strings.TrimSpace(failed), failed, `always "m"`},
		{"an always is never evaluated", declared, "", `0 of 1 assertions held at least once; never: always "m"`},
		{"it is evaluated", declared + held, "", "1 of 1 assertions held at least once"},
		{"it is not declared", held, "", "does not declare all of its assertions)"},
	} {
		n := newNode(t)
		must(t, os.WriteFile(n.assertions.path, []byte(c.file), 0o644))
		for _, args := range []coverage.PollArgs{{}, {Repeat: true, Ended: true}} {
			if got, _ := n.assertions.poll(args); string(got) != c.failed {
				t.Errorf("%s, %+v: got %q, want %q", c.name, args, got, c.failed)
			}
		}
		if got := strings.Join(n.collect(t).Summary().Lines(""), "\n"); !strings.HasSuffix(got, c.says) {
			t.Errorf("%s: got %q, want it to end with %q", c.name, got, c.says)
		}
	}
}

func TestAnUnreadableFileIsLoggedOnce(t *testing.T) {
	n := newNode(t)
	must(t, os.Symlink("elsewhere", n.assertions.path))
	for i, want := range []int{1, 0} {
		got, _ := n.assertions.poll(coverage.PollArgs{})
		if strings.Count(string(got), antithesis.Unreadable) != want {
			t.Errorf("poll %d: got %q, want %d notices", i, got, want)
		}
	}
}
