package knownissue

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// cover returns the issues that excuse any of the fields in which a read differs, and the fields
// that none excuses. An issue without fields excuses all, also if they are not known.
func (k Issues) cover(fields []string) (used Issues, uncovered []string) {
	uncovered = cause.Fields("").With(fields...).Paths() // as offered entries have them
	for _, i := range k {
		rest := slices.DeleteFunc(slices.Clone(uncovered), i.coversField)
		if len(rest) < len(uncovered) || len(fields) == 0 {
			used, uncovered = append(used, i), rest
		}
		if len(uncovered) == 0 {
			break
		}
	}
	return used, uncovered
}

func (i *issue) coversField(field string) bool {
	return len(i.Fields) == 0 ||
		slices.ContainsFunc(i.Fields, func(p api.Path) bool { return p.MatchesField(field) })
}
