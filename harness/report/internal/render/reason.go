package render

import "github.com/raftcheck/raftcheck/internal/stdext/collect"

// Reason is a reason, with the names of all the things that it applies to.
type Reason struct {
	Why   string
	Names []string
}

// ByReason adds name to the entry of all with the reason why, and creates that entry if needed.
func ByReason(all []Reason, why, name string) []Reason {
	r := collect.FindOrAdd(&all, Reason{Why: why}, func(r Reason) bool { return r.Why == why })
	r.Names = append(r.Names, name)
	return all
}
