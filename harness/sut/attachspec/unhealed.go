package attachspec

import (
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/shell"
)

// UnhealedError reports faults that may still be active in a cluster.
type UnhealedError struct {
	System string
	// Commands heal the faults if they are run in Dir.
	Commands []string
	Dir      string
	// CommandsRan says that all commands have succeeded, but that a fault may still arrive.
	CommandsRan bool
	// Journal is the file that lists the commands. No run starts while it exists.
	Journal string
	// Reason says why raftcheck has not healed the faults.
	Reason string
	// OwnData describes the keys or the table that the run created, which may remain too.
	OwnData string
}

func (e *UnhealedError) Error() string {
	return fmt.Sprintf("the cluster %s may still have faults; to heal them, run\n"+
		"    cd %s\n    %s\n%s\nthe cluster may also still have %s",
		e.System, shell.Quote(e.Dir), strings.Join(e.Commands, "\n    "), e.Reason, e.OwnData)
}

// Hint says what to do next.
func (e *UnhealedError) Hint() string {
	return `"raftcheck cleanup" runs these commands; if you heal the cluster by hand, or find it ` +
		"healthy, delete " + shell.Quote(e.Journal)
}
