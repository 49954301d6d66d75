package wait

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestALongWaitAsksRarelyAndEndsSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			takes, late time.Duration
			calls       int
		}{{3 * time.Millisecond, 0, 3}, {time.Second, Interval, 60}, {time.Minute, 1200e6, 300}} {
			began, calls := time.Now(), 0
			err := Until(t.Context(), time.Millisecond, func() bool {
				calls++
				return time.Since(began) >= c.takes
			})
			if late := time.Since(began) - c.takes; err != nil || late > c.late || calls > c.calls {
				t.Errorf("a wait of %v ended %v late, after %d calls: %v", c.takes, late, calls, err)
			}
		}
	})
}

func TestAWaitEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	why := errors.New("interrupted")
	if err := Until(ctx, time.Hour, func() bool { cancel(why); return false }); !errors.Is(err, why) {
		t.Errorf("got %v, want %v", err, why)
	}
}

func TestASleepEndsOnTimeOrWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		began := time.Now()
		for _, want := range []time.Duration{2 * time.Second, 3 * time.Second} {
			Sleep(ctx, 2*time.Second)
			if got := time.Since(began); got != want {
				t.Errorf("awake after %v, want %v", got, want)
			}
		}
	})
}
