package check

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// causeFinding converts f to the type from which package cause extracts a failure's message.
func (f Finding) causeFinding() cause.Finding {
	return cause.Finding{Class: f.Class, Node: f.Node, Time: f.Time, Exit: (*cause.Exit)(f.Exit),
		Log: (*cause.LogQuote)(f.Log)}
}

// deathFinding returns the evidence of an exit that no fault explains. [summarizeExits] adds the
// summary.
func deathFinding(in *Input, x timeline.Exit) Finding {
	node, at := x.Op.Node, x.Op.Time
	return Finding{Class: string(class.NodeDied), Node: node, Ops: []int64{x.Op.Index}, Time: at,
		Exit: &Exit{Code: x.Code, OOM: x.OOM, Booting: x.Booting, Lines: x.Lines},
		Text: "\nIt exited at " + phrase.Time(at) + ". " +
			describeActiveFaults(in, at) + describeLastFault(in, node, at, x.Booting) +
			quoteLines("The last lines of its log", x.Lines...)}
}

// summarizeExits prepends a summary line to the text of each finding about an exit. found must hold
// all findings of the checker: the message that explains an exit may be far above the last lines of
// the log, and is then quoted only by the finding of an alarm.
func summarizeExits(found []Finding, nodes []string) {
	var all []cause.Finding
	for _, f := range found {
		all = append(all, f.causeFinding())
	}
	for i, message := range cause.Messages(all, nodes) {
		if f := &found[i]; f.Exit != nil {
			f.Text = f.Exit.summary(f.Node, message.Logged) + f.Text
		}
	}
}

// summary returns a sentence about the exit. logged is the node's failure message, or "".
func (x *Exit) summary(node, logged string) string {
	what := "exited unexpectedly"
	switch {
	case x.OOM:
		what = "ran out of memory and exited"
	case x.CrashState:
		what = "could not restart after a simulated crash: it exited"
	case x.Booting:
		what = "failed to start: it exited"
	}
	text := fmt.Sprintf("%s %s with code %d", node, what, x.Code)
	// By shell convention, a process that signal n killed has the exit code 128+n.
	if signal := childcrash.Signal(strconv.Itoa(x.Code - 128)); signal != "" {
		text += " (" + signal + ")"
	}
	if logged != "" {
		text += ` after logging "` + logged + `"`
	}
	return text + "."
}

// alarmSummary returns the summary of a finding about a line of a node's log.
func alarmSummary(f Finding) string {
	format := `%s logged "%s", which your system file treats as a failure.`
	switch class.Class(f.Class) {
	case class.NodePanicked:
		format = `%s panicked with "%s".`
	case class.NodeCrashed:
		format = `%s hit a fatal error: "%s".`
	case class.UncaughtException:
		format = `A thread of %s died of the uncaught exception "%s".`
	case class.DataRace:
		format = `The race detector in %s reported "%s".`
	case class.MemoryError, class.UndefinedBehaviour:
		format = `A sanitizer in %s reported "%s".`
	case class.AssertionFailed:
		format = `%s reported that its assertion "%s" was violated.`
	}
	return fmt.Sprintf(format, f.Node, cause.Readable(f.Log.Line))
}

// quoteLines returns lines of evidence below a label, or "" if there are none.
func quoteLines(label string, lines ...string) string {
	if len(lines) == 0 {
		return ""
	}
	return "\n" + label + ":\n  " + strings.Join(lines, "\n  ")
}

// evidence formats the quoted line, with its number, for the text of a finding. hasFunction
// reports that the quote ends with a function that the line itself lacks.
func (q *LogQuote) evidence(node string, hasFunction bool) string {
	label := fmt.Sprintf("Line %d of %s's log", q.Number, node)
	if hasFunction {
		label += ", with the function from its stack trace"
	}
	return quoteLines(label, q.Line)
}

// logExcerpt returns the quote of several lines, or nil if there are none.
func logExcerpt(lines []string) *LogQuote {
	if len(lines) == 0 {
		return nil
	}
	return &LogQuote{Line: lines[len(lines)-1], Lines: lines}
}
