package wire

// The names of the capabilities that faults need; see [Ability]. The agent provides most of them.
// FreezeProcesses and LimitNodes depend on the runtime. SkewMonotonic also requires that the node
// is a Go program; see package program.
const (
	SignalProcesses = "pause and kill processes"
	CutLinks        = "cut links"
	ResetLinks      = "reset connections"
	ShapeLinks      = "slow, lossy and jammed links"
	RelayMessages   = "double and delay messages"
	SkewClocks      = "skew clocks"
	SkewMonotonic   = "skew monotonic clocks"
	BreakDisks      = "break disks"
	FreezeProcesses = "freeze processes"
	LimitNodes      = "limit processor and memory"
)
