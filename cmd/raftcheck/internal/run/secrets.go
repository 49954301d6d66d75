package run

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/exchange"
)

// filter takes the values of secret options out of text: what nodes write, what is logged, and the
// history. Everything that raftcheck saves or prints of a run comes from these three sources or
// from the settings, which hold no secrets.
type filter []*regexp.Regexp

// shortestSecret is the length of the shortest value that is looked for. A shorter one would be
// found in words and numbers that have nothing to do with it.
const shortestSecret = 4

func newFilter(secrets map[string]config.Secret) (f filter) {
	var forms []string
	for _, secret := range secrets {
		if len(secret) >= shortestSecret {
			forms = append(forms, formsOf(string(secret))...)
		}
	}
	// The longest comes first, since one secret may be a part of another.
	slices.SortFunc(forms, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	for _, form := range slices.Compact(forms) {
		var pattern strings.Builder
		for _, r := range form {
			pattern.WriteString(spellings(r))
		}
		f = append(f, regexp.MustCompile(pattern.String()))
	}
	return f
}

// formsOf returns a text as it is and in Base64, where it looks different at each of three offsets.
func formsOf(text string) []string {
	forms := []string{text}
	for offset := range 3 {
		padded := append(make([]byte, offset), text...)
		from, to := (offset*8+5)/6, len(padded)*8/6 // the digits that depend on the text alone
		forms = append(forms, base64.StdEncoding.EncodeToString(padded)[from:to],
			base64.URLEncoding.EncodeToString(padded)[from:to])
	}
	return forms
}

// spellings returns a pattern for a character, as it is or escaped for a string literal, a URL or
// HTML. Programs differ in which characters they escape, except for ASCII letters and digits.
func spellings(r rune) string {
	if r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r)) {
		return string(r)
	}
	var units, octets string
	for _, u := range utf16.Encode([]rune{r}) {
		units += fmt.Sprintf(`\\+u%04x`, u)
	}
	for _, b := range []byte(string(r)) {
		octets += fmt.Sprintf(`(?:%%|\\+x)%02x`, b)
	}
	escapes := []string{units, octets, fmt.Sprintf(`&#0*%d;|&#x0*%[1]x;`, r)}
	if name, ok := escapeNames[r]; ok {
		escapes = append(escapes, name)
	}
	return `(?:(?i:` + strings.Join(escapes, "|") + `)|\\*` + regexp.QuoteMeta(string(r)) + `)`
}

// escapeNames has patterns for the escapes that are not made of a character's code.
var escapeNames = map[rune]string{' ': `\+`, '\n': `\\+n`, '\r': `\\+r`, '\t': `\\+t`,
	'&': "&amp;", '<': "&lt;", '>': "&gt;", '"': "&quot;", '\'': "&apos;"}

// bytes returns b without secrets.
func (f filter) bytes(b []byte) []byte {
	for _, secret := range f {
		if secret.Match(b) {
			b = secret.ReplaceAllLiteral(b, []byte(config.Hidden))
		}
	}
	return b
}

// text returns s without secrets.
func (f filter) text(s string) string { return string(f.bytes([]byte(s))) }

// error returns err without secrets in its text.
func (f filter) error(err error) error {
	if err == nil || f.text(err.Error()) == err.Error() {
		return err
	}
	return &filteredError{err, f.text(err.Error())}
}

type filteredError struct {
	err  error
	text string
}

func (e *filteredError) Error() string { return e.text }
func (e *filteredError) Unwrap() error { return e.err }

// observed returns a context whose observer of exchanges, if it has one, gets no secrets.
func (f filter) observed(ctx context.Context) context.Context {
	observe := exchange.Observer(ctx)
	if observe == nil {
		return ctx
	}
	return exchange.WithObserver(ctx, func(e exchange.Exchange) {
		e.Request, e.Answer, e.Err = f.text(e.Request), f.text(e.Answer), f.error(e.Err)
		observe(e)
	})
}

// writer returns a writer to w that removes secrets. It misses a secret that is split between two
// calls of Write.
func (f filter) writer(w io.Writer) io.Writer { return filteredWriter{f, w} }

type filteredWriter struct {
	filter
	w io.Writer
}

func (w filteredWriter) Write(p []byte) (int, error) {
	if _, err := w.w.Write(w.bytes(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// filteredRecorder records without secrets. A short secret, such as 1234, may equal a value of the
// workload by chance. If a client sends it before any answer contains it, it is such a value, and
// stays in the history, since checkers compare values.
type filteredRecorder struct {
	harness.Recorder
	secrets  filter
	byChance map[*regexp.Regexp]bool // of the secrets that were in a client's operation
}

// recorder records to rec without secrets.
func (f filter) recorder(rec harness.Recorder) harness.Recorder {
	return filteredRecorder{rec, f, map[*regexp.Regexp]bool{}}
}

// toHide returns the secrets in the value of op that must not be recorded.
func (r filteredRecorder) toHide(op *history.Op) (found filter) {
	for _, secret := range r.secrets {
		if !secret.Match(op.Value) && !secret.MatchString(op.Key) {
			continue
		}
		if _, seen := r.byChance[secret]; !seen && op.Process.IsClient() {
			r.byChance[secret] = op.Type == history.Invoke
		}
		if !op.Process.IsClient() || !r.byChance[secret] {
			found = append(found, secret)
		}
	}
	return found
}

// jsonText finds the strings in JSON, and the colon after those that are keys.
var jsonText = regexp.MustCompile(`"(?:[^"\\]|\\.)*"\s*:?`)

// Append implements the harness's Recorder.
func (r filteredRecorder) Append(op history.Op) error {
	if f := r.toHide(&op); f != nil {
		op.Value = jsonText.ReplaceAllFunc(op.Value, func(text []byte) []byte {
			if text[len(text)-1] == ':' {
				return text
			}
			end := bytes.LastIndexByte(text, '"')
			return slices.Concat(text[:1], f.bytes(text[1:end]), text[end:])
		})
	}
	op.Error = r.secrets.text(op.Error)
	return r.Recorder.Append(op)
}
