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

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Gate is the main function of the launcher, which a node's container starts in place of the node's
// program. The launcher redirects its standard streams to the harness's pipes, if there are any,
// waits until the agent has mounted the node's disk, and then executes the command args. On success
// it does not return.
//
// In a container that is reused for many runs, the launcher is resident: it stays alive, and starts
// the node's program whenever the harness requests it.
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
	if other, err := readStrings(overrideFile); err == nil {
		args = other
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
	// The connection must stay open until exec closes it, which tells the agent that the node's
	// program has started.
	defer runtime.KeepAlive(conn)
	if _, err := bufio.NewReader(conn).ReadString('\n'); err != nil {
		return fmt.Errorf("wait for the fault agent to mount the disk: %w", err)
	}
	if err := os.Chdir(wd); err != nil { // the directory may be on the disk that was just mounted
		return err
	}
	return execute(args)
}

// execute replaces this process with the command args. It returns only on failure.
func execute(args []string) error {
	path, err := exec.LookPath(args[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("start %s: %w", path, unix.Exec(path, args, os.Environ()))
}
