//go:build unix

package bisect

import (
	"context"
	"io"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// watchdogScript runs its argument beside a watchdog process. The watchdog kills the whole process
// group when it reads EOF from descriptor 3, which happens when raftcheck is killed. The watchdog
// also keeps the ID of the group from being reused.
const watchdogScript = `( (trap '' INT TERM HUP; read _ <&3; kill -s KILL 0) 4>&- & )
exec sh -c "$1" 3<&-`

// gracePeriod is how long the processes of an interrupted build may take to exit by themselves.
const gracePeriod = 5 * time.Second

// runShell runs a shell command in a session of its own, and then kills its whole process group.
// commandErr is a failure of the command, and err a failure of raftcheck.
func runShell(
	ctx context.Context, command, dir string, env []string, log *os.File,
) (commandErr, err error) {
	watchdogReader, watchdogWriter, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer watchdogReader.Close()
	defer watchdogWriter.Close()
	// All processes of the build inherit exitWriter, so exitReader reads EOF once they have all
	// exited.
	exitReader, exitWriter, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer exitReader.Close()
	cmd := exec.CommandContext(ctx, "sh", "-c", watchdogScript, "sh", command)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, env, log, log
	cmd.ExtraFiles = []*os.File{watchdogReader, exitWriter}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	signal := func(s syscall.Signal) error { return syscall.Kill(-cmd.Process.Pid, s) }
	cmd.Cancel = func() error { return signal(syscall.SIGTERM) }
	cmd.WaitDelay = gracePeriod
	err = cmd.Start()
	exitWriter.Close()
	if err != nil {
		return nil, err
	}
	commandErr = cmd.Wait()
	if ctx.Err() != nil && exitReader.SetReadDeadline(time.Now().Add(gracePeriod)) == nil {
		_, _ = io.Copy(io.Discard, exitReader) // until all have ended, or the time is up
	}
	_ = signal(syscall.SIGKILL) // it fails if the group has ended
	return commandErr, nil
}
