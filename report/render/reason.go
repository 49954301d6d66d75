package render

import "github.com/raftcheck/raftcheck/internal/stdext/collect"

// Reason groups the items, such as faults or runs, that have the same explanation, so that a report
// can print the explanation once.
type Reason struct {
	Why   string
	Names []string
}

// AddReason records that the explanation why applies to the item name, and returns the updated
// list.
func AddReason(all []Reason, why, name string) []Reason {
	r := collect.FindOrAdd(&all, Reason{Why: why}, func(r Reason) bool { return r.Why == why })
	r.Names = append(r.Names, name)
	return all
}
