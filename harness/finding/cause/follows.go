package cause

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// Sighting says when and where a finding shows that something went wrong.
type Sighting struct {
	Checker string `json:"checker"`
	Class   string `json:"class"`
	// From is the start of the finding's evidence. By the time To, the promise was broken.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Until is when the node was back with a new process, if the finding is about a process; else 0.
	Until time.Duration `json:"until_ns,omitempty"`
	// Nodes and Keys are the nodes and the keys that the evidence involves.
	Nodes []string `json:"nodes,omitempty"`
	Keys  []string `json:"keys,omitempty"`
	// Request names the store's own request that the finding is about, if any.
	Request string `json:"request,omitempty"`
}

// stage is a step on the way from a bug to what clients see. Stages form bit sets.
type stage int

const (
	brokenRule       stage = 1 << iota // a rule of Raft that protects the log was broken
	brokenReadRule                     // a read was served without confirming the leader
	brokenTimingRule                   // a rule of Raft that keeps the cluster available was broken
	damagedLog                         // nodes disagree on the replicated log or on its leader
	damagedState                       // the state machine of a node is wrong
	alarm                              // a process reported an error, which need not harm it
	fatalError                         // a process reported an error after which it usually aborts
	crash                              // a process ended by itself
	wrongWrite                         // clients saw that stored data is wrong
	wrongRead                          // a client got a wrong response, but the data may be intact
	outage                             // clients were not served, or too slowly
	leak                               // a resource is running out

	anomaly      = wrongWrite | wrongRead
	processError = alarm | fatalError | crash
)

// effects says which stages each stage can cause: at any later time, or only within soonAfter. A
// broken rule causes anomalies only through a damaged log or state. Otherwise a node that breaks a
// rule all the time would explain everything else that goes wrong.
var effects = map[stage]struct{ later, soon stage }{
	brokenRule:       {later: damagedLog | damagedState, soon: brokenRule | processError | outage},
	brokenReadRule:   {later: wrongRead, soon: brokenReadRule},
	brokenTimingRule: {soon: brokenTimingRule | outage},
	damagedLog: {later: damagedLog | damagedState,
		soon: brokenRule | processError | anomaly | outage},
	damagedState: {later: damagedState | anomaly},
	fatalError:   {soon: crash | outage},
	crash:        {soon: outage},
	wrongWrite:   {later: anomaly},
	wrongRead:    {soon: wrongRead},
	outage:       {soon: outage},
	leak:         {later: leak},
}

const (
	// soonAfter is the longest time between a cause and an effect that follows it directly.
	soonAfter = 2 * time.Second
	// clockSlack allows for the delay with which log lines and exits are noticed.
	clockSlack = 250 * time.Millisecond
)

// stageOf returns the stage of a class of findings. Most unlisted classes are those of workloads.
func stageOf(name string) stage {
	for _, group := range symptomGroups {
		if slices.Contains(group.classes, class.Class(name)) {
			return group.stage
		}
	}
	switch class.Class(name) {
	case class.ChangeOfMembersNeverEnds, class.ChangeNeverDone, class.NeverRests:
		return outage
	}
	if hasMessage(name) {
		return alarm
	}
	return wrongWrite
}

// The values of check.Result.BlockedBy.
const (
	BlockedByOutage  = "outage"
	BlockedByFailure = "failure"
)

// MayBlock reports whether findings of a class explain why another checker was blocked. Any class
// explains [BlockedByFailure]. Only an outage, a crash or a fatal error explains [BlockedByOutage].
func MayBlock(className, blockedBy string) bool {
	stopsService := stageOf(className)&(fatalError|crash|outage) != 0
	return blockedBy == BlockedByFailure || blockedBy == BlockedByOutage && stopsService
}

// Links returns for each failure of a run the index of the failure that it follows from, or -1. The
// failures are given by their sightings, the failure nearest to the root cause first. Links form no
// cycle: if each of two failures can follow from the other, the first is the cause.
func Links(failures [][]Sighting) []int {
	causes := slices.Repeat([]int{-1}, len(failures))
	isAncestor := func(ancestor, i int) bool {
		for i >= 0 && i != ancestor {
			i = causes[i]
		}
		return i == ancestor
	}
	for effect := range slices.Backward(failures) {
		for i := range failures {
			if !isAncestor(effect, i) && follows(failures[effect], failures[i]) {
				causes[effect] = i
				break
			}
		}
	}
	return causes
}

// follows reports whether there is evidence that one failure follows from another. Only the
// earliest sightings of effect count: a failure that began by itself is not an effect.
func follows(effect, cause []Sighting) bool {
	return slices.ContainsFunc(effect, func(e Sighting) bool {
		isLater := slices.ContainsFunc(effect, func(o Sighting) bool { return o.To+clockSlack < e.To })
		return !isLater && slices.ContainsFunc(cause, e.follows)
	})
}

// follows reports whether s is a possible effect of the cause, came after it, and involves the same
// part of the store.
func (s Sighting) follows(cause Sighting) bool {
	from, to := stageOf(cause.Class), stageOf(s.Class)
	possible := effects[from].later
	isSoon := s.From <= cause.To+soonAfter
	if isSoon {
		possible |= effects[from].soon
	}
	switch {
	case possible&to == 0 || s.To+clockSlack < cause.From:
		return false
	case s.Request != "" && cause.Request != "" && s.Request != cause.Request:
		return false // nothing in a run shows that two requests have the same bug
	case cause.Until > 0 && s.To > cause.Until: // s lasted beyond the restart of the process
		return false
	case IsOutage(cause.Class) && IsOutage(s.Class): // one outage has one state; see [State]
		return false
	case from == wrongWrite && to == wrongWrite && s.To+clockSlack < cause.To:
		return false // the evidence of a loss begins with the write, which may be long before the loss
	case (from|to)&damagedLog != 0: // all nodes share the log
		return true
	case from&anomaly != 0 && len(s.Keys) > 0 && len(cause.Keys) > 0:
		// One incident, such as a failover, may lose the latest writes of many keys.
		sameTime := (s.From-cause.From).Abs() <= clockSlack && (s.To-cause.To).Abs() <= soonAfter
		sameIncident := to == wrongRead && sameTime && overlap(s.Nodes, cause.Nodes)
		return sameIncident || overlap(s.Keys, cause.Keys)
	case from&anomaly != 0 && !isSoon: // transactions have no key, and nodes alone say little
		return false
	}
	return overlap(s.Nodes, cause.Nodes)
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}
