package run

import (
	"bytes"
	"context"
	"io"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/deploy"
	"github.com/raftcheck/raftcheck/internal/exchange"
)

// filter takes secret values out of text: what nodes write, what is logged, and the
// history. Everything that raftcheck saves or prints of a run comes from these three sources or
// from the settings, which hold no secrets.
type filter []*secretPattern

// shortestSecret is the length of the shortest value that is looked for. A shorter one would be
// found in words and numbers that have nothing to do with it.
const shortestSecret = 4

func newFilter(secrets ...string) (f filter) {
	var forms []string
	for _, secret := range secrets {
		if len(secret) >= shortestSecret {
			forms = append(forms, formsOf(secret)...)
		}
	}
	slices.Sort(forms)
	chars := map[rune]charPattern{}
	for _, form := range slices.Compact(forms) {
		f = append(f, newSecretPattern(form, chars))
	}
	return f
}

// secretValues returns the values of the secret options, and the secrets of a Compose file.
func (s *Spec) secretValues() (values []string) {
	if d := deploy.Of(s.System); d != nil {
		values = d.Secrets()
	}
	return append(values, s.secretOptions()...)
}

// secretOptions returns the values of the secret options.
func (s *Spec) secretOptions() (values []string) {
	for _, secret := range s.Config.Secrets {
		values = append(values, string(secret))
	}
	return values
}

// bytes returns whole lines or values without secrets. Checkers read the result, so words that
// merely occur in a secret stay.
func (f filter) bytes(b []byte) []byte { return hide(b, f.find(b)) }

// text returns a message without secrets, and without their beginnings and endings. A message may
// quote text that was cut where the secrets are not known: in an adapter, an agent or the store.
func (f filter) text(s string) string {
	if len(f) == 0 {
		return s
	}
	b := []byte(s)
	spans := f.find(b)
	for _, secret := range f {
		spans = append(append(spans, secret.beginnings(b)...), secret.endings(b)...)
	}
	return string(hide(b, spans))
}

// find returns the start and end offsets of the whole secrets in b.
func (f filter) find(b []byte) (spans [][]int) {
	for _, secret := range f {
		spans = append(spans, secret.FindAllIndex(b, -1)...)
	}
	return spans
}

// hide returns b with [config.Hidden] in place of the spans, which may overlap.
func hide(b []byte, spans [][]int) (hidden []byte) {
	if len(spans) == 0 {
		return b
	}
	slices.SortFunc(spans, slices.Compare)
	done := 0
	for _, span := range spans {
		if span[0] >= done {
			hidden = append(append(hidden, b[done:span[0]]...), config.Hidden...)
		}
		done = max(done, span[1])
	}
	return append(hidden, b[done:]...)
}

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
		e.FailedTemplate = f.text(e.FailedTemplate)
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
	if _, err := io.WriteString(w.w, w.text(string(p))); err != nil {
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
	byChance map[*secretPattern]bool // of the secrets that were in a client's operation
}

// recorder records to rec without secrets.
func (f filter) recorder(rec harness.Recorder) harness.Recorder {
	return filteredRecorder{rec, f, map[*secretPattern]bool{}}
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
	op.Error, op.Redirects = r.secrets.text(op.Error), slices.Clone(op.Redirects)
	for i := range op.Redirects {
		op.Redirects[i].Error = r.secrets.text(op.Redirects[i].Error)
	}
	return r.Recorder.Append(op)
}
