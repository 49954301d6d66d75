package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// runLitter tests whether state leaks between runs that reuse a container. It prints the state of
// the container, as lines that begin with "found". It then leaves files, shared memory, a process,
// a connection and a resource limit behind, prints "littered", and waits. args are further files to
// overwrite.
func runLitter(ctx context.Context, args []string) error {
	if err := errors.Join(printFiles(), printKernelState()); err != nil {
		return err
	}
	for _, dir := range []string{"/", "/data", "/data/wal", "/cache", "/tmp", "/dev", "/dev/shm"} {
		// Errors are expected, since some directories are missing or not writable.
		_ = os.MkdirAll(filepath.Join(dir, "litter/deep"), 0o500)
		_ = os.Symlink("/", filepath.Join(dir, "litter-link"))
		_ = os.Chmod(dir, 0o775)
	}
	_ = os.WriteFile("/dev/mqueue/litter", nil, 0o600)
	for _, name := range args {
		if err := os.WriteFile(name, []byte("litter"), 0); err != nil {
			return err
		}
	}
	_, shmErr := unix.SysvShmGet(unix.IPC_PRIVATE, 4096, unix.IPC_CREAT|0o600)
	child := exec.Command("/proc/self/exe", "node", "-idle")
	child.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	err := errors.Join(shmErr, child.Start(), leaveConnection(),
		unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: 1 << 20, Max: 1 << 20}))
	if err != nil {
		return err
	}
	fmt.Println("littered")
	<-ctx.Done()
	return nil
}

// printFiles prints every file with its attributes, and its content if that is short.
func printFiles() error {
	return filepath.WalkDir("/", func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == "/proc" || path == "/sys" || path == "/.raftcheck" {
			return fs.SkipDir
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		var content []byte
		if info.Mode().IsRegular() && info.Size() < 1000 {
			content, _ = os.ReadFile(path) // an unreadable file is printed without content
		}
		fmt.Printf("found %s %v %d %q\n", path, info.Mode(), info.Sys().(*syscall.Stat_t).Uid, content)
		return nil
	})
}

// printKernelState prints the container's shared memory, connections, network devices, limits and
// processes.
func printKernelState() error {
	for _, table := range []string{"sysvipc/shm", "net/tcp", "net/dev"} {
		text, err := os.ReadFile("/proc/" + table)
		if err != nil {
			return err
		}
		fmt.Printf("found %d lines in %s\n", strings.Count(string(text), "\n"), table)
	}
	for _, name := range []string{"cpu.max", "memory.max", "cpu/cpu.cfs_quota_us",
		"memory/memory.limit_in_bytes"} {
		text, _ := os.ReadFile("/sys/fs/cgroup/" + name) // cgroup v1 and v2 each have two of the files
		fmt.Printf("found %s %q\n", name, text)
	}
	processes, globErr := filepath.Glob("/proc/[0-9]*")
	var limit unix.Rlimit
	err := errors.Join(globErr, unix.Getrlimit(unix.RLIMIT_FSIZE, &limit))
	fmt.Printf("found %d processes, limit %d, variable %q\n", len(processes), limit.Max,
		os.Getenv("LITTER"))
	return err
}

// leaveConnection leaves a connection in the state TIME-WAIT.
func leaveConnection() error {
	lis, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer lis.Close()
	client, err := net.Dial("tcp4", lis.Addr().String())
	if err != nil {
		return err
	}
	server, err := lis.Accept()
	if err != nil {
		return errors.Join(err, client.Close())
	}
	return errors.Join(client.Close(), server.Close())
}
