package cause

import "github.com/raftcheck/raftcheck/harness/nodelog/logrecord"

// Variant returns the errors that the store reported with a finding, or "": the most frequent
// client error of an outage, the log line that raised an alarm, or the last two error lines of a
// log. Words that differ from run to run are masked. The result still varies too much to be part of
// a failure's name, but it may be the only difference between two bugs.
func (f Finding) Variant(nodes ...string) string {
	var lines []string
	switch {
	case len(f.ClientErrors) > 0:
		return mask(f.ClientErrors[0], nodes)
	case f.Exit != nil:
		_, lines = f.Exit.splitLines()
	case f.Log != nil && len(f.Log.Lines) == 0:
		return mask(f.Log.Line, nodes)
	case f.Log != nil:
		lines = f.Log.Lines
	}
	var previous, last string
	for _, line := range lines {
		if logrecord.MentionsTrouble(line) {
			previous, last = last, line
		}
	}
	return mask(previous+" "+last, nodes)
}

// NamesFunction reports whether the message of a crash says in which function it occurred.
func NamesFunction(message string) bool { return functionSuffix.MatchString(message) }
