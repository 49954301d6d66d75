package timing

import (
	"testing"
	"time"
)

func TestALimitDependsOnlyOnSettings(t *testing.T) {
	const s = time.Second
	auto := Limit{Value: 10 * s, Auto: true}
	for _, c := range []struct {
		name           string
		limit          Limit
		election, want time.Duration
	}{
		{"a fast store gets less than the cap", auto, s / 2, 5 * s},
		{"the cap holds", auto, 2 * s, 10 * s},
		{"without an election timeout the cap is the limit", auto, 0, 10 * s},
		{"slow elections raise the cap", auto, 20 * s, 80 * s},
		{"a limit that equals the cap is kept", Limit{Value: 10 * s}, s / 2, 10 * s},
		{"slow elections do not raise the user's limit", Limit{Value: 45 * s}, 20 * s, 45 * s},
		{"zero is no limit", Limit{}, 9 * s, 0},
	} {
		for _, start := range []time.Duration{s, time.Minute} {
			got := New(Settings{Recovery: c.limit, Availability: c.limit},
				Store{Start: start, Boot: start, Election: c.election})
			if got.RecoveryLimit != c.want || got.AvailabilityLimit != c.want {
				t.Errorf("%s, after a start of %v: got %v and %v, want %v", c.name, start,
					got.RecoveryLimit, got.AvailabilityLimit, c.want)
			}
		}
	}
}

func TestWaitsLeaveTimeToBootAndToExceedTheLimit(t *testing.T) {
	const boot, limit = 2 * time.Minute, 10 * time.Second
	got := New(Settings{Recovery: Limit{Value: limit}}, Store{Start: boot})
	for name, wait := range map[string]time.Duration{
		"hold": got.Faults.Hold, "service": got.ServiceWait(), "read-only": got.ReadOnlyWait(),
		"heal": got.HealWait(), "quiescence": got.QuiescenceWait(), "catch-up": got.CatchUpWait(),
	} {
		if wait <= boot+limit {
			t.Errorf("%s: got %v, want more than %v", name, wait, boot+limit)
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
