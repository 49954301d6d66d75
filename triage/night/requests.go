package night

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Request adds up the evidence that the runs of a system have for one of the store's own requests.
type Request struct {
	// System is set only in a sum of runs.
	System string `json:"system,omitempty"`
	Name   string `json:"name"`
	Read   bool   `json:"read,omitempty"`
	// Tries counts the writes that were sent and accepted, or the results of a read and those that
	// were compared.
	confidence.Tries
}

// RequestsOf returns the requests of a run, given the results of its checkers.
func RequestsOf(results []check.Result) (all []Request) {
	i := slices.IndexFunc(results, func(r check.Result) bool { return r.Checker == api.RequestsWork })
	if i < 0 {
		return nil
	}
	t, _ := api.ParseTally(results[i].Details) // earlier releases have none
	for _, w := range t.Writes {
		all = append(all, Request{Name: w.Name,
			Tries: confidence.Tries{Tried: w.Sent, Evidence: w.Accepted}})
	}
	for _, r := range t.Reads {
		all = append(all, Request{Name: r.Name, Read: true,
			Tries: confidence.Tries{Tried: r.Tried(), Evidence: r.Compared()}})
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
			collect.FindOrAdd(&sums, key, key.isSame).AddRun(q.Tries)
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
		if i < 0 || !q.HasLost(s.greenRequests()[i].Tries) {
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
