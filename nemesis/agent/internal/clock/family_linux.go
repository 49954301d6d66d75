package clock

import (
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// requirements says what a machine needs for skewed clocks.
const requirements = "amd64 or arm64, a vDSO, ptrace with CAP_SYS_PTRACE"

// Family returns the operations that skew the clocks of the processes.
func Family(processes *procfs.Table) op.Family { return (&clocks{processes: processes}).family() }
