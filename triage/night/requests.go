package night

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Request adds up the evidence that the runs of a system have for one of the store's own requests.
type Request struct {
	System string `json:"system,omitempty"`
	Name   string `json:"name"`
	Read   bool   `json:"read,omitempty"`
	// Tried counts the writes that were sent, or the results of a read. Evidence counts those that
	// were accepted, or compared.
	Tried    int `json:"tried"`
	Evidence int `json:"evidence"`
	// RunsTried and RunsWithEvidence count the runs in which these numbers were not 0. Only sums of
	// runs have them, and System.
	RunsTried        int `json:"runs_tried,omitempty"`
	RunsWithEvidence int `json:"runs_with_evidence,omitempty"`
}

// RequestsOf returns the requests in the tally of a run.
func RequestsOf(t api.Tally) (all []Request) {
	for _, w := range t.Writes {
		all = append(all, Request{Name: w.Name, Tried: w.Sent, Evidence: w.Accepted})
	}
	for _, r := range t.Reads {
		all = append(all, Request{Name: r.Name, Read: true, Tried: r.Tried(), Evidence: r.Compared()})
	}
	return all
}

func (q Request) isSame(o Request) bool {
	return q.System == o.System && q.Name == o.Name && q.Read == o.Read
}

// Requests adds up tonight's runs. It leaves out the runs of saved plans and regression files: they
// repeat a few requests, whose refusal may be a fix.
func (s *Results) Requests() (sums []Request) {
	for _, r := range s.runs() {
		if r.Outcome == failure.NotRun || !r.PlanOf.IsZero() || r.Observed != "" {
			continue
		}
		for _, q := range r.Requests {
			if q.Evidence == 0 && len(r.Avoided) > 0 { // what was avoided may be the reason
				q.Tried = 0
			}
			key := Request{System: r.System, Name: q.Name, Read: q.Read}
			sum := collect.FindOrAdd(&sums, key, key.isSame)
			sum.Tried, sum.RunsTried = sum.Tried+q.Tried, sum.RunsTried+min(q.Tried, 1)
			sum.Evidence += q.Evidence
			sum.RunsWithEvidence += min(q.Evidence, 1)
		}
	}
	return sums
}

// DescribeRequests returns a text such as "2 of 3 writes accepted; 2 of 2 reads compared; no
// evidence for claim; 5 of 9 runs compared with a calm cluster", or "" if the night has sent none
// of the store's own requests.
func (s *Results) DescribeRequests() string {
	all := s.Requests()
	if len(all) == 0 {
		return ""
	}
	var t api.Tally
	var without []string
	for _, q := range all {
		if q.Read {
			t.Reads = append(t.Reads, api.ReadTally{Same: q.Evidence})
		} else {
			t.Writes = append(t.Writes, api.WriteTally{Accepted: q.Evidence})
		}
		if q.Evidence == 0 {
			without = collect.AppendUnique(without, q.Name)
		}
	}
	text := t.String()
	if len(without) > 0 {
		text += "; no evidence for " + strings.Join(without, ", ")
	}
	runs, withReference := 0, 0
	for _, r := range s.runs() {
		if runs += min(len(r.Requests), 1); r.HasReference {
			withReference++
		}
	}
	return fmt.Sprintf("%s; %d of %s compared with a calm cluster", text, withReference,
		phrase.Count(runs, "run"))
}

// greenRequests returns [Night.GreenRequests] as it was when tonight began.
func (s *Results) greenRequests() []Request {
	if len(s.Nights) == 0 {
		return nil
	}
	return s.Nights[0].GreenRequests
}

// nextGreenRequests returns [Night.GreenRequests] for tonight. A green night that has no evidence
// for a request keeps the earlier figures: it may have tried the request too rarely to miss it.
func (s *Results) nextGreenRequests() []Request {
	if v := s.Judge(); v != failure.Valid && v != failure.CutShort {
		return s.greenRequests()
	}
	tonight := s.Requests()
	next := slices.DeleteFunc(slices.Clone(tonight), func(q Request) bool { return q.Evidence == 0 })
	for _, old := range s.greenRequests() {
		systemRan := slices.ContainsFunc(tonight, func(q Request) bool { return q.System == old.System })
		isRemoved := systemRan && !slices.ContainsFunc(tonight, old.isSame)
		if !isRemoved && !slices.ContainsFunc(next, old.isSame) {
			next = append(next, old)
		}
	}
	return next
}

// lostEvidence returns an uncertainty for each request that had evidence in the last green night,
// and has none tonight. A shard has only some of the runs, so it leaves this to the merged night.
func (s *Results) lostEvidence() (all []Uncertainty) {
	if s.Shard != "" || len(s.Missing) > 0 || len(s.greenRequests()) == 0 {
		return nil
	}
	for _, q := range s.Requests() {
		i := slices.IndexFunc(s.greenRequests(), q.isSame)
		if i < 0 || !q.hasLost(s.greenRequests()[i]) {
			continue
		}
		what, green := "the write %s of %s was accepted", s.greenRequests()[i]
		if q.Read {
			what = "the read %s of %s was compared"
		}
		all = append(all, Uncertainty{ToDo: "find out why requests have lost their evidence",
			Text: fmt.Sprintf(what+" 0 of %s, but %d of %d in the last green night", q.Name, q.System,
				phrase.Count(q.Tried, "time"), green.Evidence, green.Tried),
			Accept: "If that is intended, remove " + q.Name + " from the system file, or rename it"})
	}
	return all
}

// hasLost reports whether q lacks the evidence that it had in green, and chance is unlikely.
// The tries of one run depend on its faults and its other writes, so the runs must show it too.
func (q Request) hasLost(green Request) bool {
	const (
		chanceLimit = 0.001 // low, since each night tests every request
		minEvidence = 3
	)
	isTelling := func(tries, greenHits, greenTries int) bool {
		wasCertain := greenHits == greenTries && 2*tries >= greenTries // no two nights try equally often
		return wasCertain || stats.Fisher(0, tries, greenHits, greenTries) < chanceLimit
	}
	return q.Evidence == 0 && green.Evidence >= minEvidence &&
		isTelling(q.Tried, green.Evidence, green.Tried) &&
		isTelling(q.RunsTried, green.RunsWithEvidence, green.RunsTried)
}
