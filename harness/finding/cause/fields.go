package cause

import (
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Fields is a set of paths at which the responses to a read differ, such as "jobs.id, jobs.state".
// It is a string, so that it can be compared with ==. It is no part of an [ID], since the fields of
// one bug vary from run to run.
type Fields string

// With returns the set with these paths added.
func (f Fields) With(paths ...string) Fields {
	return Fields(strings.Join(collect.Distinct(append(f.Paths(), paths...)), ", "))
}

// Paths returns the sorted paths.
func (f Fields) Paths() []string {
	if f == "" {
		return nil
	}
	return strings.Split(string(f), ", ")
}
