package failure

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestOnlyANewFailureCountsHoweverItsRunEnds(t *testing.T) {
	withVerdict := func(v check.Validity) Run { return NewRun(v, nil, nil, "") }
	invalid := withVerdict(check.Invalid)
	known := invalid.WithKnown(nil, nil, check.Valid)
	endings := [4]Ending{{}, {Cut: true}, {Error: "no logs"}, {Cut: true, Error: "no logs"}}
	for name, c := range map[string]struct {
		run  Run
		want [4]Outcome
	}{
		"invalid":   {invalid, [4]Outcome{Invalid, Invalid, Invalid, Invalid}},
		"known":     {known, [4]Outcome{Known, NotRun, Failed, NotRun}},
		"valid":     {withVerdict(check.Valid), [4]Outcome{Valid, NotRun, Failed, NotRun}},
		"unchecked": {Run{}, [4]Outcome{Unknown, NotRun, Failed, NotRun}},
	} {
		for i, end := range endings {
			if got := c.run.Ended(end).Outcome; got != c.want[i] {
				t.Errorf("%s, with %+v: got %v, want %v", name, end, got, c.want[i])
			}
		}
	}
}
