package runreport

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
)

// ErrorCount counts the operations with one kind of error. Errors that differ only in numbers are
// of one kind.
type ErrorCount struct {
	// Example is the first such error.
	Example string `json:"example"`
	Count   int    `json:"count"`
}

const (
	// maxShownErrorKinds is the number of kinds of error that a report shows, and
	// maxCountedErrorKinds is the number of kinds that are counted.
	maxShownErrorKinds, maxCountedErrorKinds = 8, 1000
	// maxErrorLength is the maximum length of an error in a report, in characters.
	maxErrorLength = 160
	// clientExitMessage occurs in the error of an operation that failed because the external client
	// program exited. Package sut/driver produces this text.
	clientExitMessage = "the client program: it ended"
)

var digits = regexp.MustCompile(`\d+`)

// countErrors returns the most frequent errors of clients. It also counts the operations that
// failed because a client program exited.
func countErrors(
	h *history.History, calls []history.Call,
) (frequent []ErrorCount, clientExits ErrorCount) {
	kinds := map[string]*ErrorCount{}
	for i := range calls {
		if calls[i].Outcome == history.Ok || calls[i].Done < 0 {
			continue
		}
		text := h.Completion(&calls[i]).Error
		if strings.Contains(text, clientExitMessage) {
			clientExits = ErrorCount{cmp.Or(clientExits.Example, lastLine(text)), clientExits.Count + 1}
		}
		text = shortError(text)
		kind := digits.ReplaceAllLiteralString(text, "0")
		if c := kinds[kind]; c != nil {
			c.Count++
		} else if text != "" && len(kinds) < maxCountedErrorKinds {
			kinds[kind] = &ErrorCount{text, 1}
		}
	}
	for _, kind := range collect.SortedKeys(kinds) {
		frequent = append(frequent, *kinds[kind])
	}
	slices.SortStableFunc(frequent, func(a, b ErrorCount) int { return b.Count - a.Count })
	return frequent[:min(len(frequent), maxShownErrorKinds)], clientExits
}

// shortError returns the first and the last line of an error, because a stack trace names its cause
// either at the top or at the bottom.
func shortError(text string) string {
	if first, _, long := strings.Cut(text, "\n"); long {
		text = phrase.Truncate(first, maxErrorLength/2) + " " + lastLine(text)
	}
	return phrase.Truncate(text, maxErrorLength)
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	line := text[strings.LastIndexByte(text, '\n')+1:]
	return phrase.Truncate(strings.TrimSpace(line), maxErrorLength)
}

// errorTable shows the most frequent errors.
func errorTable(f *Figures) render.Table {
	t := render.Table{Head: []string{"errors", "for example"}}
	for _, c := range f.Errors {
		render.AddRow(&t, c.Count, c.Example)
	}
	return t
}
