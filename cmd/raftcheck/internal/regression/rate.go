package regression

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/harness/config"
)

// Rate says that Failed of Runs runs showed a failure.
type Rate struct{ Failed, Runs int }

func (r Rate) String() string { return fmt.Sprintf("%d of %d", r.Failed, r.Runs) }

// rateText matches "7 of 10" and "7/10".
var rateText = regexp.MustCompile(`^(\d{1,6})\s*(?:of|/)\s*(\d{1,6})$`)

func (r *Rate) read(s config.Setting) error {
	text, err := s.Text()
	if err != nil {
		return err
	}
	if m := rateText.FindStringSubmatch(text); m != nil {
		r.Failed, _ = strconv.Atoi(m[1]) // both are short numbers
		r.Runs, _ = strconv.Atoi(m[2])
	}
	if r.Failed < 1 || r.Failed > r.Runs {
		return s.Errorf("%q: want how many runs failed, and of how many, such as 7 of 10", text)
	}
	return nil
}

// missLimit is the largest acceptable probability that a build with the bug passes.
const missLimit = 0.01

// RunsNeeded returns how many runs it takes to miss the failure less than once in a hundred times,
// or 0 if no run failed.
//
// A few runs measure a rate only roughly, and one minus that rate to the power of n would be too
// hopeful: after 10 of 10 it would say that one run is enough. So the probability that the next run
// passes follows Laplace's rule of succession, which also counts the runs that have passed since.
func (r Rate) RunsNeeded() (n int) {
	for miss := 1.0; r.Failed > 0 && miss >= missLimit && n < campaign.MaxRuns; n++ {
		miss *= float64(r.Runs-r.Failed+n+1) / float64(r.Runs+n+2)
	}
	return n
}
