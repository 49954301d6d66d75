package cause

import (
	"regexp"
	"strings"
)

var (
	// complaint matches a line of a log that reports trouble.
	complaint = regexp.MustCompile(`(?i)\b(err|fatal|panic|failed|cannot)\b|(error|exception)\b`)
	// clientError matches a line in the finding of an outage that quotes the error of some requests.
	clientError = regexp.MustCompile(`(?m)^  \d+ x .*? on [^:\n]*: (.*)$`)
)

// ClientErrors returns the errors that the finding of an outage quotes, the most frequent first.
func (f Finding) ClientErrors() (all []string) {
	for _, m := range clientError.FindAllStringSubmatch(f.Text, -1) {
		all = append(all, m[1])
	}
	return all
}

// Variant returns what the store said about a finding, without the words that differ from run to
// run, or "": the whole line of an alarm, the last complaints in a log, or the most frequent error
// in an outage. That varies too much to name a failure, but may be all that tells two bugs apart.
func (f Finding) Variant(nodes ...string) string {
	if m := quote.FindStringSubmatch(f.Text); m != nil {
		return mask(m[1], nodes)
	}
	if errs := f.ClientErrors(); len(errs) > 0 {
		return mask(errs[0], nodes)
	}
	var previous, last string
	for _, line := range strings.Split(f.Text, "\n")[1:] {
		if complaint.MatchString(line) {
			previous, last = last, line
		}
	}
	return mask(previous+" "+last, nodes)
}
