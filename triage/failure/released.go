package failure

import (
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/former"
)

// addFormerNames sets [Problem.Formerly] for problems of a broken promise.
func (r *Run) addFormerNames(problems []Problem) {
	all := r.brokenPromises()
	for i := range problems {
		p := &problems[i]
		for _, f := range r.FindingsOf(*p) {
			was := former.ID(causeFinding(f), all, r.Nodes)
			if was.Kind != "" && was.Match(p.Failure()) < cause.Covers {
				p.Formerly = was
				break
			}
		}
	}
}

// assumedCause stands in for a missing [Problem.Cause], so that stored nights keep their failures.
// It returns the first earlier failure that may cause p, or else p's own failure. A stale read
// never explains a lost update.
func assumedCause(all []Problem, p *Problem) cause.ID {
	for i := 0; i < len(all) && all[i].Failure() != p.Failure(); i++ {
		if o := &all[i]; MayCause(o, p) && !cause.MayAppearAs(p.Failure(), o.Failure()) {
			return o.Failure()
		}
	}
	return p.Failure()
}

// MayCause reports whether earlier releases took a problem for the cause of another, by rank alone.
func MayCause(p, effect *Problem) bool {
	return CompareCauses(p, effect) <= 0 && cause.Explains(p.Failure(), effect.Failure()) &&
		!OfOtherRequests(p, effect)
}
