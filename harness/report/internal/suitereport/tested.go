package suitereport

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

// The labels of the lines that say what a night has tested.
const (
	controlsNoticed = "controls noticed"
	ruledOut        = "ruled out"
	happened        = "happened"
	availability    = "availability"
	suspicious      = "suspicious"
	neverHappened   = "never happened"
	notSeen         = "could not be seen"
	notChecked      = "not checked"
)

// worth returns the lines that say what the night has tested, and what it has not. Each system has
// its own lines, since a snapshot in one system says nothing about another. A red night rules out
// nothing.
func (s *Suite) worth(verdict failure.Outcome) (facts []render.Fact) {
	var systems []string
	for i := range s.Runs {
		systems = collect.AppendUnique(systems, s.Runs[i].System)
	}
	for _, c := range s.Controls {
		systems = collect.AppendUnique(systems, c.System)
	}
	byLabel := map[string][]render.Reason{}
	for _, system := range systems {
		sum := s.sumTested(system)
		own := slices.Concat(sum.facts(), sum.service.facts(), s.controlFacts(system))
		if verdict != failure.Invalid && verdict != failure.Failed {
			own = append(own, s.ruledOutFacts(system)...)
		}
		for _, f := range render.WithValues(own) {
			byLabel[f.Name] = render.ByReason(byLabel[f.Name], f.Value, system)
		}
	}
	for _, label := range []string{ruledOut, controlsNoticed, happened, availability, suspicious,
		neverHappened, notSeen, notChecked} {
		for _, r := range byLabel[label] {
			if names := render.List(r.Names); len(systems) > 1 && names != "" {
				r.Why = names + ": " + r.Why
			}
			facts = append(facts, render.Fact{label, r.Why})
		}
	}
	return facts
}

// factGroup is a list of facts with a heading.
type factGroup struct {
	Title string
	Facts []render.Fact
}

// groupWorth divides the lines of [Suite.worth] into what was tested and what was not.
func groupWorth(facts []render.Fact) []factGroup {
	groups := []factGroup{{Title: "What this night tested"}, {Title: "What this night did not test"}}
	for _, f := range facts {
		g := &groups[0]
		if f.Name == neverHappened || f.Name == notSeen || f.Name == notChecked {
			g = &groups[1]
		}
		g.Facts = append(g.Facts, f)
	}
	return slices.DeleteFunc(groups, func(g factGroup) bool { return len(g.Facts) == 0 })
}

// ruledOutFacts says which bugs the search of a system would have found, if it is enough evidence.
func (s *Suite) ruledOutFacts(system string) (facts []render.Fact) {
	for _, l := range s.Results().Lines() {
		if l.Search && l.System == system && l.Outcome.HasVerdict() {
			facts = append(facts, render.Fact{ruledOut, l.Outcomes.RuledOut()})
		}
	}
	return facts
}

// testedSum is the sum of what the runs of one system tested.
type testedSum struct {
	faults map[string]string // see [night.Faults]; nil if not known

	made, counted int            // runs that were made, and those with a verdict and counts
	events        map[string]int // by kind
	watched       map[string]int // the runs that could show each kind
	relaxed       map[string]int // the runs with each relaxed promise, by its description
	hasSearch     bool
	searched      int // the runs that a search generated
	unmeasured    int // the runs that do not say for how long availability was checked
	service       serviceSum
	traced        bool
	sharded       bool
}

// sumTested sums the runs of a system. It ignores the events of runs without a verdict, which prove
// nothing.
func (s *Suite) sumTested(system string) *testedSum {
	sum := &testedSum{events: map[string]int{}, watched: map[string]int{}, relaxed: map[string]int{},
		faults: s.Faults[system]}
	for i := range s.Runs {
		r := &s.Runs[i]
		sum.hasSearch = sum.hasSearch || r.System == system && r.Search
		if r.System != system || r.Outcome == failure.NotRun {
			continue
		}
		sum.made++
		if r.Search {
			sum.searched++
		}
		if r.Tested != nil && r.Outcome != failure.Unknown && r.Outcome != failure.Failed {
			sum.add(r.Tested)
		}
	}
	return sum
}

func (t *testedSum) add(run *runfacts.Tested) {
	t.counted++
	if t.service.add(run.Service); run.Service.Worked == 0 {
		t.unmeasured++
	}
	t.traced = t.traced || run.Traced
	for kind, n := range run.Counts {
		t.events[kind] += n
		t.watched[kind]++
	}
	if run.Sharded {
		t.sharded = true
		t.relaxed["leaders, replicas, traces, and availability while several voters are down, "+
			"because of the setting sharded: true"]++
	}
	if run.NeedsStandby {
		t.relaxed["failover during or soon after another fault, because of the setting "+
			"failover: standby"]++
	}
	if run.Reads != "" {
		t.relaxed["stale reads, because of the setting reads: "+run.Reads]++
	}
	if run.Consistency != "" {
		t.relaxed["strict serializability, because of the setting consistency: "+run.Consistency]++
	}
	if len(run.Waived) > 0 {
		t.relaxed["the verdict ignores the promises in waive: ["+render.List(run.Waived)+"]"]++
	}
}

