package suite

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// listed returns the state, the title and the number of runs of each failure.
func listed(s *Suite) (all []string) {
	for _, f := range s.Sum() {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %s in %d", f.State, f.Title, f.Shown)))
	}
	return all
}

func TestTwoBugsAreTwoFailures(t *testing.T) {
	for _, c := range []struct {
		why, builds string
		nights      []string
		want        []string
	}{
		{"a stale read returns no value that was never written", "v1 v2",
			[]string{"stale_read stale_read", "stale_read,garbage stale_read,garbage"},
			[]string{"new phantom value in 2", "still failing stale read in 2"}},
		{"lost updates begin with a later build than stale reads", "v1 v2",
			[]string{"stale_read stale_read", "stale_read lost_update,stale_read lost_update"},
			[]string{"new lost update in 2", "still failing stale read in 2"}},
		{"stale reads and lost updates never occur in one run", "v1",
			[]string{"stale_read stale_read lost_update"},
			[]string{"stale read in 2", "lost update in 1"}},
		{"lost updates are fixed, with too few runs to compare their share", "v1 v1 v2",
			[]string{"lost_update,stale_read lost_update stale_read ok ok ok",
				"lost_update,stale_read lost_update stale_read ok ok ok",
				"stale_read " + strings.Repeat("ok ", 15)},
			[]string{"still failing stale read in 1", "fixed lost update in 0"}},
		{"lost updates end, and stale reads go on", "v1 v2",
			[]string{strings.Repeat("lost_update,stale_read lost_update stale_read ", 4),
				strings.Repeat("stale_read ", 12)},
			[]string{"still failing stale read in 12", "fixed lost update in 0"}},
		{"stale reads become far more frequent", "v1 v2",
			[]string{"stale_read " + strings.Repeat("lost_update,stale_read lost_update ", 6),
				"lost_update " + strings.Repeat("stale_read ", 12)},
			[]string{"still failing stale read in 12", "still failing lost update in 1"}},
	} {
		got := listed(nightsOf(t, strings.Fields(c.builds), c.nights...))
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got)\n%s", c.why, d)
		}
	}
}

// TestOneBugIsOneFailure has a store that loses writes. Whether a run proves the loss, or only
// shows an old value, depends on its workload and on chance.
func TestOneBugIsOneFailure(t *testing.T) {
	const (
		lost  = "lost_update lost_update,stale_read lost_update stale_read "
		stale = "lost_update,stale_read stale_read stale_read stale_read "
	)
	for _, c := range []struct {
		why, builds string
		nights      []string
		want        string
	}{
		{"on the first night", "", []string{lost}, "lost update in 4"},
		{"after a good night", "v1 v2", []string{"ok ok", lost}, "new lost update in 4"},
		{"the name stays if stale reads become the majority", "v1 v2 v3", []string{lost, stale, stale},
			"still failing lost update in 4"},
		{"the name stays if the same build proves a loss later", "v1 v1",
			[]string{"stale_read stale_read", lost}, "still failing stale read in 4"},
	} {
		got := listed(nightsOf(t, strings.Fields(c.builds), c.nights...))
		if d := cmp.Diff([]string{c.want}, got); d != "" {
			t.Errorf("%s (-want +got)\n%s", c.why, d)
		}
	}
}
