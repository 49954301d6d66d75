package explore

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

const (
	// maxExamples is the number of runs that are kept for each set of failures.
	maxExamples = 3
	// maxVariants bounds the runs that are kept for the variants of one failure.
	maxVariants = 10
	// maxNotices bounds the runs that are kept for one kind of notice.
	maxNotices = 20
)

// exampleRuns chooses the runs that are kept. The zero value has seen no run.
type exampleRuns struct {
	runsPerSet map[string]int            // how many runs had each set of failures
	variants   map[cause.ID][]string     // by failure, the variants of the kept runs
	keptRuns   map[cause.ID]int          // by failure, the runs that had a new variant
	notices    map[string][]string       // by kind, the messages in the notices of the kept runs
	alwaysSent map[cause.ID]cause.Writes // by failure, the writes that all of its runs have sent
}

// IsExample counts a run, and reports whether to keep it. It keeps the first few runs with each set
// of failures, and the first run with each notice or each variant of a failure (see
// [failure.Run.Variants]). It also keeps a run that lacks a write; see [exampleRuns.addWrites].
//
// The whole set matters, and not only the failure that is nearest to the cause. The other failures
// of a run may be mere effects, but they may also be the only sign of a rare bug.
func (e *exampleRuns) IsExample(row *night.Run, evidence failure.Run) bool {
	if e.runsPerSet == nil {
		*e = exampleRuns{map[string]int{}, map[cause.ID][]string{}, map[cause.ID]int{},
			map[string][]string{}, map[cause.ID]cause.Writes{}}
	}
	set := row.Outcome.String() + row.FailureSet() + failure.Reason(row.Problems).String()
	for _, p := range row.Causes() { // the same failures may be effects in one run, and not in another
		set = fmt.Sprintf("%s\n%s", set, p.Failure())
	}
	e.runsPerSet[set]++
	hasNewNotice := e.addNotices(row)
	lacksWrite := e.addWrites(row)
	isAmongFirst := row.Outcome != failure.Valid && e.runsPerSet[set] <= maxExamples
	return e.addVariants(evidence) || hasNewNotice || lacksWrite || isAmongFirst
}

// addWrites records which of the store's own writes preceded a run's failures. It reports whether a
// failure occurred without a write that all its earlier runs had sent. That may be a second bug.
func (e *exampleRuns) addWrites(row *night.Run) (lacksWrite bool) {
	for _, p := range row.Causes() {
		always, isSeen := e.alwaysSent[p.Failure()]
		if !isSeen {
			always = p.Sent
		}
		lacksWrite = lacksWrite || !p.Sent.Includes(always)
		e.alwaysSent[p.Failure()] = always.Intersect(p.Sent)
	}
	return lacksWrite
}

// addNotices records the notices of a run, and reports whether any is new.
func (e *exampleRuns) addNotices(row *night.Run) (isNew bool) {
	for _, n := range row.Notices {
		if seen := e.notices[n.Kind()]; len(seen) < maxNotices && !slices.Contains(seen, n.Message) {
			e.notices[n.Kind()] = append(seen, n.Message)
			isNew = true
		}
	}
	return isNew
}

// addVariants records the variants of a run's failures, and reports whether any is new. It ignores
// failures that are effects of other failures.
func (e *exampleRuns) addVariants(r failure.Run) (isNew bool) {
	for _, p := range failure.Causes(r.Problems) {
		name := p.Failure()
		newVariants := slices.DeleteFunc(r.Variants(name),
			func(v string) bool { return slices.Contains(e.variants[name], v) })
		if len(newVariants) > 0 && e.keptRuns[name] < maxVariants {
			e.keptRuns[name]++
			e.variants[name] = append(e.variants[name], newVariants...)
			isNew = true
		}
	}
	return isNew
}
