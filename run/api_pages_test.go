package run

import (
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// firstPage is the response of a [listStore] whose list has further pages, which cannot be read.
type firstPage struct{ Items []int }

func TestAListWithUnreadPagesIsNotCompared(t *testing.T) {
	isLong := func(s *listStore, c listCall) bool { return c.Name == "last" && len(s.faults) > 0 }
	onN2 := func(s *listStore, c listCall) bool { return isLong(s, c) && c.node == "n2" }
	for _, c := range []struct {
		n2   any
		want check.Validity
	}{
		{firstPage{[]int{1, 2}}, check.Unknown},
		{firstPage{[]int{1}}, check.Unknown},
		{map[string]any{"Items": []int{1, 2, 3}}, check.Unknown},
		{map[string]any{"Items": []int{1}}, check.Invalid},
		{firstPage{[]int{2}}, check.Invalid},
	} {
		res := runPasts(t, 1, when(isLong, firstPage{[]int{1, 2}}, nil), when(onN2, c.n2, nil))
		summary := resultNamed(res, api.SameResponses).Summary
		isNamed := strings.Contains(summary, "last ("+string(api.NextPageUnknown))
		if res.Checked.Verdict != c.want || !isNamed && c.want == check.Unknown {
			t.Errorf("n2 has %+v: got %v: %s; %s", c.n2, res.Checked.Verdict, res.Report.Why, summary)
		}
	}
}

// Each of these followers forwards reads until it is cut off.
func TestAFollowerMustShowItsOwnState(t *testing.T) {
	isCutOff := func(_ *listStore, c listCall) bool {
		return c.Name == "last" && !c.isLeader && !c.hasLeader
	}
	for reason, s := range map[string]*listStore{
		"responded otherwise": {respond: when(isCutOff, "empty", nil)},
		"was slow": {delay: func(c listCall) time.Duration {
			return map[bool]time.Duration{true: 200 * time.Millisecond}[isCutOff(nil, c)]
		}},
	} {
		res := runList(t, s, storySpec(t, s, "[{send: add}, compare, {fault: partition-majority, "+
			"target: follower, for: 2s}, {heal: partition-majority}, {send: add}, compare]"))
		tally, _ := api.ParseTally(resultNamed(res, api.RequestsWork).Details)
		wantSame := map[string]int{"was slow": 1}[reason] // the response that it gave again
		got := resultNamed(res, api.SameResponses)
		if got.Validity == check.Invalid || tally.Reads[0].Same != wantSame ||
			!strings.Contains(got.Summary, reason) {
			t.Errorf("%s: got %v: %s; %+v", reason, got.Validity, got.Summary, tally.Reads[0])
		}
	}
}
