package terminal

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// status is what a [Progress] shows.
type status struct {
	active          bool // there has been a deadline or a task
	began, deadline time.Time
	tasks           []*Task // in progress, the oldest first

	finishedRuns, invalidRuns, undecidedRuns int

	failures    int           // see [Progress.SetFailures]
	counts      *night.Counts // see [Progress.SetCounts]
	resumedRuns int           // the part of counts that an earlier command made

	expectedRuns int           // runs that have yet to end
	activeRuns   int           // runs in progress
	parallelism  int           // runs that were in progress when the latest run began
	runTime      time.Duration // of all runs that have ended
	lastEnd      time.Time     // when the latest run ended
}

// SetDeadline sets the end of the command's budget. The zero time means that there is no budget.
func (p *Progress) SetDeadline(at time.Time) {
	p.locked(func() { p.deadline, p.active = at, true })
}

// ExpectRuns says that up to n more runs will end. Without a deadline, the remaining time is
// estimated from that number.
func (p *Progress) ExpectRuns(n int) { p.locked(func() { p.expectedRuns = n }) }

// SetCounts shows the runs of a night as its reports count them. Call it before the first run too.
func (p *Progress) SetCounts(c night.Counts) {
	p.locked(func() {
		if p.counts == nil {
			p.resumedRuns = c.Made()
		}
		p.counts = &c
	})
}

// SetFailures sets the number of distinct failures in the runs of [Progress.SetCounts].
func (p *Progress) SetFailures(n int) { p.locked(func() { p.failures = n }) }

// Task is a run or other long work in progress.
type Task struct {
	progress *Progress
	isRun    bool
	began    time.Time
	activity string
}

// Doing shows long work outside of runs, such as a build, until done is called.
func (p *Progress) Doing(activity string) (done func()) {
	t := &Task{progress: p, activity: activity}
	p.locked(t.add)
	return func() { p.locked(t.remove) }
}

// BeginRun records the start of a run.
func (p *Progress) BeginRun() *Task {
	t := &Task{progress: p, isRun: true, began: time.Now(), activity: "starting"}
	p.locked(func() {
		t.add()
		p.activeRuns++
		p.parallelism = p.activeRuns
	})
	return t
}

// SetActivity says what the run is doing, which is shown if runs take long to end.
func (t *Task) SetActivity(text string) { t.progress.locked(func() { t.activity = text }) }

// End counts the run, unless its outcome is [failure.NotRun].
func (t *Task) End(outcome failure.Outcome) {
	p := t.progress
	p.mu.Lock()
	defer p.mu.Unlock()
	t.remove()
	p.activeRuns--
	switch {
	case outcome == failure.NotRun:
		return
	case outcome == failure.Invalid:
		p.invalidRuns++
	case !outcome.HasVerdict():
		p.undecidedRuns++
	}
	p.finishedRuns++
	p.expectedRuns--
	p.runTime += time.Since(t.began)
	p.lastEnd = time.Now()
}

func (t *Task) add() {
	p := t.progress
	p.tasks, p.active = append(p.tasks, t), true
	p.midLine = false // the user's response has ended the line of a question
}

func (t *Task) remove() {
	t.progress.tasks = slices.DeleteFunc(t.progress.tasks, func(o *Task) bool { return o == t })
}

// remaining returns the time that is left and its description, which is empty if it is not known.
func (s *status) remaining() (left time.Duration, text string) {
	if !s.deadline.IsZero() {
		if left = time.Until(s.deadline); left <= 0 {
			return 0, "finishing"
		}
		return left, shortDuration(left) + " left"
	}
	if s.expectedRuns <= 0 || s.finishedRuns == 0 {
		return 0, ""
	}
	// The remaining runs are made in rounds of s.parallelism runs. Assume that the current round
	// began when the latest run ended.
	mean := s.runTime / time.Duration(s.finishedRuns)
	rounds := time.Duration((s.expectedRuns + s.parallelism - 1) / s.parallelism)
	if left = rounds*mean - min(time.Since(s.lastEnd), mean); left == 0 {
		return 0, "" // the last runs take longer than usual
	}
	return left, "up to about " + shortDuration(left) + " left"
}

// parts returns the phrases of the status, the most important first.
func (s *status) parts() []string {
	_, left := s.remaining()
	parts := []string{shortDuration(time.Since(s.began)) + " elapsed", left}
	if s.counts != nil {
		parts = append(parts, phrase.Count(s.failures, "failure"), s.counts.String())
		if n := s.resumedRuns + s.finishedRuns - s.counts.Made(); n > 0 {
			parts = append(parts, phrase.Count(n, "control or follow-up run"))
		}
	} else if s.finishedRuns+s.activeRuns > 0 {
		parts = append(parts, phrase.Count(s.finishedRuns, "run"), fmt.Sprint(s.invalidRuns, " invalid"))
		if s.undecidedRuns > 0 {
			parts = append(parts, fmt.Sprint(s.undecidedRuns, " without a verdict"))
		}
	}
	return slices.DeleteFunc(append(parts, s.activity()), func(s string) bool { return s == "" })
}

// activity returns, in ASCII, the activity of the oldest task that is worth showing, or "". A run
// is shown only if it has lasted long and no other run has ended recently.
func (s *status) activity() string {
	const longWait = 45 * time.Second
	for _, t := range s.tasks {
		if !t.isRun || min(time.Since(t.began), time.Since(s.lastEnd)) >= longWait {
			quoted := strconv.QuoteToASCII(t.activity)
			return Sanitize(quoted[1 : len(quoted)-1])
		}
	}
	return ""
}

func (s *status) line() string { return strings.Join(s.parts(), ", ") }

// bar returns the status in at most width columns. It begins with a bar if the remaining time is
// known, and leaves out the phrases that do not fit.
func (s *status) bar(width int) string {
	const textWidth, fewestCells, mostCells = 65, 5, 30
	line, parts := "", s.parts()
	if left, text := s.remaining(); text != "" && width-textWidth >= fewestCells {
		cells, elapsed := min(width-textWidth, mostCells), time.Since(s.began)
		done := int(time.Duration(cells) * elapsed / max(elapsed+left, 1))
		line = "[" + strings.Repeat("#", done) + strings.Repeat("-", cells-done) + "] "
	}
	for len(line+strings.Join(parts, ", ")) > width {
		parts = parts[:len(parts)-1]
	}
	return line + strings.Join(parts, ", ")
}

// shortDuration formats d in its two largest units: "45s", "2m05s", "1h30m".
func shortDuration(d time.Duration) string {
	switch d = d.Round(time.Second); {
	case d >= time.Hour:
		return fmt.Sprintf("%dh%02dm", d/time.Hour, d%time.Hour/time.Minute)
	case d >= time.Minute:
		return fmt.Sprintf("%dm%02ds", d/time.Minute, d%time.Minute/time.Second)
	}
	return d.String()
}
