package suite

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/report"
)

func TestDueControls(t *testing.T) {
	for _, c := range []struct {
		why, setup string
		third      report.ControlResult
		accepted   bool
		want       string
	}{
		{"the oldest is next", "same", report.ControlNoticed, false, "b"},
		{"the setup has changed", "other", report.ControlNoticed, false, "a b c"},
		{"there was no time", "same", report.ControlUndecided, false, "c b"},
		{"it was missed", "same", report.ControlMissed, false, "c b"},
		{"the miss is accepted", "same", report.ControlMissed, true, "b"},
	} {
		latest := []report.Control{
			{Name: "a", Setup: "same", Ran: time.Unix(1, 0), Result: report.ControlAllowed},
			{Name: "b", Setup: "same", Ran: time.Unix(2, 0), Result: report.ControlNoticed},
			{Name: "c", Setup: "same", Ran: time.Unix(3, 0), Result: c.third, Accepted: c.accepted},
		}
		if got := strings.Join(dueControls(latest, c.setup), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.why, got, c.want)
		}
	}
}
