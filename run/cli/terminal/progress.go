package terminal

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"
)

const (
	// barInterval is the time between updates of the bar, and logInterval between lines in a log.
	barInterval = time.Second
	logInterval = time.Minute
	// barMargin keeps the bar from wrapping, even when the terminal echoes "^C" after it.
	barMargin = 3
)

// Progress shows the elapsed and remaining time, the runs and the failures of a whole command: as a
// bar in the last line of a terminal, or else as a line every minute. It shows nothing until it has
// a deadline or a task. Calls may overlap. The zero value counts, but never prints.
type Progress struct {
	out   io.Writer
	width func() int // returns the width of the terminal, or 0 if out is a log

	mu sync.Mutex // guards the fields below, and all output
	status
	barVisible bool // the bar is on the screen
	midLine    bool // other output, such as a question, has not ended its line
}

// NewProgress returns the progress of a command that begins now. All other output of the command
// must go through [Progress.Guard].
func NewProgress(stdout, stderr io.Writer) *Progress {
	p := &Progress{out: stderr, width: func() int { return 0 }, status: status{began: time.Now()}}
	// If stdout is a pipe, its reader (such as tee) may write to the terminal at any time. That would
	// garble a bar, so plain lines are printed instead.
	if Is(stderr) && !isPipe(stdout) {
		p.width = func() int { return Width(stderr) }
	}
	return p
}

type progressKey struct{}

// Start shows the progress until ctx ends or stop is called. When stop returns, the bar is gone.
// [ProgressOf] finds p in the returned context.
func (p *Progress) Start(ctx context.Context) (_ context.Context, stop func()) {
	printerCtx, cancel := context.WithCancel(ctx)
	interval, show := logInterval, p.log
	if p.width() > 0 {
		interval, show = barInterval, p.draw
	}
	var printer sync.WaitGroup
	printer.Go(func() {
		for tick := time.Tick(interval); ; {
			select {
			case <-printerCtx.Done():
				p.locked(p.erase)
				return
			case <-tick:
				p.locked(show)
			}
		}
	})
	return context.WithValue(ctx, progressKey{}, p), func() {
		cancel()
		printer.Wait()
	}
}

// ProgressOf returns the progress of the command to which ctx belongs, or else a zero value.
func ProgressOf(ctx context.Context) *Progress {
	if p, ok := ctx.Value(progressKey{}).(*Progress); ok {
		return p
	}
	return &Progress{}
}

// Guard returns a writer whose output to w appears above the bar.
func (p *Progress) Guard(w io.Writer) io.Writer { return guardedWriter{p, w} }

// guardedWriter erases the bar before each write, and draws it again afterwards.
type guardedWriter struct {
	progress *Progress
	to       io.Writer
}

// Write implements [io.Writer].
func (g guardedWriter) Write(b []byte) (int, error) {
	p := g.progress
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.barVisible {
		p.erase()
		defer p.draw()
	}
	if len(b) > 0 {
		p.midLine = b[len(b)-1] != '\n'
	}
	return g.to.Write(b)
}

func (p *Progress) locked(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}

func (p *Progress) log() {
	if p.active && !p.midLine {
		fmt.Fprintln(p.out, p.line())
	}
}

func (p *Progress) draw() {
	if p.active && !p.midLine {
		fmt.Fprint(p.out, "\r"+p.bar(max(p.width()-barMargin, 0))+"\x1b[K")
		p.barVisible = true
	}
}

func (p *Progress) erase() {
	if p.barVisible {
		fmt.Fprint(p.out, "\r\x1b[K")
		p.barVisible = false
	}
}

func isPipe(w io.Writer) bool {
	f, ok := fileOf(w)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) != 0
}
