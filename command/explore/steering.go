package explore

import (
	"math/rand/v2"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Needs names the store's own writes and the kinds of fault without which a failure does not occur.
type Needs struct{ Writes, Faults []string }

// One run in unsteeredOneIn avoids nothing, since another bug may need the same writes and faults.
const unsteeredOneIn = 4

// chooseAvoided returns what the next run goes without: one thing that each of [Search.Frequent]
// needs. That is a write if possible, since more bugs share a fault than a write.
func (s *Search) chooseAvoided() (avoided Needs) {
	rng := rand.New(rand.NewPCG(s.Space.Base.Seed+2, uint64(s.Generated)))
	if oneIn(rng, unsteeredOneIn) {
		return avoided
	}
	for _, n := range s.Frequent {
		switch writes := slices.DeleteFunc(slices.Clone(n.Writes), s.Space.suppliesIDs); {
		case len(writes) > 0:
			avoided.Writes = collect.AppendUnique(avoided.Writes, oneOf(rng, writes...))
		case len(n.Faults) > 0 && !s.Space.isFixed("faults"):
			avoided.Faults = collect.AppendUnique(avoided.Faults, oneOf(rng, n.Faults...))
		}
	}
	return avoided
}

// suppliesIDs reports whether other requests may depend on the named write.
func (s Space) suppliesIDs(write string) bool {
	description := capability.Of(s.System).API
	return description != nil && slices.ContainsFunc(description.Writes,
		func(t api.Template) bool { return t.Name == write && len(t.Captures) > 0 })
}
