package cause

import "regexp"

// complaint matches a line of a log that reports trouble.
var complaint = regexp.MustCompile(`(?i)\b(err|fatal|panic|failed|cannot)\b|(error|exception)\b`)

// Variant returns what the store said about a finding, without the words that differ from run to
// run, or "": the whole line of an alarm, the last complaints in a log, or the most frequent error
// in an outage. That varies too much to name a failure, but may be all that tells two bugs apart.
func (f Finding) Variant(nodes ...string) string {
	var lines []string
	switch {
	case len(f.ClientErrors) > 0:
		return mask(f.ClientErrors[0], nodes)
	case f.Exit != nil:
		lines = f.Exit.Lines
	case f.Log != nil && len(f.Log.Lines) == 0:
		return mask(f.Log.Line, nodes)
	case f.Log != nil:
		lines = f.Log.Lines
	}
	var previous, last string
	for _, line := range lines {
		if complaint.MatchString(line) {
			previous, last = last, line
		}
	}
	return mask(previous+" "+last, nodes)
}
