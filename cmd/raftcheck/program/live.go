package program

import (
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
)

// live shows the progress of a run: on a terminal as one line that updates itself, otherwise as a
// new line now and then.
type live struct {
	out      io.Writer
	quiet    bool
	terminal bool
	limit    time.Duration

	mu    sync.Mutex // guards the fields below
	drawn bool       // the last line on the terminal is the progress
	last  time.Duration
	prev  harness.Progress
	began time.Duration // start of the clients on the clock of the run
	works bool          // clients have started
	since map[string]time.Duration

	activity      string // see [run.Watch]
	activityBegan time.Time
	silence       *time.Timer // fires after a while without output; nil unless a run is watched
}

func newLive(out io.Writer, quiet bool, limit time.Duration) *live {
	return &live{out: out, quiet: quiet, limit: limit, since: map[string]time.Duration{},
		terminal: terminal.Is(out)}
}

// watch returns the callbacks for a run, and shows its log from level on.
func (l *live) watch(level slog.Level) run.Watch {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.quiet {
		l.silence = time.AfterFunc(longestSilence, l.breakSilence)
	}
	return run.Watch{
		Say: func(text string) { l.say("%s", text) }, Progress: l.progress, Anomaly: l.anomaly,
		Activity: l.setActivity, Log: l, Level: level,
	}
}

// longestSilence is the time without output after which a run says what it is doing.
const longestSilence = plainProgressInterval * 3 / 2

func (l *live) setActivity(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if text != l.activity {
		l.activity, l.activityBegan = text, time.Now()
	}
}

// breakSilence prints what the run is doing in a phase that reports no progress.
func (l *live) breakSilence() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.silence != nil {
		l.erase()
		fmt.Fprintln(l.out, l.activitySoFar())
		l.notePrinted()
	}
}

// activitySoFar says what the run is doing, and for how long it has done that.
func (l *live) activitySoFar() string {
	return fmt.Sprintf("%s (%v so far)", l.activity, time.Since(l.activityBegan).Round(time.Second))
}

// noticeableWait is the time after which a wait replaces the progress of the work.
const noticeableWait = 2 * time.Second

// notePrinted starts the wait for the next silence.
func (l *live) notePrinted() {
	if l.silence != nil {
		l.silence.Reset(longestSilence)
	}
}

// Write prints log lines above the progress.
func (l *live) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.erase()
	l.notePrinted()
	return l.out.Write(b)
}

// say prints a line above the progress.
func (l *live) say(format string, args ...any) {
	if !l.quiet {
		fmt.Fprintln(l, terminal.Sanitize(fmt.Sprintf(format, args...)))
	}
}

// anomaly prints the first violation as soon as it is found.
func (l *live) anomaly(f *check.Finding) {
	l.say("first anomaly: %s. %s", cause.Title(f.Class, f.Node, f.Summary()), f.Summary())
}

// erase removes the progress from the terminal.
func (l *live) erase() {
	if l.drawn {
		fmt.Fprint(l.out, "\r\x1b[K")
		l.drawn = false
	}
}

// plainProgressInterval is the time between two lines of progress without a terminal.
const plainProgressInterval = 10 * time.Second

// progress shows the current state of the run.
func (l *live) progress(p harness.Progress) {
	if l.quiet {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if p.Phase == "work" && !l.works {
		l.works, l.began, l.last = true, p.At, p.At
	}
	if p.TimeLimit > 0 { // a slow cluster gets more time
		l.limit = p.TimeLimit.Round(time.Millisecond)
	}
	l.noteFaults(p)
	if !l.terminal && p.At-l.last < plainProgressInterval {
		return
	}
	line := l.line(p)
	l.notePrinted()
	l.last, l.prev = p.At, p
	if !l.terminal {
		fmt.Fprintln(l.out, line)
		return
	}
	if width := terminal.Width(l.out); width > 0 && len(line) >= width {
		line = line[:width-1]
	}
	l.erase()
	fmt.Fprint(l.out, line)
	l.drawn = true
}

// line describes the state of the run: its time, throughput, leader and faults.
func (l *live) line(p harness.Progress) string {
	rate := 0.0
	if dt := p.At - l.prev.At; dt > 0 {
		rate = float64(p.Ok-l.prev.Ok) / dt.Seconds()
	}
	parts := []string{l.stage(p), fmt.Sprintf("%.0f ok/s", rate)}
	if !p.Leaderless {
		parts = append(parts, leaderOf(p))
	}
	if p.Primary != "" {
		parts = append(parts, string(p.Primary)+" is primary")
	} else if p.HasPrimary {
		parts = append(parts, "no primary")
	}
	return strings.Join(append(parts, l.faults(p)), "  ")
}

// stage returns what the run waits for, its phase, or how long clients have worked.
func (l *live) stage(p harness.Progress) string {
	worked := (p.At - l.began).Round(time.Second)
	switch {
	case l.activity != "" && l.activity != run.Working &&
		time.Since(l.activityBegan) >= noticeableWait:
		return l.activitySoFar()
	case p.Phase == "heal": // which lasts until the cluster has recovered
		return l.activity
	case p.Phase == "final" || p.Phase == "done":
		return "final reads"
	case worked > l.limit:
		return fmt.Sprintf("%v over the time limit, %s", worked-l.limit, l.activity)
	case !l.terminal:
		return fmt.Sprintf("%v of %v", worked, l.limit)
	}
	const wide = 20
	done := int(wide * worked / max(l.limit, 1))
	return fmt.Sprintf("[%s%s] %v of %v", strings.Repeat("#", done), strings.Repeat("-", wide-done),
		worked, l.limit)
}

// noteFaults records when each active fault began. It must see every progress, printed or not, or
// two faults of the same name would look like one long fault.
func (l *live) noteFaults(p harness.Progress) {
	for name := range l.since {
		if !slices.Contains(p.Broken, name) {
			delete(l.since, name)
		}
	}
	for _, name := range p.Broken {
		if _, known := l.since[name]; !known {
			l.since[name] = p.At
		}
	}
}

// faults lists the active faults, and how long each has been active.
func (l *live) faults(p harness.Progress) string {
	if len(p.Broken) == 0 {
		return "no fault"
	}
	var all []string
	for _, name := range p.Broken {
		if d := (p.At - l.since[name]).Round(time.Second); d > 0 {
			name += fmt.Sprintf(" for %v", d)
		}
		all = append(all, name)
	}
	return "fault: " + strings.Join(all, ", ")
}

func leaderOf(p harness.Progress) string {
	if p.Leader == "" {
		return "no leader"
	}
	if p.Term == 0 { // the store does not report it
		return string(p.Leader) + " leads"
	}
	return fmt.Sprintf("%s leads term %d", p.Leader, p.Term)
}

// stop removes the progress from the terminal.
func (l *live) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.erase()
	if l.silence != nil {
		l.silence.Stop()
		l.silence = nil
	}
}
