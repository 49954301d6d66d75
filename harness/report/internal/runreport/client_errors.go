package runreport

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// ErrorCount counts the operations with one kind of error. Errors that differ only in numbers are
// of one kind.
type ErrorCount struct {
	// Example is the first such error.
	Example string `json:"example"`
	Count   int    `json:"count"`
}

const (
	// errorKinds is the number of kinds of error that a report shows, and mostErrorKinds is the number
	// of kinds that are counted.
	errorKinds, mostErrorKinds = 8, 1000
	// errorLimit is the length of an error in a report, in characters.
	errorLimit = 160
	// programEnded is in the error of an operation whose client program ended; see package
	// sut/driver.
	programEnded = "the client program: it ended"
)

var digits = regexp.MustCompile(`\d+`)

// countErrors returns the most frequent errors of clients. It also counts the operations that
// failed because a client program exited.
func countErrors(h *history.History, calls []history.Call) (most []ErrorCount, ended ErrorCount) {
	kinds := map[string]*ErrorCount{}
	for i := range calls {
		if calls[i].Outcome == history.Ok || calls[i].Done < 0 {
			continue
		}
		text := h.Completion(&calls[i]).Error
		if strings.Contains(text, programEnded) {
			ended = ErrorCount{cmp.Or(ended.Example, lastLine(text)), ended.Count + 1}
		}
		text = shortError(text)
		kind := digits.ReplaceAllLiteralString(text, "0")
		if c := kinds[kind]; c != nil {
			c.Count++
		} else if text != "" && len(kinds) < mostErrorKinds {
			kinds[kind] = &ErrorCount{text, 1}
		}
	}
	for _, kind := range collect.SortedKeys(kinds) {
		most = append(most, *kinds[kind])
	}
	slices.SortStableFunc(most, func(a, b ErrorCount) int { return b.Count - a.Count })
	return most[:min(len(most), errorKinds)], ended
}

// shortError returns the first and the last line of an error, since a stack trace has the cause in
// either line.
func shortError(text string) string {
	if first, _, long := strings.Cut(text, "\n"); long {
		text = phrase.Truncate(first, errorLimit/2) + " " + lastLine(text)
	}
	return phrase.Truncate(text, errorLimit)
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return phrase.Truncate(strings.TrimSpace(text[strings.LastIndexByte(text, '\n')+1:]), errorLimit)
}

// errorTable shows the most frequent errors.
func errorTable(f *Figures) render.Table {
	t := render.Table{Head: []string{"errors", "for example"}}
	for _, c := range f.Errors {
		render.AddRow(&t, c.Count, c.Example)
	}
	return t
}
