package failure

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// Selection selects problems. The zero value selects all.
type Selection struct {
	// Only and Checker, if they are set, restrict it to one failure and to one checker.
	Only    cause.ID `json:"only,omitzero"`
	Checker string   `json:"checker,omitempty"`
	// Except lists failures that it leaves out.
	Except []cause.ID `json:"except,omitempty"`
}

// Has reports whether s selects a problem.
func (s *Selection) Has(p *Problem) bool {
	return (s.Only.IsZero() || p.reproduces(s.Only)) && (s.Checker == "" || s.Checker == p.Checker) &&
		!slices.Contains(s.Except, p.Failure())
}
