package logalarm

import (
	"regexp"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/history"
)

// RecordWritten remembers the key and the value of a client's operation if they look like an alarm.
// The store may log them, so such text is ignored in logs from then on.
func (s *Set) RecordWritten(op *history.Op) {
	if op.Type != history.Invoke || !op.Process.IsClient() {
		return
	}
	for _, a := range append(s.findInStrings(op.Value), s.findInStrings([]byte(`"`+op.Key+`"`))...) {
		s.written.add(a.Text)
	}
}

// writtenTexts is the set of texts that clients sent and that look like alarms. Texts that differ
// only in numbers count as one.
type writtenTexts struct {
	mu  sync.Mutex
	all map[string]bool
}

var number = regexp.MustCompile(`\d+`)

// withoutNumbers returns the beginning of a text, with # for each number.
func withoutNumbers(text []byte) string { return number.ReplaceAllString(Quote(text), "#") }

func (w *writtenTexts) add(text []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all == nil {
		w.all = map[string]bool{}
	}
	w.all[withoutNumbers(text)] = true
}

// contain reports whether the text of an alarm is a text that a client sent. The log may continue
// the text, or cut it short.
func (w *writtenTexts) contain(text []byte) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	logged := withoutNumbers(text)
	for sent := range w.all {
		if strings.HasPrefix(logged, sent) || strings.HasPrefix(sent, strings.TrimRight(logged, ".…")) {
			return true
		}
	}
	return false
}
