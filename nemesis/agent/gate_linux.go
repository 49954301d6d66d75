package agent

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/launcher"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// Gate takes the harness's pipes if it offers any, waits until the agent has mounted the node's
// disk, and then executes the program args. A node's container starts it instead of the node's own
// program; on success it does not return. In a container that serves many runs it stays alive
// instead, and starts the node's program whenever the harness asks for that.
func Gate(args []string) error {
	if slices.Equal(args, []string{launcher.ResidentFlag}) {
		return launcher.Serve(launcher.ControlSocket)
	}
	if err := errors.Join(launcher.ReplaceStreams(), launcher.RestorePreload()); err != nil {
		return err
	}
	hasDisk := len(args) == 0 || args[0] != launcher.NoDiskFlag
	if !hasDisk {
		args = args[1:]
	}
	if len(args) == 0 {
		return errors.New("the node's launcher was given no program to start")
	}
	if !hasDisk {
		return execute(args)
	}
	wd, err := os.Getwd()
	if err != nil {
		return err
	}
	conn, err := net.Dial("unix", wire.GateSocket)
	if err != nil {
		return fmt.Errorf("connect the node's launcher to the fault agent: %w", err)
	}
	defer runtime.KeepAlive(conn) // its end tells the agent that the program has started
	if _, err := bufio.NewReader(conn).ReadString('\n'); err != nil {
		return fmt.Errorf("wait for the fault agent to mount the disk: %w", err)
	}
	if err := os.Chdir(wd); err != nil { // the directory may be on the disk that was just mounted
		return err
	}
	return execute(args)
}

// execute replaces this program. It returns only if that fails.
func execute(args []string) error {
	path, err := exec.LookPath(args[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("start %s: %w", path, unix.Exec(path, args, os.Environ()))
}
