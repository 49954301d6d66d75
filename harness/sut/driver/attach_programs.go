package driver

import (
	"context"
	"os/exec"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// newCommand prepares the process of a client program or of a custom fault's command. The process
// is killed when ctx ends.
//
// With "attach", the process runs directly on the user's machine, where no sandbox cleans up after
// it. It therefore runs in the directory of the system file, does not receive Ctrl-C, and is killed
// together with its children.
func (s *System) newCommand(ctx context.Context, argv []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.executable(argv[0]), argv[1:]...)
	cmd.WaitDelay = exitTimeout // its children may keep its streams open
	if s.spec.Attach != nil {
		cmd.Dir, cmd.SysProcAttr = s.dir, process.Detached()
		cmd.Cancel = func() error { return process.KillDetached(cmd.Process.Pid) }
	}
	return cmd
}

// executable resolves the program name of a command. With "attach", a relative path starts at the
// directory of the system file.
func (s *System) executable(name string) string {
	if s.spec.Attach != nil {
		return attachspec.Executable(s.dir, name)
	}
	return name
}

// CloseIdle ends the programs and connections that the system keeps between calls. It is for
// raftcheck's client driver, whose process may outlive the run. The system remains usable.
func (s *System) CloseIdle() {
	s.mu.Lock()
	clients, spares := s.statusClients, s.spares
	s.statusClients, s.spares = map[sut.NodeID]*programConn{}, map[string][]*clientProcess{}
	s.mu.Unlock()
	for _, c := range clients {
		c.mu.Lock()
		c.stopProgram()
		c.mu.Unlock()
	}
	for _, ofNode := range spares {
		for _, p := range ofNode {
			p.stop()
		}
	}
	s.db.statusClients.closeAll()
	s.db.statusRequests.closeAll()
}
