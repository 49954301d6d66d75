package knownissue

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Unexplained returns the problems of an invalid run in progress that are certain to be new. It
// leaves out known issues, and problems that may still turn into known issues: the final reads may
// show that a stale read is a lost update. system is the name of the system in its suite.
// Unexplained does not count the issues as seen, and may be called concurrently with other methods.
func (k Issues) Unexplained(system string, r *runreport.Report) []failure.Problem {
	k = k.active(r, system, "")
	_, problems, _ := k.match(evidenceOf(r))
	return slices.DeleteFunc(problems, func(p failure.Problem) bool {
		isConfusable := func(name cause.ID) bool {
			return cause.Confusable(p.Failure(), cause.NewID(strings.ToLower(name.Kind), ""))
		}
		return p.Known != "" || slices.ContainsFunc(k, func(i *issue) bool {
			return isConfusable(i.failure) || isConfusable(i.finding)
		})
	})
}
