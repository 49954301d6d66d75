package former

import (
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// Known issues that release c25ebf3 suggested must still match today's findings. Their evidence
// patterns quote the text of findings, which has changed since. Later releases suggest only names.

// lastError precedes the error that c25ebf3 quoted for a node that did not recover, and neverServed
// could follow it.
const (
	lastError   = "ended with: "
	neverServed = " This node never served a client; if only the leader does, the system file " +
		`needs "serves: leader".`
)

// isNewerFinding reports whether c25ebf3 may have lacked this finding of an outage: it is about a
// follower that lags, about a key, or about a function that the cluster lost for good.
func isNewerFinding(f check.Finding) bool {
	return f.Class == string(class.NoProgress) || f.Node == "" && f.Class != string(class.Unavailable)
}

// Substitutes returns the texts, each "headline: text", that c25ebf3 may have reported instead of
// f. outage has all findings of the outage to which f belongs, if any. If that release lacked
// findings like f, the result includes the texts of the others.
func Substitutes(f check.Finding, outage []check.Finding) []string {
	texts := []string{cause.WithoutCutErrors(f.Headline() + ": " + releasedText(f))}
	firstLine, _, _ := strings.Cut(texts[0], "\n")
	for _, other := range outage {
		switch {
		case isNewerFinding(other), f.Node != "" && f.Node != other.Node:
		case isNewerFinding(f):
			texts = append(texts, Substitutes(other, outage)...)
		case f.Class == string(class.Stuck) || f.Class == string(class.Never):
			// The last error of the node could be that of any function.
			for _, err := range other.ClientErrors {
				texts = append(texts, firstLine+" The last operation "+lastError+err+neverServed)
			}
		}
	}
	return texts
}

var spaces = regexp.MustCompile(`[ \t\r]{2,}|[\t\r]`)

// CompileEvidence compiles the evidence of an issue. c25ebf3 quoted errors with all their white
// space, which findings now shorten.
func CompileEvidence(pattern string) (*regexp.Regexp, error) {
	expr, err := regexp.Compile(pattern)
	if err != nil || !strings.Contains(pattern, lastError) {
		return expr, err
	}
	return regexp.Compile(spaces.ReplaceAllString(pattern, `(?:\s*)`))
}
