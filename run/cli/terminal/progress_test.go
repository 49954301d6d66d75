package terminal

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestALogGetsALineEveryMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		ctx, stop := NewProgress(&out, &out).Start(t.Context())
		p := ProgressOf(ctx)
		p.SetDeadline(time.Now().Add(150 * time.Second))
		built := p.Doing("building ä\x1b")
		time.Sleep(61 * time.Second)
		built()
		for _, o := range []failure.Outcome{failure.Invalid, failure.Unknown, failure.NotRun} {
			p.BeginRun().End(o)
		}
		time.Sleep(time.Minute)
		resumed := failure.Tally{failure.Valid: 5}
		p.SetCounts(night.Counts{Runs: resumed})
		p.SetCounts(night.Counts{Runs: resumed, Replays: failure.Tally{failure.Invalid: 1}})
		p.SetFailures(1)
		time.Sleep(time.Minute)
		stop()
		want := `1m00s elapsed, 1m30s left, building \u00e4\x1b
2m00s elapsed, 30s left, 2 runs, 1 invalid, 1 without a verdict
3m00s elapsed, finishing, 1 failure, 5 runs and 1 replay, 1 control or follow-up run
`
		if got := out.String(); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
}

func TestWithoutABudgetTheTimeIsEstimatedFromRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewProgress(io.Discard, io.Discard)
		p.ExpectRuns(10)
		first, second := p.BeginRun(), p.BeginRun()
		time.Sleep(30 * time.Second)
		first.End(failure.Valid)
		second.End(failure.Valid)
		want := "[##--------] 30s elapsed, up to about 2m00s left, 2 runs, 0 invalid"
		if got := p.bar(75); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		for width := range 120 {
			if got := p.bar(width); len(got) > width {
				t.Errorf("%q is wider than %d", got, width)
			}
		}
	})
}

func TestTheBarMakesWayForOutputAndEndsAtAnInterrupt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		p := NewProgress(&screen, &screen)
		p.width = func() int { return 15 }
		ctx, interrupt := context.WithCancel(t.Context())
		_, stop := p.Start(ctx)
		p.BeginRun()
		for _, text := range []string{"line\n", "half ", "a line\n"} {
			time.Sleep(1100 * time.Millisecond)
			fmt.Fprint(p.Guard(&screen), text)
		}
		time.Sleep(time.Second)
		interrupt()
		time.Sleep(time.Minute)
		fmt.Fprint(p.Guard(&screen), "end\n")
		stop()
		got := strings.NewReplacer("\r", "<", "\x1b[K", ">", " elapsed", "").Replace(screen.String())
		if want := "<1s><>line\n<1s><2s><>half a line\n<4s><>end\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
