package agent

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// runGuest waits for the agent as the launcher does, and then calls exec after a delay.
func runGuest() error {
	unix.CloseOnExec(3)
	if _, err := os.NewFile(3, "agent").Read(make([]byte, 3)); err != nil {
		return err
	}
	time.Sleep(50 * time.Millisecond) // the test fails if releaseLauncher does not wait for exec
	return unix.Exec("/proc/self/exe", []string{"guest", "leaf"}, os.Environ())
}

func TestLetInWaitsForTheNodesProgram(t *testing.T) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "ours"), os.NewFile(uintptr(fds[1]), "theirs")
	conn, err := net.FileConn(ours)
	if err != nil {
		t.Fatal(err)
	}
	ours.Close()
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "guest")
	cmd.ExtraFiles = []*os.File{theirs}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // killed when the test's context ended
	theirs.Close()
	nothing := func(int) error { return nil }
	if _, err := releaseLauncher(t.Context(), conn.(*net.UnixConn), nothing); err != nil {
		t.Fatal(err)
	}
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", cmd.Process.Pid))
	if err != nil || !bytes.HasSuffix(line, []byte("leaf\x00")) {
		t.Errorf("the process runs %q, %v", line, err)
	}
}
