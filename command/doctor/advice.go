package doctor

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/command/controls"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
)

// statusAndBody matches the response to a request of a system file.
var statusAndBody = regexp.MustCompile(`(?s)^(-?\d+) (.+)`)

// adviceOn returns the change to the system file that an exchange suggests, or "".
func adviceOn(e exchange.Exchange) string {
	// net/http has no type for this error, so match its text.
	if e.Answer == "" && e.Err != nil && strings.Contains(e.Err.Error(), "malformed HTTP") {
		return "the port responds, but not with HTTP/1.1. If it is the client port, replace " +
			"path: with\n" +
			`  resp: [GET, "{{.Key}}"]  for the protocol of Redis, or with grpc:; ` +
			"see docs/reference/CLIENTS.md"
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
	return fmt.Sprintf("put got a response that looks like a refusal but counts as unknown, so\n"+
		"raftcheck would miss a refused write that takes effect. Add the rule below only if such a\n"+
		"request never has an effect; otherwise the rule causes false alarms. If the response text\n"+
		"varies, keep only its constant prefix in the rule:\n"+
		"  errors:\n"+
		"    - {status: [%s], when: '%s', is: fail}",
		m[1], strings.ReplaceAll(when, "'", "''"))
}
