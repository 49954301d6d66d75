package suitereport

import (
	"cmp"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

// serviceSum is the sum of what the runs of one system saw of its service.
type serviceSum struct {
	runfacts.Service
	suspiciousRuns int
}

func (s *serviceSum) add(run runfacts.Service) {
	s.Worked, s.Checked = s.Worked+run.Worked, s.Checked+run.Checked
	if s.Exemptions == nil {
		s.Exemptions = map[string]int{}
	}
	for name, n := range run.Exemptions {
		s.Exemptions[name] += n
	}
	if s.Suspicion = cmp.Or(s.Suspicion, run.Suspicion); run.Suspicion != "" {
		s.suspiciousRuns++
	}
}

// facts says for what share of the time availability was checked, and what the runs saw without
// blaming the store. Runs of earlier releases give no facts.
func (s *serviceSum) facts() []render.Fact {
	if s.Worked == 0 {
		return nil
	}
	var exempt []string
	for _, name := range collect.SortedKeys(s.Exemptions) {
		exempt = append(exempt, fmt.Sprintf("%d with the exemption %q", s.Exemptions[name], name))
	}
	share := fmt.Sprintf("checked for %d %% of the time", 100*s.Checked/s.Worked)
	share += render.Prefixed("; long outages not counted against the store: ", render.List(exempt))
	return []render.Fact{
		{availability, share},
		{suspicious, render.Prefixed("in "+phrase.Count(s.suspiciousRuns, "run")+", such as: ",
			s.Suspicion)},
	}
}
