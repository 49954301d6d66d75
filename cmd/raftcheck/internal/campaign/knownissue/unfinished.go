package knownissue

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// Unexplained returns the problems of an unfinished, invalid run that are no known issues, and that
// the final reads cannot turn into known issues. system is the name of the system in its suite. The
// tallies do not change, and calls may overlap with those of other methods.
func (k Issues) Unexplained(system string, r *report.Report) []failure.Problem {
	k = k.active(r, system, "")
	_, problems, _ := k.match(judged(r))
	return slices.DeleteFunc(problems, func(p failure.Problem) bool {
		return p.Known != "" || slices.ContainsFunc(k, func(i *issue) bool {
			return cause.Confusable(p.Failure(), failure.NameOf(strings.ToLower(i.Failure))) ||
				cause.Confusable(p.Failure(), failure.NameOf(strings.ToLower(i.Finding)))
		})
	})
}
