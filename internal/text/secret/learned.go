package secret

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync"
)

type listenerKey struct{}

// WithListener returns a context that passes the secrets of [Announce] to listen. Calls of listen
// may overlap.
func WithListener(ctx context.Context, listen func(value string)) context.Context {
	return context.WithValue(ctx, listenerKey{}, listen)
}

// Announce tells the listener of ctx, if it has one, about a secret that the store has issued.
func Announce(ctx context.Context, value string) {
	if listen, ok := ctx.Value(listenerKey{}).(func(string)); ok {
		listen(value)
	}
}

// Learned has the secrets that become known during a run, such as the tokens of logins. A run may
// log in thousands of times, so an index selects the few that a text may contain. Its methods may
// be called concurrently.
type Learned struct {
	mu    sync.Mutex // guards all fields
	added map[string]bool
	// byAnchor has each form under two of its parts: the first and the last that no earlier form has
	// taken. So tokens with a common prefix have different anchors, and a truncated token keeps one.
	// A form without four letters or digits in a row is under "", and is looked for in every text.
	byAnchor map[string][]*learnedForm
	chars    map[rune]charPattern
}

type learnedForm struct {
	form    string
	number  int      // of the secret, from 1
	isPlain bool     // see [IsPlain]
	pattern *Pattern // nil until a text may contain the form
}

// NewLearned returns an empty Learned.
func NewLearned() *Learned {
	return &Learned{added: map[string]bool{}, byAnchor: map[string][]*learnedForm{},
		chars: map[rune]charPattern{}}
}

// unescaped matches the characters that no program escapes.
var unescaped = regexp.MustCompile(`[[:alnum:]]+`)

// Add adds a secret.
func (l *Learned) Add(value string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(value) < shortestSecret || l.added[value] {
		return
	}
	l.added[value] = true
	for _, form := range slices.Compact(slices.Sorted(slices.Values(formsOf(value)))) {
		var first, last, part string // if all parts are taken, the last part is shared
		for _, word := range unescaped.FindAllString(form, -1) {
			for i := range len(word) - shortestSecret + 1 {
				if part = word[i : i+shortestSecret]; l.byAnchor[part] == nil {
					first, last = cmp.Or(first, part), part
				}
			}
		}
		f := &learnedForm{form: form, number: len(l.added), isPlain: IsPlain(value)}
		for _, anchor := range []string{cmp.Or(first, part), cmp.Or(last, part)} {
			l.byAnchor[anchor] = append(l.byAnchor[anchor], f)
		}
	}
}

// IsEmpty reports whether l has no secret. l may be nil.
func (l *Learned) IsEmpty() bool {
	if l == nil {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.added) == 0
}

// For returns a filter of the secrets that text may contain.
func (l *Learned) For(text []byte) (filter Filter) {
	for _, f := range l.candidates(text) {
		filter = append(filter, f.pattern)
	}
	return filter
}

// Values hides the secrets in the strings of a JSON document that checkers read. Each secret gets
// its own placeholder, so that different values stay different. A plain secret stays, since the
// workload may have written the same value before it became a secret.
func (l *Learned) Values(document []byte) []byte {
	for _, f := range l.candidates(document) {
		if !f.isPlain && f.pattern.Match(document) {
			document = mapStrings(document, true, func(s string) string {
				return f.pattern.whole.ReplaceAllLiteralString(s, fmt.Sprintf("[secret %d]", f.number))
			})
		}
	}
	return document
}

// candidates returns the forms that have an anchor in text, the longest first.
func (l *Learned) candidates(text []byte) []*learnedForm {
	if l.IsEmpty() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	found := slices.Clone(l.byAnchor[""])
	for i := range len(text) - shortestSecret + 1 {
		found = append(found, l.byAnchor[string(text[i:i+shortestSecret])]...)
	}
	slices.SortFunc(found, func(a, b *learnedForm) int {
		return cmp.Or(len(b.form)-len(a.form), a.number-b.number, cmp.Compare(a.form, b.form))
	})
	found = slices.Compact(found)
	for _, f := range found {
		if f.pattern == nil {
			f.pattern = newPattern(f.form, l.chars)
		}
	}
	return found
}
