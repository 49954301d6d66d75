package campaign

import (
	"cmp"
	"fmt"
	"io"

	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// Notice returns the sentence that marks the saved run as a control: a run in which raftcheck
// itself injected a bug to test the setup. It returns "" for an ordinary run.
func (p *Plan) Notice() string {
	return cmp.Or(run.PlantedNotice(p.Config.Control), p.History.Header.Planted)
}

// PrintNotice prints the notice of a control's run, unless it is empty.
func PrintNotice(w io.Writer, notice string) {
	if notice != "" {
		fmt.Fprintf(w, "CONTROL: %s\n", terminal.Sanitize(notice))
	}
}

// RefuseControl returns a usage error if the run that ref names is a control. notice is the result
// of [Plan.Notice], which is empty for an ordinary run. Commands that look for the cause of a
// failure, or keep it as a test, call it first, since a control's failure is not a bug of the
// store.
func RefuseControl(ref, notice string) error {
	if notice == "" {
		return nil
	}
	return exit.Usagef("name a run in which the store itself broke a promise",
		"%s is a control: %s", ref, terminal.Sanitize(notice))
}
