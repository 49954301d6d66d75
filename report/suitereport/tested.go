package suitereport

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// The labels of the lines that say what a night has tested.
const (
	labelBuild           = "build"
	labelControlsNoticed = "controls noticed"
	labelRuledOut        = "ruled out"
	labelHappened        = "happened"
	labelAvailability    = "availability"
	labelAvoided         = "avoided"
	labelSuspicious      = "suspicious"
	labelNeverHappened   = "never happened"
	labelNotObservable   = "could not be seen"
	labelNotChecked      = "not checked"
)

// testedFacts returns the lines that say what the night has tested, and what it has not. Each
// system has its own lines, since a snapshot in one system says nothing about another. If the night
// is invalid or raftcheck failed, no bugs are reported as ruled out.
func (s *Suite) testedFacts(verdict failure.Outcome, brief bool) (facts []render.Fact) {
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
		systemFacts := slices.Concat(sum.facts(), sum.service.facts(), s.controlFacts(system),
			[]render.Fact{{labelBuild, sum.build}, {labelAvoided, s.describeAvoided(system)}})
		if verdict != failure.Invalid && verdict != failure.Failed {
			systemFacts = append(systemFacts, s.ruledOutFacts(system)...)
		}
		if brief {
			systemFacts = joinByLabel(withoutAdvice(systemFacts))
		}
		for _, f := range render.OmitEmpty(systemFacts) {
			byLabel[f.Name] = render.AddReason(byLabel[f.Name], f.Value, system)
		}
	}
	for _, label := range []string{labelBuild, labelRuledOut, labelControlsNoticed, labelHappened,
		labelAvailability, labelSuspicious, labelAvoided, labelNeverHappened, labelNotObservable,
		labelNotChecked} {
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

// groupTestedFacts divides the lines of [Suite.testedFacts] into what was tested and what was not.
func groupTestedFacts(facts []render.Fact) []factGroup {
	groups := []factGroup{{Title: "What this night tested"}, {Title: "What this night did not test"}}
	for _, f := range facts {
		g := &groups[0]
		if slices.Contains([]string{labelAvoided, labelNeverHappened, labelNotObservable,
			labelNotChecked}, f.Name) {
			g = &groups[1]
		}
		g.Facts = append(g.Facts, f)
	}
	return slices.DeleteFunc(groups, func(g factGroup) bool { return len(g.Facts) == 0 })
}

// describeAvoided says which writes and faults the search of a system steered away from, if any.
func (s *Suite) describeAvoided(system string) string {
	runs := map[string]int{}
	for i := range s.Runs {
		for _, name := range s.Runs[i].Avoided {
			if s.Runs[i].System == system {
				runs[name]++
			}
		}
	}
	var counts []string
	for _, name := range collect.SortedKeys(runs) {
		counts = append(counts, name+" in "+phrase.Count(runs[name], "run"))
	}
	if counts == nil {
		return ""
	}
	return render.List(counts) + ", since frequent failures need them"
}

// ruledOutFacts says which bugs the searches of a system would have found if they existed. It
// ignores searches without a verdict.
func (s *Suite) ruledOutFacts(system string) (facts []render.Fact) {
	for _, l := range s.Lines() {
		if l.Search && l.System == system && l.Outcome.HasVerdict() {
			facts = append(facts, render.Fact{labelRuledOut, l.Outcomes.RuledOut()})
		}
	}
	return facts
}

// testedSum is the sum of what the runs of one system tested.
type testedSum struct {
	// faults maps a fault to the reason why it was unavailable, or to "" if it was enabled. Faults
	// that were available but not selected have no entry. It is nil if the faults are not known.
	faults map[string]string

	// startedRuns counts all runs that took place. countedRuns counts the runs that contribute to the
	// sums, because they have a verdict and event counts.
	startedRuns, countedRuns int
	// events counts the events of each kind, such as elections.
	events map[string]int
	// observingRuns counts, for each kind of event, the runs that were able to observe it.
	observingRuns map[string]int
	// relaxedRuns counts the runs in which a setting disabled a check, by the check's description.
	relaxedRuns    map[string]int
	build          string // of the latest run
	unit           string // what the runs are called
	interrupted    bool
	hasSearch      bool
	searchRuns     int // the runs that a search generated, if they have a verdict
	unmeasuredRuns int // the runs that do not say for how long availability was checked
	service        serviceSum
	traced         bool // at least one run had Raft traces
	sharded        bool // at least one run had several Raft groups
}

// sumTested sums the runs of a system. It ignores the events of runs without a verdict, which prove
// nothing.
func (s *Suite) sumTested(system string) *testedSum {
	sum := &testedSum{events: map[string]int{}, observingRuns: map[string]int{},
		relaxedRuns: map[string]int{}, faults: s.Faults[system], unit: "runs",
		interrupted: s.Interrupted}
	for i := range s.Runs {
		r := &s.Runs[i]
		sum.hasSearch = sum.hasSearch || r.System == system && r.Search
		if r.System != system || r.Outcome == failure.NotRun {
			continue
		}
		sum.startedRuns++
		sum.build = cmp.Or(runfacts.Describe(r.Builds), sum.build)
		if !r.PlanOf.IsZero() {
			sum.unit = "runs and replays"
		}
		if r.Search && r.Outcome.HasVerdict() {
			sum.searchRuns++
		}
		if r.Tested != nil && r.Outcome != failure.Unknown && r.Outcome != failure.Failed {
			sum.add(r.Tested)
		}
	}
	return sum
}

func (t *testedSum) add(run *runfacts.Tested) {
	t.countedRuns++
	t.service.add(run.Service)
	if run.Service.Worked == 0 {
		t.unmeasuredRuns++
	}
	t.traced = t.traced || run.Traced
	for kind, n := range run.Counts {
		t.events[kind] += n
		t.observingRuns[kind]++
	}
	if run.Groups > 0 {
		t.relaxedRuns["traces, because the store has several Raft groups"]++
	} else if run.Sharded {
		t.sharded = true
		t.relaxedRuns["leaders, replicas, traces, and availability while several voters are down, "+
			"because of the setting sharded: true"]++
	}
	if run.NeedsStandby {
		t.relaxedRuns["failover during or soon after another fault, because of the setting "+
			"failover: standby"]++
	}
	if run.UnreadLogs {
		t.relaxedRuns["panics that a node survives, because the logs were empty or not fully read; "+
			"log to standard error"]++
	}
	if run.Reads != "" {
		t.relaxedRuns["stale reads, because of the setting reads: "+run.Reads]++
	}
	if run.Consistency != "" {
		t.relaxedRuns["strict serializability, because of the setting consistency: "+run.Consistency]++
	}
	if len(run.Waived) > 0 {
		t.relaxedRuns["the verdict ignores the promises in waive: ["+render.List(run.Waived)+"]"]++
	}
}

// facts says which kinds of event happened, which never happened or could not be observed, and
// which checks were disabled.
func (t *testedSum) facts() (facts []render.Fact) {
	if t.countedRuns == 0 {
		return nil
	}
	var counts []string
	for _, k := range t.eventKinds() {
		switch n := t.events[k.key]; {
		case n > 0:
			counts = append(counts, fmt.Sprintf("%d %s%s", n, render.Plural(n, k.noun), k.suffix))
		case t.observingRuns[k.key] == 0:
			facts = append(facts, render.Fact{labelNotObservable, k.unobservableText})
		case k.neverText != "":
			text := k.neverText + t.runCountNote(t.observingRuns[k.key]) + "; " + k.advice
			facts = append(facts, render.Fact{labelNeverHappened, text})
		}
	}
	if t.unmeasuredRuns > 0 {
		facts = append(facts, render.Fact{labelNotObservable,
			fmt.Sprintf("availability in %d of %d %s; a run that ends early does not measure it",
				t.unmeasuredRuns, t.countedRuns, t.unit)})
	}
	for _, text := range collect.SortedKeys(t.relaxedRuns) {
		if n := t.relaxedRuns[text]; n < t.countedRuns {
			text += fmt.Sprintf(" (in %d of %d %s)", n, t.countedRuns, t.unit)
		}
		facts = append(facts, render.Fact{labelNotChecked, text})
	}
	return append(facts,
		render.Fact{labelHappened, render.List(counts) + t.runCountNote(t.countedRuns)})
}

// runCountNote returns a suffix such as " (counted in 3 of 5 runs)", or "" if all runs were
// counted.
func (t *testedSum) runCountNote(runs int) string {
	if runs == t.startedRuns {
		return ""
	}
	return fmt.Sprintf(" (counted in %d of %d %s)", runs, t.startedRuns, t.unit)
}

// eventKind holds the texts that describe one kind of event.
type eventKind struct {
	key               string // the key in [runfacts.Tested.Counts]
	noun, suffix      string // follow the count, as in "3 snapshots received"
	neverText, advice string // shown if the event was observable but never happened
	unobservableText  string // shown if no run could observe the event
}

// adviceToEnable says how to enable one of the faults, or why they cannot be injected. It returns
// "" if one of the faults is already enabled.
func (t *testedSum) adviceToEnable(faults ...string) string {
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

// adviceFor says how to provoke an event that never happened, given the faults that can cause it.
func (t *testedSum) adviceFor(faults ...string) string {
	if advice := t.adviceToEnable(faults...); advice != "" {
		return advice
	}
	if t.interrupted {
		return "a fault for it is enabled, but the night was interrupted"
	}
	if t.hasSearch {
		return "a fault for it is enabled, but the search made " + phrase.Count(t.searchRuns, "run") +
			": raise the budget"
	}
	return "a fault for it is enabled: raise time_limit or fault_duration, or add seeds"
}

// eventKinds returns the kinds of event, with the advice that fits these runs.
func (t *testedSum) eventKinds() []eventKind {
	moreSnapshots := "configure the store to take snapshots and compact its log sooner, in " +
		"node.args or with a task in maintenance" +
		render.Prefixed("; ", t.adviceToEnable(faultname.Kill))
	power := eventKind{key: runreport.LossyPowerFailures, noun: "power failure",
		suffix: " that dropped unsynced bytes", neverText: "no power failure was injected",
		advice: t.adviceFor(faultname.DiskPower, faultname.DiskTorn)}
	if t.events[runreport.PowerFailures] > 0 {
		power.neverText = "no power failure dropped unsynced bytes"
		power.advice = "that is normal with few runs, or if the store syncs each write at once; " +
			"otherwise check that the store writes below node.data" +
			render.Prefixed("; ", t.adviceToEnable(faultname.DiskTorn))
	}
	snapshots := eventKind{key: runreport.Snapshots, noun: "snapshot", suffix: " received",
		neverText: "no node ever received a snapshot", advice: moreSnapshots,
		unobservableText: "whether a node received a snapshot; set events.patterns.installing in " +
			"the system file to the message that the store logs for it, and raise node_log_limit " +
			"if logs were truncated"}
	if t.traced {
		snapshots.unobservableText = "no trace shows a received snapshot; " + moreSnapshots +
			", unless the traces omit snapshot events or were truncated at node_log_limit"
	}
	elections := "elections; set status.leader or status.role in the system file"
	if t.sharded {
		elections = "elections, since the store has several Raft groups"
	}
	return []eventKind{
		{key: runreport.Successes, noun: "successful operation", suffix: " checked"},
		{key: runreport.Elections, noun: "election",
			neverText: "no new leader was seen", advice: t.adviceFor(faultname.PartitionLeader),
			unobservableText: elections},
		{key: runreport.Restarts, noun: "restart",
			neverText: "no node was seen to restart",
			advice:    t.adviceFor(faultname.Kill, faultname.KillAll)},
		power, snapshots,
		{key: runreport.MemberChanges, noun: "membership change",
			neverText: "no fault changed the membership",
			advice: t.adviceFor(faultname.MembershipAdd, faultname.MembershipRemove,
				faultname.MembershipSwap, faultname.MembershipRotate)},
		{key: runreport.Transfers, noun: "leadership transfer",
			neverText: "no fault transferred leadership",
			advice:    t.adviceFor(faultname.MembershipTransfer)},
		{key: runreport.CrashStates, noun: "crash state", suffix: " recovered"},
	}
}
