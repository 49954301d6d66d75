//go:build linux

package docker

import (
	"net"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

// TestForbiddenSocket connects as another user. The error must name the group that may open the
// socket.
func TestForbiddenSocket(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can create a socket for another user")
	}
	dir := t.TempDir()
	must(t, os.Chmod(filepath.Dir(dir), 0o755)) // every user may enter it
	path := filepath.Join(dir, "docker.sock")
	l, err := net.Listen("unix", path)
	must(t, err)
	defer l.Close()
	must(t, os.Chmod(path, 0o600))
	a := address{host: "unix://" + path}
	if err := a.permissionError(); err != nil {
		t.Errorf("as a user who may open it: got %v, want nil", err)
	}
	const nobody = 65534
	dial := func() error {
		runtime.LockOSThread() // the file system user is a property of the thread
		defer runtime.UnlockOSThread()
		must(t, syscall.Setfsuid(nobody))
		defer func() { must(t, syscall.Setfsuid(0)) }()
		return a.permissionError()
	}
	wantHint(t, dial(), "not allowed to open "+path, "ls -l")
	must(t, os.Chmod(path, 0o660))
	must(t, os.Chown(path, 0, 1))
	group, err := groupOf(path)
	must(t, err)
	wantHint(t, dial(), "you are not in the group "+group.Name, "usermod -aG "+group.Name)
}
