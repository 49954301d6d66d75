package suitereport

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/night"
)

// Merge combines the shards of a suite that ran on several machines, or in parallel. If a shard ran
// twice, the last run counts. If a shard is missing, or tested another build than a later shard,
// the result is unknown. A single shard is returned as it is.
func Merge(shards []*Suite) (*Suite, error) {
	if len(shards) == 0 {
		return nil, errors.New("no shards were given")
	}
	var latest []*Suite // the latest result of each shard; nil if the shard is missing
	for _, shard := range shards {
		var i, n int
		if _, err := fmt.Sscanf(shard.Shard, "%d/%d", &i, &n); err != nil || i < 1 || i > n {
			return nil, fmt.Errorf("the result of suite %s from %s is not a shard", shard.File,
				shard.Began.UTC().Format(time.DateTime))
		}
		if latest == nil {
			latest = make([]*Suite, n)
		}
		if n != len(latest) {
			return nil, fmt.Errorf("cannot merge shards of a suite that was split %d ways with shards of "+
				"a suite that was split %d ways", len(latest), n)
		}
		if old := latest[i-1]; old == nil || old.Began.Before(shard.Began) {
			latest[i-1] = shard
		}
	}
	s := &Suite{Schema: Schema, BudgetOK: true}
	for i, shard := range latest {
		if shard == nil {
			s.Missing = append(s.Missing, fmt.Sprintf("%d/%d", i+1, len(latest)))
		}
	}
	shards = slices.DeleteFunc(latest, func(shard *Suite) bool { return shard == nil })
	s.Branch = shards[0].Branch
	if len(shards) == 1 {
		return shards[0], nil
	}
	s.mergeShards(shards)
	return s, nil
}

// mergeShards adds the results of different shards.
func (s *Suite) mergeShards(shards []*Suite) {
	first := shards[0]
	s.File, s.Seed, s.Began, s.Owners = first.File, first.Seed, first.Began, first.Owners
	var results []*night.Results
	for _, shard := range shards {
		results = append(results, &shard.Results)
		s.Lost = cmp.Or(s.Lost, shard.Lost)
		s.mergeStarted(shard)
		s.Faults.Merge(shard.Faults)
		s.Interrupted = s.Interrupted || shard.Interrupted
		s.BudgetOK = s.BudgetOK && shard.BudgetOK
		if shard.Began.Before(s.Began) {
			s.Began = shard.Began
		}
		if len(shard.Nights) > len(s.Nights) {
			s.Nights = shard.Nights
		}
		s.mergeNotes(shard)
		s.mergeScenarios(shard)
		s.mergeControls(shard)
		s.Phases = timing.AddPhases(s.Phases, shard.Phases)
		s.Plans = append(s.Plans, shard.Plans...)
	}
	for _, shard := range shards {
		s.Took = max(s.Took, shard.Began.Add(shard.Took).Sub(s.Began))
	}
	s.Runs = night.JoinRuns(results)
	s.Plans = s.ChoosePlans()
}

// mergeStarted adds the entries of a shard's [Suite.Started] to s.
func (s *Suite) mergeStarted(shard *Suite) {
	for system, settings := range shard.Started {
		if s.Started == nil {
			s.Started = map[string][]string{}
		}
		s.Started[system] = collect.Distinct(slices.Concat(s.Started[system], settings))
	}
}

// mergeScenarios adds the scenarios of a shard. The counts of each shard include the searches of
// earlier nights. A sum could count those searches several times, so a scenario gets the highest
// counts.
func (s *Suite) mergeScenarios(shard *Suite) {
	index := map[string]int{}
	for i, c := range s.Scenarios {
		index[c.Name] = i
	}
	for _, c := range shard.Scenarios {
		i, ok := index[c.Name]
		if !ok {
			s.Scenarios = append(s.Scenarios, c)
			continue
		}
		merged := &s.Scenarios[i]
		merged.Tried, merged.Hit = max(merged.Tried, c.Tried), max(merged.Hit, c.Hit)
		merged.Missed = cmp.Or(merged.Missed, c.Missed)
		if c.NotPossible == "" {
			merged.NotPossible = ""
		}
	}
}

// mergeNotes adds the notes, commits and known issues of a shard. It drops the shard's notes about
// known issues, because an issue that did not occur in this shard may have occurred in another.
// [Suite.AllNotes] derives those notes again from the merged counts.
func (s *Suite) mergeNotes(shard *Suite) {
	knownIssueNotes := (&Suite{Results: night.Results{Known: shard.Known}}).AllNotes()
	for _, note := range shard.Notes {
		if !slices.Contains(knownIssueNotes, note) {
			s.Notes = collect.AppendUnique(s.Notes, note)
		}
	}
	for _, c := range shard.Commits {
		s.Commits = collect.AppendUnique(s.Commits, c)
	}
	for _, k := range shard.Known {
		merged := collect.FindOrAdd(&s.Known, night.KnownIssue{Name: k.Name, Ended: k.Ended},
			func(o night.KnownIssue) bool {
				return o.Name == k.Name
			})
		merged.Possible, merged.Seen = merged.Possible+k.Possible, merged.Seen+k.Seen
	}
}
