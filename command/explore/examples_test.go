package explore

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

func TestEachVariantOfAFailureKeepsARun(t *testing.T) {
	for class, format := range map[string]string{
		"node died":      "It ended with exit code 1, and:\n  ERROR %s at index %d\n  FATAL cannot start",
		"node panicked":  `n1 printed at 1 s: {"msg":"cannot start","reason":"%s","index":%d}`,
		"does not start": "The cluster did not start. From the log:\n  error: %s at index %d",
		"unavailable":    "No write succeeded. Clients tried:\n  9 x write on n1: %s at index %d",
	} {
		var kept []bool
		s := Search{Ended: func(r Run) { kept = append(kept, r.Keep) }}
		fail := func(why string) {
			v := check.Verdict{Results: []check.Result{broken("c", class)}}
			v.Results[0].Findings[0].Text = fmt.Sprintf(format, why, len(kept))
			v.Upgrade() // derives the fields from the text
			s.recordRun(Run{Result: resultOf(check.Invalid, v.Results...)})
		}
		for _, why := range []string{"torn", "torn", "torn", "torn", "empty", "empty"} {
			fail(why)
		}
		want := []bool{true, true, true, false, true, false}
		if len(s.Failures) != 1 || !slices.Equal(kept, want) {
			t.Errorf("%s: kept %v with %d failures, want %v with one", class, kept, len(s.Failures), want)
		}
		for n := range maxVariants {
			fail(strings.Repeat("x", n+1))
		}
		if kept[len(kept)-1] {
			t.Errorf("%s: more than %d variants were kept", class, maxVariants)
		}
	}
}

func TestAValidRunIsKeptForANewNotice(t *testing.T) {
	var examples exampleRuns
	var kept []bool
	for _, message := range []string{"take snapshot", "take snapshot", "drop segment"} {
		row := night.Run{Outcome: failure.Valid, Notices: notice.List{{Message: message}}}
		kept = append(kept, examples.IsExample(&row, failure.Run{}))
	}
	if want := []bool{true, false, true}; !slices.Equal(kept, want) {
		t.Errorf("kept %v, want %v", kept, want)
	}
}
