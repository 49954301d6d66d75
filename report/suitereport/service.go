package suitereport

import (
	"cmp"
	"fmt"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// serviceSum accumulates the availability statistics of the runs of one system.
type serviceSum struct {
	runfacts.Service
	suspiciousRuns int // the runs with a note about unusual behaviour
}

func (s *serviceSum) add(run runfacts.Service) {
	s.Worked, s.Checked = s.Worked+run.Worked, s.Checked+run.Checked
	if s.Exemptions == nil {
		s.Exemptions = map[string]int{}
	}
	for name, n := range run.Exemptions {
		s.Exemptions[name] += n
	}
	s.Suspicion = cmp.Or(s.Suspicion, run.Suspicion)
	if run.Suspicion != "" {
		s.suspiciousRuns++
	}
}

// facts returns two lines: the percentage of the time for which availability was checked, and any
// unusual behaviour that did not affect the verdict. It returns nil if no run recorded these
// statistics, as in earlier releases.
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
		{labelAvailability, share},
		{labelSuspicious, render.Prefixed("in "+phrase.Count(s.suspiciousRuns, "run")+", such as: ",
			s.Suspicion)},
	}
}
