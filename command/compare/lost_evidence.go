package compare

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// A build can pass without being tested: it refuses a write, or no longer shows what a checker
// needs. So the gate compares the evidence of the builds, by the rule of nights.

// lostEvidence is the label of the result for evidence that only OLD has.
const lostEvidence = "lost evidence"

// subjectKind is a kind of [subject].
type subjectKind int

const (
	aChecker subjectKind = iota
	aWrite
	aRead
)

// subject is what the runs of a workload can have evidence for.
type subject struct {
	workload, name string
	kind           subjectKind
}

// claim says that the subject has evidence, as in "the write submit was accepted".
func (s subject) claim() string {
	formats := []string{aChecker: "the checker %s decided", aWrite: "the write %s was accepted",
		aRead: "the read %s was compared"}
	return fmt.Sprintf(formats[s.kind], s.name)
}

// remedy says how to accept that the subject has no evidence.
func (s subject) remedy() string {
	if s.kind == aChecker {
		return "pass --waive " + s.name
	}
	return "remove " + s.name + " from the system file"
}

// subjectTries are the tries of a subject, indexed by oldSide and newSide.
type subjectTries struct {
	subject
	tries [2]confidence.Tries
}

func (t subjectTries) isLost() bool { return t.tries[newSide].HasLost(t.tries[oldSide]) }

// series adds up the evidence of pairs that differ only in their seeds. Other pairs would dilute
// it: a checker that needs a fault decides in no pair that measures speed.
type series struct {
	begun, ended int // numbers of pairs
	subjects     []subjectTries
	onNew        failure.Tally
}

// triesIn returns the tries of each subject of a run. A broken promise is evidence only on NEW,
// which loses nothing if it cannot show what OLD never kept.
func triesIn(side int, rep *runreport.Report) (all []subjectTries) {
	add := func(kind subjectKind, name string, tries confidence.Tries) {
		t := subjectTries{subject: subject{rep.Run.Workload, name, kind}}
		t.tries[side] = tries
		all = append(all, t)
	}
	for _, row := range rep.Properties {
		if row.Validity == check.Valid || row.Validity == check.Invalid && side == newSide {
			add(aChecker, row.Checker, confidence.Tries{Tried: 1, Evidence: 1})
		} else {
			add(aChecker, row.Checker, confidence.Tries{Tried: 1})
		}
	}
	for _, q := range night.RequestsOf(rep.Properties) {
		if q.Read {
			add(aRead, q.Name, q.Tries)
		} else {
			add(aWrite, q.Name, q.Tries)
		}
	}
	return all
}

// add counts a pair that has ended.
func (s *series) add(p *pair) {
	s.ended++
	if p.isCut() {
		return
	}
	if s.onNew == nil {
		s.onNew = failure.Tally{}
	}
	s.onNew[p.evidence[newSide].Outcome]++
	ofOld, ofNew := p.runs[oldSide].Report, p.runs[newSide].Report
	if ofOld == nil || ofNew == nil {
		return
	}
	inNew := triesIn(newSide, ofNew)
	for _, t := range triesIn(oldSide, ofOld) {
		i := slices.IndexFunc(inNew, func(o subjectTries) bool { return o.subject == t.subject })
		if i >= 0 {
			t.tries[newSide] = inNew[i].tries[newSide]
		}
		isRemoved := t.kind != aChecker && i < 0 // from the system file of NEW
		if isRemoved || t.kind == aChecker && ofNew.Tested != nil &&
			check.IsWaived(ofNew.Tested.Waived, t.name) {
			continue
		}
		// The same plan gave NEW as many chances, even if it never got as far as to try.
		t.tries[newSide].Tried = max(t.tries[newSide].Tried, t.tries[oldSide].Tried)
		sum := collect.FindOrAdd(&s.subjects, subjectTries{subject: t.subject},
			func(o subjectTries) bool { return o.subject == t.subject })
		for side := range sum.tries {
			sum.tries[side].AddRun(t.tries[side])
		}
	}
}

// recordEvidenceOfNew records the subjects for which a run of NEW has evidence. rep may be nil.
func (g *gate) recordEvidenceOfNew(rep *runreport.Report) {
	if rep == nil {
		return
	}
	for _, t := range triesIn(newSide, rep) {
		if t.tries[newSide].Evidence > 0 {
			g.shownByNew[t.subject] = true
		}
	}
}

// gaps returns the subjects for which OLD has evidence in a series, and NEW has none at all.
func (g *gate) gaps(s *series) []subjectTries {
	return slices.DeleteFunc(slices.Clone(s.subjects), func(t subjectTries) bool {
		return t.tries[oldSide].Evidence == 0 || g.shownByNew[t.subject]
	})
}

// pairsForGap returns how many pairs a series with a gap may get. Twenty can show a loss of the
// evidence that OLD has in half of its runs.
func (g *gate) pairsForGap() int { return min(2*failure.MinRuns, g.opts.MaxPairs) }

// hasOpenGap reports whether a series needs another pair to tell a loss of evidence from chance.
// The test is repeated after each pair, so its result for the first few does not end the series.
func (g *gate) hasOpenGap(s *series) bool {
	gaps := g.gaps(s)
	isShown := s.ended >= failure.MinRuns && slices.ContainsFunc(gaps, subjectTries.isLost)
	return len(gaps) > 0 && !isShown && s.begun < g.pairsForGap()
}

// addGaps adds a result for each subject for which only OLD has evidence.
func (g *gate) addGaps(r *comparison) {
	all := []*series{&g.speedSeries, &g.failover.series}
	for _, w := range g.workloads {
		all = append(all, &w.series)
	}
	var results []result
	for _, s := range all {
		for _, t := range g.gaps(s) {
			results = append(results, g.gapResult(s, t))
		}
	}
	// Several series may have the same gap. A certain loss comes first, and gives the advice.
	slices.SortStableFunc(results, func(a, b result) int {
		return collect.FalseFirst(a.label != lostEvidence, b.label != lostEvidence)
	})
	for _, res := range results {
		i := slices.IndexFunc(r.results, func(o result) bool { return o.name == res.name })
		if i < 0 {
			r.add(res)
		} else if res.outcome < r.results[i].outcome {
			r.results[i] = res
		}
	}
}

// gapResult says whether NEW has lost the evidence for a subject.
func (g *gate) gapResult(s *series, t subjectTries) result {
	onOld, onNew := t.tries[oldSide], t.tries[newSide]
	res := result{part: failuresPart, name: "evidence in " + t.workload + ": " + t.claim(),
		outcome: undecided, label: "less evidence", subject: "only OLD has evidence",
		text: fmt.Sprintf("with the workload %s, %s 0 of %s on NEW, but %d of %d on OLD", t.workload,
			t.claim(), phrase.Count(onNew.Tried, "time"), onOld.Evidence, onOld.Tried)}
	switch {
	case t.isLost():
		res.label, res.subject = lostEvidence, lostEvidence
		res.reason = "NEW has lost evidence: " + res.text
		res.advice.text = "Find out why, for example with raftcheck test on NEW. If the change is " +
			"intended, " + t.remedy() + "."
	case s.onNew.Made() < g.pairsForGap():
		res.reason = "NEW may have lost evidence: " + res.text
		res.advice.effort = g.opts.twiceTheBudget()
	default:
		res.outcome = tolerated
		res.text += ", which may be chance"
	}
	return res
}
