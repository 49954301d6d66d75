package campaign

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func TestTheDeadlineCutsRunsThatHang(t *testing.T) {
	for verdict, wantEnded := range map[check.Validity]int{check.Invalid: 2, check.Unknown: 0} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			c := &Campaign{AtOnce: 2, Until: time.Now().Add(61 * time.Second)}
			ctx, stop := terminal.NewProgress(&out, &out).Start(t.Context())
			c.measure, c.do = always, func(ctx context.Context, q run.Request) run.Result {
				q.Watch(run.Event{Activity: "waiting for n1 to serve"})
				<-ctx.Done()
				return run.Result{Checked: checkedAs(verdict), Cut: timing.IsCut(ctx)}
			}
			ended, dropped := 0, 0
			err := c.Run(ctx, func() (*Job, error) {
				return &Job{Ended: func(run.Result) { ended++ },
					Interrupted: func(run.Result) { dropped++ }}, nil
			})
			if stop(); err != nil {
				t.Fatal(err)
			}
			if late := time.Since(c.Until); ended != wantEnded || ended+dropped != 2 || late != 0 {
				t.Errorf("%v: %d runs ended and %d were dropped, %v late", verdict, ended, dropped, late)
			}
			want := "1m00s elapsed, 0 runs, 0 invalid, waiting for n1 to serve\n"
			if got := out.String(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// checkedAs returns a run of which only the verdict is known.
func checkedAs(verdict check.Validity) failure.Run { return failure.NewRun(verdict, nil, nil, "") }
