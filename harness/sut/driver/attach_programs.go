package driver

import (
	"context"
	"os/exec"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// newCommand returns a client program or a command of a custom fault, which is killed when ctx
// ends. For a running cluster, no pod contains the process: it runs in the directory of the file,
// does not receive Ctrl-C, and is killed with its children.
func (s *System) newCommand(ctx context.Context, argv []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.executable(argv[0]), argv[1:]...)
	cmd.WaitDelay = exitTimeout // its children may keep its streams open
	if s.spec.Attach != nil {
		cmd.Dir, cmd.SysProcAttr = s.dir, process.Detached()
		cmd.Cancel = func() error { return process.KillDetached(cmd.Process.Pid) }
	}
	return cmd
}

// executable returns the first word of a command as this process can look it up.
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
		c.end()
		c.mu.Unlock()
	}
	for _, ofNode := range spares {
		for _, p := range ofNode {
			p.end()
		}
	}
	s.db.statusClients.closeAll()
	s.db.statusRequests.closeAll()
}
