//go:build linux && amd64

package tracer

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/simulation/internal/vdso"
)

// The tracer's own files. They lie in a tmpfs that covers a directory which no program needs, so a
// simulation leaves nothing on the disk, however it ends.
const (
	homeDir     = "/sys"
	vdsoFile    = homeDir + "/vdso"
	pairSocket  = homeDir + "/pairs"
	agentSocket = homeDir + "/agents"
	// vdsoInside is where programs see vdsoFile.
	vdsoInside = "/dev/vdso"
)

// The personality of all programs: they get the same addresses each time, and the kernel does not
// write the real time that is left into their timeouts.
const addrNoRandomize, stickyTimeouts = 0x40000, 0x4000000

// home holds what the tracer needs in its own namespaces.
type home struct {
	// namespaces has them by name, and self is its thread's directory in /proc.
	namespaces map[string]int
	self       int
	// pairListener listens on pairSocket, null is /dev/null, and silent a pipe without data or end.
	pairListener, null, silent int
	// builtAt is the real time. The files of images are older.
	builtAt time.Time
}

// openNamespace opens a namespace in which the tracer's thread is now.
func (h *home) openNamespace(name string) int {
	return must(unix.Openat(h.self, "ns/"+name, unix.O_RDONLY|unix.O_CLOEXEC, 0))
}

// moveIn prepares the tracer's process and thread, from which all programs inherit.
func (tr *tracer) moveIn() {
	check(sandbox.Isolate())
	check(unix.Mount("raftcheck", homeDir, "tmpfs", 0, ""))
	check(unix.Unshare(unix.CLONE_FS)) // or else the thread cannot change its mount namespace
	tr.home = home{namespaces: map[string]int{}, builtAt: time.Now(),
		self: must(unix.Open("/proc/thread-self", unix.O_PATH|unix.O_CLOEXEC, 0))}
	for _, name := range []string{"pid", "ipc", "uts", "net", "mnt"} {
		tr.home.namespaces[name] = tr.home.openNamespace(name)
	}
	tr.shared = must(vdso.Create(vdsoFile))
	var ends [2]int
	check(errors.Join(os.Chmod(vdsoFile, 0o666), unix.Pipe2(ends[:], unix.O_CLOEXEC)))
	tr.home.silent = ends[0]
	tr.home.pairListener = listen(pairSocket)
	tr.home.null = must(unix.Open(os.DevNull, unix.O_RDWR|unix.O_CLOEXEC, 0))
	tr.serveAgents(listen(agentSocket))

	unix.Umask(0o022)
	check(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	check(setPersonality(addrNoRandomize | stickyTimeouts))
	// A limit of 1 also keeps a core dump from a program that collects them.
	for resource, value := range map[int]uint64{unix.RLIMIT_STACK: 8 << 20, unix.RLIMIT_CORE: 1,
		unix.RLIMIT_NOFILE: 1 << 16} {
		var limit unix.Rlimit
		check(unix.Getrlimit(resource, &limit))
		value = min(value, limit.Max)
		check(unix.Setrlimit(resource, &unix.Rlimit{Cur: value, Max: value}))
	}
	// Programs would inherit that nohup ignores a signal, but not a handler.
	signal.Notify(make(chan os.Signal, 1), unix.SIGHUP, unix.SIGINT)
	// Each stop of a thread would run Go's handler for SIGCHLD. This is SIG_DFL with SA_NOCLDSTOP.
	check(sigaction(unix.SIGCHLD, [4]uint64{0, 1}))
}

func listen(path string) int {
	fd := must(unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0))
	check(errors.Join(unix.Bind(fd, &unix.SockaddrUnix{Name: path}), unix.Listen(fd, unix.SOMAXCONN)))
	return fd
}

// goHome returns the tracer's thread to its own namespaces.
func (tr *tracer) goHome() {
	for _, ns := range tr.home.namespaces {
		check(unix.Setns(ns, 0))
	}
}

// startMain starts the first process, on a machine that sees the files of the host.
func (tr *tracer) startMain(stdout, stderr io.Writer) {
	main := tr.cfg.Main
	spec := sandbox.Spec{Name: "raftcheck", Program: main.Program, Hosts: "127.0.0.1 localhost\n",
		Shared:   map[string]string{"/tmp": "/tmp"},
		Writable: map[string]string{sandbox.TracerSocket: agentSocket}}
	for _, entry := range must(os.ReadDir("/")) {
		if path := "/" + entry.Name(); !sandbox.Has(path) && path != homeDir && path != "/run" {
			spec.Shared[path] = path
		}
	}
	m := must(tr.newMachine(sandbox.CreateArgs{Spec: spec, Addr: tr.cfg.Addr}, main.Dir))
	input := filepath.Join(homeDir, "input")
	check(os.WriteFile(input, main.Input, 0o600))
	streams := []int{must(unix.Open(input, unix.O_RDONLY|unix.O_CLOEXEC, 0)), tr.pipeTo(stdout),
		tr.pipeTo(stderr)}
	tr.main = must(m.start(sandbox.Process{Program: sandbox.ProgramPath(false), Argv: main.Argv,
		Env: main.Env, DataDir: main.DirInside}, streams, nil))
}

// setHosts replaces /etc/hosts for the first process.
func (tr *tracer) setHosts(text string) {
	root := fmt.Sprintf("/proc/%d/root", tr.main.init.pid)
	check(os.WriteFile(root+sandbox.Dir+"/hosts", []byte(text), 0o644))
}

// pipeTo returns the write end of a pipe whose data goes to w. The tracer empties the pipe before
// any thread runs again, so it makes no difference how fast w is.
func (tr *tracer) pipeTo(w io.Writer) int {
	var ends [2]int
	check(unix.Pipe2(ends[:], unix.O_CLOEXEC))
	check(unix.SetNonblock(ends[0], true))
	tr.poller.add(ends[0], unix.EPOLLIN, func(uint32) {
		for data := tr.readSome(ends[0]); len(data) > 0; data = tr.readSome(ends[0]) {
			must(w.Write(data))
		}
	})
	return ends[1]
}

// readSome returns what a descriptor has, which is valid until the next use of tr.buffer.
func (tr *tracer) readSome(fd int) []byte {
	n, _ := unix.Read(fd, tr.buffer) // after an error there is nothing
	return tr.buffer[:max(n, 0)]
}
