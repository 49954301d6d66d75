package doctor

import (
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/controls"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/internal/exchange"
)

// WriteAdvice says what the answers suggest changing in the system file, if anything.
func (t *Trial) WriteAdvice(w io.Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.advice != "" {
		fmt.Fprintf(w, "\n%s\n", terminal.Sanitize(t.advice))
	}
}

// statusAndBody matches the answer to a request of a system file.
var statusAndBody = regexp.MustCompile(`(?s)^(-?\d+) (.+)`)

// adviceOn returns the change to the system file that an exchange suggests, or "".
func adviceOn(e exchange.Exchange) string {
	// net/http has no type for this error.
	if e.Answer == "" && e.Err != nil && strings.Contains(e.Err.Error(), "malformed HTTP") {
		return "the port answers, but not in HTTP/1.1. If it is the clients' port, replace path: with\n" +
			`  resp: [GET, "{{.Key}}"]  for the protocol of Redis, or with grpc:; see docs/REQUESTS.md`
	}
	if e.Operation != "put" || e.Meaning != "unknown" || e.Rule != "" || e.FailedTemplate != "" {
		return ""
	}
	m := statusAndBody.FindStringSubmatch(e.Answer)
	if m == nil || !controls.ReadsLikeRefusal("status "+e.Answer) {
		return ""
	}
	text, _, _ := strings.Cut(m[2], "\n")
	when := fmt.Sprintf("{{hasPrefix .Body %.60q}}", strings.TrimSpace(text))
	return fmt.Sprintf("put got an answer that reads like a refusal but counts as unknown, so a "+
		"write that is refused\nbut done would go unnoticed. This rule is right only if such a request "+
		"surely had no effect;\notherwise it causes false alarms. Cut its text before any part that "+
		"varies:\n  errors:\n    - {status: [%s], when: '%s', is: fail}",
		m[1], strings.ReplaceAll(when, "'", "''"))
}
