package check

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Promise is what a built-in checker declares about the promise that it checks.
type Promise struct {
	// Term is the standard name, from the Raft paper if possible; see [Result.Term]. SelfExplanatory
	// says that [Result.Property] would only repeat the term.
	Term            string
	SelfExplanatory bool
	Kind            Kind
	// Section is the heading under which the page of a run shows the promise.
	Section string
	// Timed says that the findings depend on the limits for outages.
	Timed bool

	perGroup   bool // the promise holds for each Raft group by itself
	readsFiles bool // violations may show only in files other than the history; see [Preserve]
}

// The values of [Promise.Section].
const (
	DataSection    = "Data"
	ServiceSection = "Service"
	RaftSection    = "Raft's rules"
)

// PromiseOf returns the promise of a checker by its name, which is all that a saved result has. A
// user's checker is taken to check the safety of data.
func PromiseOf(checker string) Promise {
	if p, ok := declaredPromises()[checker]; ok {
		return p
	}
	p := otherPromises[checker]
	if strings.HasPrefix(checker, "trace-") { // a rule of another version
		p.Section = RaftSection
	}
	p.Kind, p.Section = cmp.Or(p.Kind, Safety), cmp.Or(p.Section, DataSection)
	return p
}

// builtIn is a checker of this package.
type builtIn interface{ promise() Promise }

var declaredPromises = sync.OnceValue(func() map[string]Promise {
	all := map[string]Promise{}
	for _, c := range slices.Concat(Stock(), Traces(), []Checker{CrashStates{}, Reexecution(nil)}) {
		all[c.Name()] = c.(builtIn).promise()
	}
	return all
})

// otherPromises describes the checkers of workloads and standbys, which this package cannot import.
var otherPromises = map[string]Promise{
	"linearizability":   {Term: "linearizability", SelfExplanatory: true},
	"transactions":      {Term: "strict serializability", SelfExplanatory: true},
	"snapshots":         {Term: "strict serializability"},
	"versions":          {Term: "monotonic versions"},
	"lease":             {Term: "leases", Timed: true},
	"lock":              {Term: "mutual exclusion"},
	"standbys":          {Term: "replica consistency"},
	"standby-reads":     {Term: "reads from standbys"},
	api.SameResponses:   {Term: "same responses on all nodes", SelfExplanatory: true},
	api.StateSurvives:   {Term: "durable state"},
	api.SameAsReference: {Term: "same responses as a calm cluster", SelfExplanatory: true},
	api.StatedPromises:  {Term: "stated promises"},
	api.RequestsWork:    {Term: "working requests", Kind: Liveness, Section: ServiceSection},
	"traces":            {Section: RaftSection},
	"rotation":          {Section: ServiceSection},
	"membership": {Term: "availability during membership changes", SelfExplanatory: true,
		Kind: Liveness, Section: ServiceSection},
}
