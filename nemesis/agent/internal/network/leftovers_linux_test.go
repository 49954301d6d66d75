package network

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

func TestLeftoversAreRemovedInAUserNamespace(t *testing.T) {
	const inside = "RAFTCHECK_TEST_IN_NAMESPACE"
	if os.Getenv(inside) != "" {
		if err := RemoveLeftovers(); err != nil {
			t.Fatal(err)
		}
		return
	}
	var out strings.Builder
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^"+t.Name()+"$")
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), inside+"=1"), &out, &out
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}}
	if err := cmd.Start(); err != nil {
		t.Skipf("needs user namespaces: %v", err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("%v:\n%s", err, &out)
	}
}
