package known

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/class"
)

// evidenceFor returns a pattern that matches a finding of p, and the findings of the same bug in
// other runs. isEffect says that the pattern applies only to runs with the cause of p.
//
// Most failures are told apart by their names, so the pattern only has to exclude their effects.
// All outages have one name, and so have all exits without a message.
func evidenceFor(p report.Problem, f check.Finding, isEffect bool, nodes []string) string {
	var pattern string
	switch {
	case p.Failure() == string(class.Unavailable) && !isEffect:
		pattern = outagePattern(f, nodes)
	case p.Class == string(class.NodeDied) && p.Message == "":
		pattern = exitPattern(f, nodes)
	default:
		pattern = classPattern(p.Classes())
	}
	if ok, _ := regexp.MatchString(pattern, f.Headline()+": "+f.Text); !ok {
		return "^" + generalize(f.Headline(), nodes) + ":" // the headline has a form of its own
	}
	return pattern
}

// classPattern matches the headlines of findings of these classes, with any key and node.
func classPattern(classes []string) string {
	var names []string
	for _, c := range classes {
		names = append(names, regexp.QuoteMeta(check.Finding{Class: c}.Headline()))
	}
	return `^([^:]*: )?(` + strings.Join(names, "|") + `)( of [^:]*| on \S+)?:`
}

// outageTraits match the parts of a finding that tell outages apart, in the order of its text: what
// did not succeed, whether a node did not start, and the error that clients got.
var outageTraits = []*regexp.Regexp{
	regexp.MustCompile(`\b[Nn]o .*?( on key | succeeded)`),
	regexp.MustCompile(`had not answered since`),
	regexp.MustCompile(`ended with: .{1,100}`),
}

// writes matches the functions in "no cas or write succeeded", which each workload names in its own
// way. Patterns have no negation, so it excludes "operation" and "read" by their first letters.
const writes = `[^or]\S*( or [^or]\S*)*`

var failedWrites = regexp.MustCompile(`^([Nn]o) ` + writes + ` (succeeded|on node)`)

// outagePattern matches outages with the same class and traits as f.
func outagePattern(f check.Finding, nodes []string) string {
	classes := class.Names(class.Never, class.Stuck) // they differ only in the number of attempts
	if !slices.Contains(classes, f.Class) {
		classes = []string{f.Class}
	}
	pattern, rest := classPattern(classes), f.Text
	for _, trait := range outageTraits {
		if at := trait.FindStringIndex(rest); at != nil {
			part := generalize(rest[at[0]:at[1]], nodes)
			pattern += ".*" + failedWrites.ReplaceAllString(part, "$1 "+writes+" $3")
			rest = rest[at[1]:]
		}
	}
	return pattern
}

var (
	exitCode = regexp.MustCompile(`exit code -?\d+,`)
	// ownExit matches the codes of a process that was not ended by a signal.
	ownExit = regexp.MustCompile(`code \d\d?,`)
)

// exitPattern matches exits with the same code as f. If the process chose to exit, its last line
// usually says why, and must be the same too.
func exitPattern(f check.Finding, nodes []string) string {
	const oom = "out of memory"
	lines, code := strings.Split(f.Text, "\n"), exitCode.FindString(f.Text)
	pattern := "^" + f.Class + ".*" + code
	switch {
	case strings.Contains(lines[0], oom):
		pattern += ".*" + oom
	case len(lines) > 1 && ownExit.MatchString(code):
		pattern += "(?s:.*)" + generalize(strings.TrimSpace(lines[len(lines)-1]), nodes) + "$"
	}
	return pattern
}

var (
	word = regexp.MustCompile(`[\w-]+`)
	// varying matches words with digits, and the other words of time stamps.
	varying = regexp.MustCompile(`\d|^(Mon|Tue|Wed|Thu|Fri|Sat|Sun|[AP]M|` +
		`Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)$`)
	// padded matches several such words in a pattern. The spaces between them vary, as in "Jan  1".
	padded = regexp.MustCompile(`\\S\+( +\\S\+)+`)
	spaces = regexp.MustCompile(` +`)
)

// generalize returns a pattern for text in which nodes, words with digits and the words of time
// stamps may be any word.
func generalize(text string, nodes []string) string {
	text = word.ReplaceAllStringFunc(regexp.QuoteMeta(string([]rune(text))), func(w string) string {
		if varying.MatchString(w) || slices.Contains(nodes, w) {
			return `\S+`
		}
		return w
	})
	return padded.ReplaceAllStringFunc(text, func(words string) string {
		return spaces.ReplaceAllString(words, " +")
	})
}
