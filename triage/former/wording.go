package former

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
)

// This file words findings as releases up to 84ca2f6 did, since the evidence of known issues may
// quote them. These sentences are only matched, never displayed, and must not change.

// Texts returns the texts that earlier releases gave to a finding. Release f4d1051 did not say when
// it had added a function to a quoted line.
func Texts(f check.Finding) []string {
	return []string{releasedText(f),
		strings.Replace(f.Text, "'s log, with the function from its stack trace:", "'s log:", 1)}
}

// label matches the end of a first line that announces the following lines.
var label = regexp.MustCompile(` (Clients tried|From the log|The last lines of its [a-z ]+):$`)

// WithoutLabel returns the summary of a finding without the words that announced its quotes.
func WithoutLabel(summary string) string { return label.ReplaceAllString(summary, "") }

// releasedText returns the text of a finding in its former shape: all sentences on the first line,
// and quoted lines below. An exit, a log quote or an outage begins with its former sentence.
func releasedText(f check.Finding) string {
	var prose, quoted string
	for _, line := range strings.Split(f.Text, "\n")[1:] {
		if strings.HasPrefix(line, "  ") {
			quoted += "\n" + line
		} else {
			prose += " " + line
		}
	}
	if len(f.ClientErrors) > 0 {
		prose += " Clients tried:"
	}
	switch {
	case f.Class == string(class.DoesNotStart):
		return "The cluster did not start: " + f.Summary() + prose + quoted
	case f.Exit != nil:
		return releasedExit(f, prose)
	case f.Outage != nil:
		return releasedGap(f) + prose + quoted
	case f.Log != nil && f.Log.Line != "" && len(f.Log.Lines) == 0:
		return releasedQuote(f, prose)
	}
	return f.Summary() + prose + quoted
}

func releasedExit(f check.Finding, prose string) string {
	x, label := f.Exit, " The last lines of its log then:"
	text := fmt.Sprintf("The process of %s ended at %.3f s with exit code %d, and no injected fault "+
		"explains it.", f.Node, f.Time.Seconds(), x.Code)
	if x.CrashState {
		label = " The last lines of its output:"
		text = fmt.Sprintf("The process of %s ended with exit code %d, when it was started alone on a "+
			"crash state.", f.Node, x.Code)
	}
	if x.OOM {
		text += " It had run out of memory."
	}
	if x.Booting {
		text += " It had not answered since its start."
	}
	if len(x.Lines) == 0 {
		return text + prose
	}
	return text + prose + label + "\n  " + strings.Join(x.Lines, "\n  ")
}

func releasedQuote(f check.Finding, prose string) string {
	switch line, at := f.Log.Line, f.Time.Seconds(); {
	case f.Log.Signal != "":
		if !strings.HasPrefix(line, childcrash.KernelPrefix) {
			line = "its log says: " + line
		}
		return fmt.Sprintf("A process of %s died of %s at %.3f s; %s.\n %s", f.Node, f.Log.Signal, at,
			line, prose)
	case f.Log.Number > 0:
		return fmt.Sprintf("%s printed in line %d of its log: %s", f.Node, f.Log.Number, line)
	case len(f.Ops) == 0:
		return fmt.Sprintf("%s printed at its start on a crash state: %s\n %s", f.Node, line, prose)
	default:
		return fmt.Sprintf("%s printed at %.3f s: %s\n %s", f.Node, at, line, prose)
	}
}

func releasedGap(f check.Finding) string {
	what := cmp.Or(strings.Join(f.Outage.Functions, " or "), "operation")
	switch {
	case f.Outage.Status:
		what = "request for the status of node " + f.Node
	case f.Node != "":
		what += " on node " + f.Node
	case f.Key != "":
		what += " on key " + f.Key
	}
	span := fmt.Sprintf("%.3f s to %.3f s", f.Time.Seconds(), f.Until.Seconds())
	switch class.Class(f.Class) {
	case class.Never, class.Stuck:
		return fmt.Sprintf("No %s succeeded after the heal at %.3f s.", what, f.Time.Seconds())
	case class.NoWriteAccepted:
		return "No write ever succeeded, not even from " + span + ", when a quorum was healthy."
	case class.Unavailable:
		return fmt.Sprintf("From %s no %s succeeded, although clients kept trying, and a majority of "+
			"the nodes was up and could communicate.", span, what)
	case class.Slow:
		return fmt.Sprintf("From %s no %s succeeded, although nothing was broken; it should have "+
			"worked within %.3f s.", span, what, f.Outage.Limit.Seconds())
	}
	return f.Summary()
}
