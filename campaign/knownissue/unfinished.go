package knownissue

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// MayExplain reports whether a problem of a run in progress is a known issue, or may still become
// one: the final reads may show that a stale read is a lost update. The run must come from
// [Issues.Apply]. MayExplain may be called concurrently with other methods.
func (k Issues) MayExplain(run *failure.Run, p *failure.Problem) bool {
	isConfusable := func(name cause.ID) bool {
		return cause.Confusable(p.Failure(), cause.NewID(strings.ToLower(name.Kind), ""))
	}
	return p.Known != "" || slices.ContainsFunc(k.active(run), func(i *issue) bool {
		return isConfusable(i.failure) || isConfusable(i.finding)
	})
}
