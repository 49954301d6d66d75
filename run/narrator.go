package run

import (
	"fmt"
	"log/slog"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

// narrator turns what a step of a run says and logs into events without secrets.
type narrator struct {
	secrets secretFilter
	watch   Watch
	log     *slog.Logger
}

func newNarrator(s *Spec, level slog.Level, watch Watch) narrator {
	secrets := newSecretFilter(s.secretValues()...)
	records := slog.NewJSONHandler(secrets.wrapWriter(recordWriter(watch)),
		&slog.HandlerOptions{Level: slog.LevelDebug})
	return narrator{secrets, watch,
		slog.New(slog.NewMultiHandler(records, userHandler(watch, level, secrets)))}
}

// recordWriter sends each write as an [Event.LogRecord].
type recordWriter Watch

func (w recordWriter) Write(record []byte) (int, error) {
	Watch(w).send(Event{LogRecord: string(record)})
	return len(record), nil
}

// say sends an [Event.Message].
func (n narrator) say(format string, args ...any) {
	n.watch.send(Event{Message: n.secrets.Text(fmt.Sprintf(format, args...))})
}

// sayAlways sends an [Event.Notice]. It hides no secrets, since that could garble the name of the
// run's data. The caller must filter text that comes from the store.
func (n narrator) sayAlways(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	n.log.Debug(text)
	n.watch.send(Event{Notice: text})
}

// newStopwatch returns a stopwatch for the phases of one step. Until stop is called, the step has a
// share in the CPU time of this process.
func (n narrator) newStopwatch() (_ *timing.Stopwatch, stop func()) {
	share := cputime.NewShare()
	return &timing.Stopwatch{OwnCPU: share.Times,
		Tell: func(activity string) { n.watch.send(Event{Activity: activity}) }}, share.Close
}