// facts says what happened, and what did not.
func (t *testedSum) facts() (facts []render.Fact) {
	if t.counted == 0 {
		return nil
	}
	var counts []string
	for _, k := range t.kinds() {
		switch n := t.events[k.key]; {
		case n > 0:
			counts = append(counts, fmt.Sprintf("%d %s%s", n, render.Plural(n, k.noun), k.rest))
		case t.watched[k.key] == 0:
			facts = append(facts, render.Fact{notSeen, k.unseen})
		case k.never != "":
			facts = append(facts,
				render.Fact{neverHappened, k.never + t.share(t.watched[k.key]) + "; " + k.advice})
		}
	}
	if t.unmeasured > 0 {
		facts = append(facts, render.Fact{notSeen, fmt.Sprintf("availability in %d of %s; a run that "+
			"ends early does not measure it", t.unmeasured, phrase.Count(t.counted, "run"))})
	}
	for _, text := range collect.SortedKeys(t.relaxed) {
		if n := t.relaxed[text]; n < t.counted {
			text += fmt.Sprintf(" (in %d of %d runs)", n, t.counted)
		}
		facts = append(facts, render.Fact{notChecked, text})
	}
	return append(facts, render.Fact{happened, render.List(counts) + t.share(t.counted)})
}

// share limits a statement to the runs for which it is known. It returns "" if those are all runs.
func (t *testedSum) share(runs int) string {
	if runs == t.made {
		return ""
	}
	return fmt.Sprintf(" (counted in %d of %d runs)", runs, t.made)
}

// eventKind has the words for one kind of event.
type eventKind struct {
	key           string
	noun, rest    string // follow the count
	never, advice string // if the runs would have shown the event
	unseen        string // if they would not
}

// obstacle says why no run could have any of the faults, and what to do. It returns "" if one of
// them was enabled.
func (t *testedSum) obstacle(faults ...string) string {
	if t.faults == nil {
		return "that needs the fault " + faults[0]
	}
	advice := t.faults[faults[0]]
	for _, fault := range slices.Backward(faults) {
		if whyNot, ok := t.faults[fault]; !ok {
			advice = "add " + fault + " to the faults"
		} else if whyNot == "" {
			return ""
		}
	}
	return advice
}

// adviceFor says how to get an event that each of the faults can cause.
func (t *testedSum) adviceFor(faults ...string) string {
	if obstacle := t.obstacle(faults...); obstacle != "" {
		return obstacle
	}
	if t.hasSearch {
		return "a fault for it is enabled, but the search made " + phrase.Count(t.searched, "run") +
			": raise the budget"
	}
	return "a fault for it is enabled: raise time_limit or fault_duration, or add seeds"
}

// kinds returns the kinds of event, with the advice that fits these runs.
func (t *testedSum) kinds() []eventKind {
	moreSnapshots := "configure the store to take snapshots and compact its log sooner" +
		render.Prefixed("; ", t.obstacle(faultname.Kill))
	power := eventKind{key: runreport.LossyPowerFailures, noun: "power failure",
		rest: " that dropped unsynced bytes", never: "no power failure was injected",
		advice: t.adviceFor(faultname.DiskPower, faultname.DiskTorn)}
	if t.events[runreport.PowerFailures] > 0 {
		power.never = "no power failure dropped unsynced bytes"
		power.advice = "check that the store writes below node.data" +
			render.Prefixed("; ", t.obstacle(faultname.DiskTorn))
	}
	snapshots := eventKind{key: runreport.Snapshots, noun: "snapshot", rest: " received",
		never: "no node ever received a snapshot", advice: moreSnapshots,
		unseen: "whether a node received a snapshot; set events.patterns.installing in the system " +
			"file to the message that the store logs for it, and raise node_log_limit if logs were " +
			"truncated"}
	if t.traced {
		snapshots.unseen = "no trace shows a received snapshot; " + moreSnapshots +
			", unless the traces omit snapshot events or were truncated at node_log_limit"
	}
	elections := "elections; set status.leader or status.role in the system file"
	if t.sharded {
		elections = "elections, since the store has several Raft groups"
	}
	return []eventKind{
		{key: runreport.Successes, noun: "successful operation", rest: " checked"},
		{key: runreport.Elections, noun: "election",
			never: "no new leader was seen", advice: t.adviceFor(faultname.PartitionLeader),
			unseen: elections},
		{key: runreport.Restarts, noun: "restart",
			never: "no node was seen to restart", advice: t.adviceFor(faultname.Kill, faultname.KillAll)},
		power, snapshots,
		{key: runreport.MemberChanges, noun: "membership change",
			never: "no fault changed the membership",
			advice: t.adviceFor(faultname.MembershipAdd, faultname.MembershipRemove,
				faultname.MembershipSwap, faultname.MembershipRotate)},
		{key: runreport.CrashStates, noun: "crash state", rest: " recovered"},
	}
}
