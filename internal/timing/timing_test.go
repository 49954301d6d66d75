package timing

import (
	"testing"
	"time"
)

func TestALimitFollowsThePaceOfTheStore(t *testing.T) {
	const s = time.Second
	auto := Limit{Value: 10 * s, Auto: true}
	for _, c := range []struct {
		name                  string
		limit                 Limit
		election, start, want time.Duration
	}{
		{"a fast store gets less than the cap", auto, s / 2, s, 5 * s},
		{"the cap holds", auto, s, 4 * s, 10 * s},
		{"without an election timeout the cap is the limit", auto, 0, s, 10 * s},
		{"slow elections exceed the cap", auto, 9 * s, s, 36 * s},
		{"a limit that equals the cap is kept", Limit{Value: 10 * s}, s / 2, s, 10 * s},
		{"a slow start extends a limit", Limit{Value: 12 * s}, s, 10 * s, 24 * s},
		{"a limit allows four elections", Limit{Value: s}, s, s, 4 * s},
		{"zero is no limit", Limit{}, 9 * s, s, 0},
	} {
		if got := c.limit.For(Store{Start: c.start, Election: c.election}); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

// Otherwise the nemesis would heal a fault before the outage that it causes could be proved.
func TestAFaultIsHeldLongerThanAnOutageMayLast(t *testing.T) {
	got := New(Settings{Recovery: Limit{Value: time.Second}, Availability: Limit{Value: time.Minute}},
		Store{})
	if got.Faults.Hold <= time.Minute {
		t.Errorf("a fault is held for %v, want more than a minute", got.Faults.Hold)
	}
}
