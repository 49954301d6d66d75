package resultfiles

import (
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// SaveCoverage writes code coverage to dir, and returns its summary, which is nil for an empty set.
// A write error is added to the summary's Problems instead of being returned, since coverage never
// changes an exit code.
func SaveCoverage(dir string, set *coverage.Set) *coverage.Summary {
	summary := set.Summary()
	if summary == nil {
		return nil
	}
	if err := set.Save(dir, output.Write); err != nil {
		summary.Problems = append(summary.Problems, "the profiles could not be saved: "+err.Error())
	}
	return summary
}
