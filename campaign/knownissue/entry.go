package knownissue

import (
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/render"
)

// entryDays is the number of days after which a new entry expires.
const entryDays = 30

// Entry returns the YAML list item that declares the named failure of a system a known issue. The
// user pastes it under "known:". It accepts other findings only in runs which show that they follow
// from the failure. fields are those in which a read has differed, if any.
func Entry(system string, failure cause.ID, now time.Time, fields ...string) string {
	name := failure.String()
	item := "  - name: " + quote(name) + "\n"
	if system != "" {
		item += "    system: " + quote(system) + "\n"
	}
	item += "    failure: " + quote(name) + "\n"
	if len(fields) > 0 {
		var quoted []string
		for _, field := range fields {
			quoted = append(quoted, quote(field))
		}
		item += "    fields: [" + strings.Join(quoted, ", ") + "]\n"
	}
	return item + "    until: " + now.AddDate(0, 0, entryDays).Format(time.DateOnly) + "\n"
}

// quote returns s as a YAML string on one line that is safe to print. It prefers single quotes,
// which need fewer escapes.
func quote(s string) string {
	if render.Printable(s) != strings.TrimSpace(s) ||
		strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strings.ReplaceAll(strconv.QuoteToASCII(s), "##", `#\x23`)
	}
	return "'" + strings.ReplaceAll(s, "'", "''") + "'"
}
