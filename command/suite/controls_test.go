package suite

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/triage/night"
)

func TestDueControls(t *testing.T) {
	for _, c := range []struct {
		why, setup string
		third      night.ControlResult
		accepted   bool
		want       string
	}{
		{"the oldest is next", "same", night.ControlNoticed, false, "b"},
		{"the setup has changed", "other", night.ControlNoticed, false, "a b c"},
		{"there was no time", "same", night.ControlUndecided, false, "c b"},
		{"it was missed", "same", night.ControlMissed, false, "c b"},
		{"the miss is accepted", "same", night.ControlMissed, true, "b"},
	} {
		latest := []night.Control{
			{Name: "a", Setup: "same", Ran: time.Unix(1, 0), Result: night.ControlAllowed},
			{Name: "b", Setup: "same", Ran: time.Unix(2, 0), Result: night.ControlNoticed},
			{Name: "c", Setup: "same", Ran: time.Unix(3, 0), Result: c.third, Accepted: c.accepted},
		}
		if got := strings.Join(dueControls(latest, c.setup), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.why, got, c.want)
		}
	}
}
