package program

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

// runDisplay shows the progress of a run: on a terminal as one line that updates itself, otherwise
// as a new line now and then.
type runDisplay struct {
	out        io.Writer
	quiet      bool
	isTerminal bool
	timeLimit  time.Duration

	mu          sync.Mutex // guards the fields below
	lineVisible bool       // the last line on the terminal is the progress
	lastShownAt time.Duration
	lastShown   harness.Progress
	workBegan   time.Duration            // start of the clients on the clock of the run
	workStarted bool                     // clients have started
	faultBegan  map[string]time.Duration // by the name of each active fault

	activity      string // see [run.Event]
	activityBegan time.Time
	idleTimer     *time.Timer // fires after a while without output; nil unless a run is watched
}

func newRunDisplay(out io.Writer, quiet bool, limit time.Duration) *runDisplay {
	return &runDisplay{out: out, quiet: quiet, timeLimit: limit,
		faultBegan: map[string]time.Duration{}, isTerminal: terminal.Is(out)}
}

// watch starts the display, and returns the receiver of the events of its run.
func (d *runDisplay) watch() run.Watch {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.quiet {
		d.idleTimer = time.AfterFunc(maxIdleTime, d.printActivity)
	}
	return d.show
}

func (d *runDisplay) show(e run.Event) {
	switch {
	case e.Message != "" || e.Notice != "":
		d.say("%s%s", e.Message, e.Notice)
	case e.Log != "":
		fmt.Fprint(d, e.Log)
	case e.Activity != "":
		d.setActivity(e.Activity)
	case e.Progress != nil:
		d.progress(*e.Progress)
	case e.Anomaly != nil:
		d.anomaly(e.Anomaly)
	}
}

// maxIdleTime is the time without output after which a run says what it is doing.
const maxIdleTime = plainProgressInterval * 3 / 2

func (d *runDisplay) setActivity(text string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if text != d.activity {
		d.activity, d.activityBegan = text, time.Now()
	}
}

// printActivity prints what the run is doing in a phase that reports no progress.
func (d *runDisplay) printActivity() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.idleTimer != nil {
		d.erase()
		fmt.Fprintln(d.out, d.activitySoFar())
		d.resetIdleTimer()
	}
}

// activitySoFar says what the run is doing, and for how long it has done that.
func (d *runDisplay) activitySoFar() string {
	return fmt.Sprintf("%s (%v so far)", d.activity, time.Since(d.activityBegan).Round(time.Second))
}

// noticeableWait is how long a run must wait for something before the display shows that wait
// instead of the progress bar.
const noticeableWait = 2 * time.Second

// resetIdleTimer is called after any output. The caller holds d.mu.
func (d *runDisplay) resetIdleTimer() {
	if d.idleTimer != nil {
		d.idleTimer.Reset(maxIdleTime)
	}
}

// Write prints log lines above the progress.
func (d *runDisplay) Write(b []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.erase()
	d.resetIdleTimer()
	return d.out.Write(b)
}

// say prints a line above the progress.
func (d *runDisplay) say(format string, args ...any) {
	if !d.quiet {
		fmt.Fprintln(d, terminal.Sanitize(fmt.Sprintf(format, args...)))
	}
}

// anomaly prints the first violation as soon as it is found.
func (d *runDisplay) anomaly(f *check.Finding) {
	d.say("first anomaly: %s. %s", cause.Title(f.Class, f.Node, f.Summary()), f.Summary())
}

// erase removes the progress from the terminal.
func (d *runDisplay) erase() {
	if d.lineVisible {
		fmt.Fprint(d.out, "\r\x1b[K")
		d.lineVisible = false
	}
}

// plainProgressInterval is the time between two lines of progress without a terminal.
const plainProgressInterval = 10 * time.Second

// progress shows the current state of the run.
func (d *runDisplay) progress(p harness.Progress) {
	if d.quiet {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if p.Phase == "work" && !d.workStarted {
		d.workStarted, d.workBegan, d.lastShownAt = true, p.At, p.At
	}
	if p.TimeLimit > 0 { // a slow cluster gets more time
		d.timeLimit = p.TimeLimit.Round(time.Millisecond)
	}
	d.trackFaults(p)
	if !d.isTerminal && p.At-d.lastShownAt < plainProgressInterval {
		return
	}
	line := d.line(p)
	d.resetIdleTimer()
	d.lastShownAt, d.lastShown = p.At, p
	if !d.isTerminal {
		fmt.Fprintln(d.out, line)
		return
	}
	if width := terminal.Width(d.out); width > 0 && len(line) >= width {
		line = line[:width-1]
	}
	d.erase()
	fmt.Fprint(d.out, line)
	d.lineVisible = true
}

// line describes the state of the run: its time, throughput, leader and faults.
func (d *runDisplay) line(p harness.Progress) string {
	rate := 0.0
	if dt := p.At - d.lastShown.At; dt > 0 {
		rate = float64(p.Ok-d.lastShown.Ok) / dt.Seconds()
	}
	parts := []string{d.stage(p), fmt.Sprintf("%.0f ok/s", rate)}
	if !p.Leaderless {
		parts = append(parts, leaderOf(p))
	}
	if p.Primary != "" {
		parts = append(parts, string(p.Primary)+" is primary")
	} else if p.HasPrimary {
		parts = append(parts, "no primary")
	}
	return strings.Join(append(parts, d.faults(p)), "  ")
}

// stage returns what the run waits for, its phase, or how long clients have worked.
func (d *runDisplay) stage(p harness.Progress) string {
	worked := (p.At - d.workBegan).Round(time.Second)
	switch {
	case d.activity != "" && d.activity != run.Working &&
		time.Since(d.activityBegan) >= noticeableWait:
		return d.activitySoFar()
	case p.Phase == "heal": // which lasts until the cluster has recovered
		return d.activity
	case p.Phase == "final" || p.Phase == "done":
		return "final reads"
	case worked > d.timeLimit:
		return fmt.Sprintf("%v over the time limit, %s", worked-d.timeLimit, d.activity)
	case !d.isTerminal:
		return fmt.Sprintf("%v of %v", worked, d.timeLimit)
	}
	const barWidth = 20
	done := int(barWidth * worked / max(d.timeLimit, 1))
	return fmt.Sprintf("[%s%s] %v of %v", strings.Repeat("#", done),
		strings.Repeat("-", barWidth-done), worked, d.timeLimit)
}

// trackFaults records when each active fault began. It must see every update, printed or not, or
// two faults of the same name would look like one long fault.
func (d *runDisplay) trackFaults(p harness.Progress) {
	for name := range d.faultBegan {
		if !slices.Contains(p.Broken, name) {
			delete(d.faultBegan, name)
		}
	}
	for _, name := range p.Broken {
		if _, known := d.faultBegan[name]; !known {
			d.faultBegan[name] = p.At
		}
	}
}

// faults lists the active faults, and how long each has been active.
func (d *runDisplay) faults(p harness.Progress) string {
	if len(p.Broken) == 0 {
		return "no fault"
	}
	var all []string
	for _, name := range p.Broken {
		if age := (p.At - d.faultBegan[name]).Round(time.Second); age > 0 {
			name += fmt.Sprintf(" for %v", age)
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
func (d *runDisplay) stop() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.erase()
	if d.idleTimer != nil {
		d.idleTimer.Stop()
		d.idleTimer = nil
	}
}
