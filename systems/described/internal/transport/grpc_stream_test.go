package transport

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
)

func TestSilenceEndsALogOnlyAfterALongWait(t *testing.T) {
	const second = time.Second
	for _, c := range []struct {
		name              string
		toEnd             bool
		left, delay, want time.Duration
	}{
		{"a read that may end anywhere", false, 3 * second, 0, second},
		{"a read of a whole log", true, 3 * second, 0, 3*second - healthCheckTime},
		{"little time is left", true, second / 2, 0, second},
		{"less time is left than the last stream needed", true, 2 * second, 4 * second, 5 * second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.left)
			defer cancel()
			if c.toEnd {
				ctx, _ = exchange.WithReadToEnd(ctx)
			}
			if got := (&GRPC{streamDelay: c.delay}).silenceLimit(ctx); got != c.want {
				t.Errorf("%s: got %v, want %v", c.name, got, c.want)
			}
		})
	}
}
