package run

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// secretFilter takes secrets out of the store's text when a run receives it, and out of the files
// that grow during the run: the logs and the history. [secret.Output] filters all other files.
type secretFilter struct {
	known   secret.Filter // before the run
	learned *secret.Learned
}

func newSecretFilter(values ...string) secretFilter {
	return secretFilter{secret.NewFilter(values...), secret.NewLearned()}
}

// of returns a filter of all secrets that text may contain.
func (f secretFilter) of(text []byte) secret.Filter {
	return append(f.learned.For(text), f.known...)
}

// Bytes is [secret.Filter.Bytes].
func (f secretFilter) Bytes(b []byte) []byte { return f.of(b).Bytes(b) }

// Text is [secret.Filter.Text].
func (f secretFilter) Text(s string) string { return f.of([]byte(s)).Text(s) }

// secretValues returns the values of the secret options, and the secrets from the environment.
func (s *Spec) secretValues() []string {
	return append(catalog.SecretsOfEnvironment(&s.Config, s.System), s.secretOptions()...)
}

// secretOptions returns the values of the secret options.
func (s *Spec) secretOptions() (values []string) {
	for _, value := range s.Config.Secrets {
		values = append(values, string(value))
	}
	return values
}

// redactError returns err without secrets in its text.
func (f secretFilter) redactError(err error) error { return secret.Error(err, f.Text) }

// listen returns a context from which the run learns secrets, and passes them on as events. Its
// exchanges reach [Attendant.Observe] without secrets.
func (r *activeRun) listen(ctx context.Context) context.Context {
	f := r.secrets
	ctx = secret.WithListener(ctx, func(value string) {
		f.learned.Add(value)
		r.watch.send(Event{Secret: value})
	})
	if r.Observe == nil {
		return ctx
	}
	return exchange.WithObserver(ctx, func(e exchange.Exchange) {
		e.Request, e.Answer, e.Err = f.Text(e.Request), f.Text(e.Answer), f.redactError(e.Err)
		e.FailedTemplate = f.Text(e.FailedTemplate)
		r.Observe(e)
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
	if _, err := w.w.Write(w.of(p).Record(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// cleanLogs overwrites the learned secrets in the logs in dir. A node may log a token before the
// response that carries it arrives.
func (f secretFilter) cleanLogs(dir string) (err error) {
	if f.learned.IsEmpty() {
		return nil
	}
	entries, _ := os.ReadDir(dir) // it is missing if no node has started
	for _, e := range entries {
		if ext := filepath.Ext(e.Name()); ext == ".log" || ext == ".txt" {
			err = errors.Join(err, f.cleanLog(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// cleanLog changes a log in place: the times of its lines are saved by offset, and it may grow.
func (f secretFilter) cleanLog(path string) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	lines := bufio.NewReader(file)
	for offset := int64(0); err == nil; {
		var line []byte
		if line, err = lines.ReadBytes('\n'); f.learned.For(line).InPlace(line) {
			_, err = file.WriteAt(line, offset)
		}
		offset += int64(len(line))
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(err, file.Close())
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
	for _, p := range r.secrets.known {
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

// errorKind matches the beginnings of errors that checkers read. They stay, even if a secret has
// the same words.
var errorKind = regexp.MustCompile(
	`^(` + history.Unreadable("") + `|` + history.OwnTrouble("") + `|status \d+:)`)

// Append implements the harness's Recorder.
func (r filteredRecorder) Append(op history.Op) error {
	if f := r.toHide(&op); f != nil {
		op.Value = f.Values(op.Value)
	}
	// Last words must read as in the log. A line may have been cut before its token was known.
	isCut := op.Process == history.Observer && bytes.Contains(op.Value, []byte("…"))
	if learned := r.secrets.learned; op.F == history.LastWords || isCut {
		op.Value = learned.For(op.Value).Record(op.Value)
	} else {
		op.Value = learned.Values(op.Value)
	}
	kind := errorKind.FindString(op.Error)
	if hidden := r.secrets.Text(op.Error); strings.HasPrefix(hidden, kind) {
		op.Error = hidden
	} else {
		op.Error = kind + r.secrets.Text(op.Error[len(kind):])
	}
	op.Redirects = slices.Clone(op.Redirects)
	for i := range op.Redirects {
		op.Redirects[i].Error = r.secrets.Text(op.Redirects[i].Error)
	}
	return r.Recorder.Append(op)
}
