package run

import (
	"context"
	"io"
	"slices"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// secretFilter takes secrets out of the store's text when a run receives it, and out of the files
// that grow during the run: the logs and the history. [secret.Output] filters all other files.
type secretFilter struct{ secret.Filter }

func newSecretFilter(values ...string) secretFilter {
	return secretFilter{secret.NewFilter(values...)}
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
	for _, value := range s.Config.Secrets {
		values = append(values, string(value))
	}
	return values
}

// redactError returns err without secrets in its text.
func (f secretFilter) redactError(err error) error {
	if err == nil || f.Text(err.Error()) == err.Error() {
		return err
	}
	return &filteredError{err, f.Text(err.Error())}
}

type filteredError struct {
	err  error
	text string
}

func (e *filteredError) Error() string { return e.text }
func (e *filteredError) Unwrap() error { return e.err }

// wrapObserver returns a context whose observer of exchanges, if it has one, gets no secrets.
func (f secretFilter) wrapObserver(ctx context.Context) context.Context {
	observe := exchange.Observer(ctx)
	if observe == nil {
		return ctx
	}
	return exchange.WithObserver(ctx, func(e exchange.Exchange) {
		e.Request, e.Answer, e.Err = f.Text(e.Request), f.Text(e.Answer), f.redactError(e.Err)
		e.FailedTemplate = f.Text(e.FailedTemplate)
		observe(e)
	})
}

// wrapWriter returns a writer to w that removes secrets. Each write must be a whole record of a
// log.
func (f secretFilter) wrapWriter(w io.Writer) io.Writer { return filteredWriter{f, w} }

type filteredWriter struct {
	secretFilter
	w io.Writer
}

func (w filteredWriter) Write(p []byte) (int, error) {
	if _, err := w.w.Write(w.Record(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// filteredRecorder records without secrets. A short secret, such as 1234, may equal a value of the
// workload by chance. If a client sends that value before any response contains it, the workload
// must have generated it. It then stays in the history, since checkers compare values.
type filteredRecorder struct {
	harness.Recorder
	secrets secretFilter
	// isCoincidence has an entry for each secret that has appeared in a client's operation. The entry
	// is true if the secret first appeared in an invocation.
	isCoincidence map[*secret.Pattern]bool
}

// wrapRecorder records to rec without secrets.
func (f secretFilter) wrapRecorder(rec harness.Recorder) harness.Recorder {
	return filteredRecorder{rec, f, map[*secret.Pattern]bool{}}
}

// toHide returns the secrets in the value of op that must not be recorded.
func (r filteredRecorder) toHide(op *history.Op) (found secret.Filter) {
	for _, p := range r.secrets.Filter {
		if !p.Match(op.Value) && !p.Match([]byte(op.Key)) {
			continue
		}
		if _, seen := r.isCoincidence[p]; !seen && op.Process.IsClient() {
			r.isCoincidence[p] = op.Type == history.Invoke
		}
		if !op.Process.IsClient() || !r.isCoincidence[p] {
			found = append(found, p)
		}
	}
	return found
}

// Append implements the harness's Recorder.
func (r filteredRecorder) Append(op history.Op) error {
	if f := r.toHide(&op); f != nil {
		op.Value = f.Values(op.Value)
	}
	op.Error, op.Redirects = r.secrets.Text(op.Error), slices.Clone(op.Redirects)
	for i := range op.Redirects {
		op.Redirects[i].Error = r.secrets.Text(op.Redirects[i].Error)
	}
	return r.Recorder.Append(op)
}
