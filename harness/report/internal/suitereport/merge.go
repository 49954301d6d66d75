package suitereport

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/timing"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// Merge combines the shards of a suite that ran on several machines, or in parallel. If a shard ran
// twice, the last run counts. If a shard is missing, or tested another build than a later shard,
// the result is unknown. A single shard is returned as it is.
func Merge(parts []*Suite) (*Suite, error) {
	if len(parts) == 0 {
		return nil, errors.New("no shards were given")
	}
	var latest []*Suite // the latest result of each shard; nil if the shard is missing
	for _, p := range parts {
		var i, n int
		if _, err := fmt.Sscanf(p.Shard, "%d/%d", &i, &n); err != nil || i < 1 || i > n {
			return nil, fmt.Errorf("the result of suite %s from %s is not a shard", p.File,
				p.Began.UTC().Format(time.DateTime))
		}
		if latest == nil {
			latest = make([]*Suite, n)
		}
		if n != len(latest) {
			return nil, fmt.Errorf("cannot merge shards of a suite that was split %d ways with shards of "+
				"a suite that was split %d ways", len(latest), n)
		}
		if old := latest[i-1]; old == nil || old.Began.Before(p.Began) {
			latest[i-1] = p
		}
	}
	s := &Suite{Schema: runreport.Schema, BudgetOK: true}
	for i, p := range latest {
		if p == nil {
			s.Missing = append(s.Missing, fmt.Sprintf("%d/%d", i+1, len(latest)))
		}
	}
	parts = slices.DeleteFunc(latest, func(p *Suite) bool { return p == nil })
	if len(parts) == 1 {
		return parts[0], nil
	}
	s.join(parts)
	return s, nil
}

// join adds the results of different shards.
func (s *Suite) join(parts []*Suite) {
	first := parts[0]
	s.File, s.Seed, s.Began, s.Owners = first.File, first.Seed, first.Began, first.Owners
	var results []*night.Results
	for _, p := range parts {
		results = append(results, p.Results())
		s.Lost = cmp.Or(s.Lost, p.Lost)
		s.mergeStarted(p)
		s.Faults.Merge(p.Faults)
		s.Interrupted = s.Interrupted || p.Interrupted
		s.BudgetOK = s.BudgetOK && p.BudgetOK
		if p.Began.Before(s.Began) {
			s.Began = p.Began
		}
		if len(p.Nights) > len(s.Nights) {
			s.Nights = p.Nights
		}
		s.mergeNotes(p)
		s.mergeScenarios(p)
		s.mergeControls(p)
		s.Phases = timing.AddPhases(s.Phases, p.Phases)
		s.Plans = append(s.Plans, p.Plans...)
	}
	for _, p := range parts {
		s.Took = max(s.Took, p.Began.Add(p.Took).Sub(s.Began))
	}
	for _, r := range night.JoinRuns(results) {
		s.Runs = append(s.Runs, SuiteRun(r))
	}
	s.Plans = s.Results().ChoosePlans()
}

// mergeStarted adds the settings with which the clusters of a shard have started.
func (s *Suite) mergeStarted(p *Suite) {
	for system, settings := range p.Started {
		if s.Started == nil {
			s.Started = map[string][]string{}
		}
		s.Started[system] = collect.Distinct(slices.Concat(s.Started[system], settings))
	}
}

// mergeScenarios adds the scenarios of a shard. Its counts include earlier searches, which the
// shards may share, so a scenario gets the highest counts and not their sum.
func (s *Suite) mergeScenarios(p *Suite) {
	index := map[string]int{}
	for i, c := range s.Scenarios {
		index[c.Name] = i
	}
	for _, c := range p.Scenarios {
		i, ok := index[c.Name]
		if !ok {
			s.Scenarios = append(s.Scenarios, c)
			continue
		}
		all := &s.Scenarios[i]
		all.Tried, all.Hit = max(all.Tried, c.Tried), max(all.Hit, c.Hit)
		if all.Missed = cmp.Or(all.Missed, c.Missed); c.NotPossible == "" {
			all.NotPossible = ""
		}
	}
}

// mergeNotes adds the notes, commits and known issues of a shard. An issue that did not occur in
// one shard may have occurred in another.
func (s *Suite) mergeNotes(p *Suite) {
	aboutKnown := (&Suite{Known: p.Known}).AllNotes()
	for _, note := range p.Notes {
		if !slices.Contains(aboutKnown, note) {
			s.Notes = collect.AppendUnique(s.Notes, note)
		}
	}
	for _, c := range p.Commits {
		s.Commits = collect.AppendUnique(s.Commits, c)
	}
	for _, k := range p.Known {
		all := collect.FindOrAdd(&s.Known, night.KnownIssue{Name: k.Name, Ended: k.Ended},
			func(o night.KnownIssue) bool {
				return o.Name == k.Name
			})
		all.Possible, all.Seen = all.Possible+k.Possible, all.Seen+k.Seen
	}
}
