package children

import (
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

func TestCrashes(t *testing.T) {
	if err := checkKernel(); err != nil {
		t.Skip(err)
	}
	for _, c := range []struct {
		name, script, want string
		zombie, dismissed  bool
	}{
		{name: "a crash that the parent has reaped", script: "kill -SEGV $$", want: "SIGSEGV"},
		{name: "a crash that nobody reaps", script: "kill -ABRT $$", want: "SIGABRT", zombie: true},
		{name: "a handled signal", script: "trap : SEGV; kill -SEGV $$"},
		{name: "a kill", script: "kill -KILL $$"},
		{name: "an exit code like a signal", script: "exit 11"},
		{name: "an abort while the node is killed", script: "kill -ABRT $$", dismissed: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			w := New(&procfs.Table{Self: os.Getpid()}, func() bool { return false })
			defer func() { must(w.close()) }()
			cmd := exec.CommandContext(t.Context(), "sh", "-c", "ulimit -c 0; read line; "+c.script)
			in, err := cmd.StdinPipe()
			must(err)
			must(cmd.Start())
			pid := cmd.Process.Pid
			must(w.add(pid))
			if c.dismissed {
				w.IgnoreCurrent()
			}
			must(in.Close())
			if c.zombie {
				must(unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil))
				defer func() { _ = cmd.Wait() }()
			} else {
				_ = cmd.Wait()
			}
			w.check(pid, w.known[pid], true)
			w.check(pid, w.known[pid], false)
			var got string
			for _, crash := range w.crashes {
				got += crash.Signal
			}
			if got != c.want || len(w.known) > 0 {
				t.Errorf("got %q with %d processes left, want %q and none", got, len(w.known), c.want)
			}
		})
	}
}

func TestRoles(t *testing.T) {
	const agent, launcher, node, healthCheck = 1, 2, 3, 4
	running := map[int]*process{node: {role: roleMain}, healthCheck: {role: roleIgnored}}
	for _, c := range []struct {
		name             string
		known            map[int]*process
		launcher, parent int
		second           bool
		want             role
	}{
		{name: "the first process", want: roleMain},
		{name: "the first process behind a launcher", launcher: launcher, parent: launcher,
			want: roleMain},
		{name: "a worker", known: running, parent: node, want: roleChild},
		{name: "a daemon", known: running, parent: agent, want: roleChild},
		{name: "a health check", known: running, want: roleIgnored},
		{name: "a health check beside a launcher", launcher: launcher, want: roleIgnored},
		{name: "a child of a health check", known: running, parent: healthCheck, want: roleIgnored},
		{name: "the process of start-twice", known: running, parent: agent, second: true,
			want: roleIgnored},
	} {
		w := New(&procfs.Table{Self: agent}, func() bool { return c.second })
		w.known = c.known
		w.table.SetLauncher(c.launcher)
		if got, ok := w.roleOf(procfs.Stat{Parent: c.parent}); got != c.want || !ok {
			t.Errorf("%s: got the role %d, %t; want %d", c.name, got, ok, c.want)
		}
	}
}
