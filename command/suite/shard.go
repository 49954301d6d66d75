package suite

import (
	"errors"
	"fmt"
)

// Shard is a subset of the runs of a suite, such as 1/4. The zero value is the whole suite.
type Shard struct{ index, total int }

// String implements pflag.Value.
func (s *Shard) String() string {
	if s.total == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", s.index, s.total)
}

// Type implements pflag.Value.
func (s *Shard) Type() string { return "I/N" }

// Set implements pflag.Value.
func (s *Shard) Set(text string) error {
	var rest string
	n, _ := fmt.Sscanf(text, "%d/%d%s", &s.index, &s.total, &rest)
	if n != 2 || s.index < 1 || s.index > s.total {
		return errors.New("want a shard and the number of shards, such as 1/4")
	}
	return nil
}

// siblingShards returns the other shards of the suite that has a shard such as 1/4.
func siblingShards(shard string) (others []string) {
	var s Shard
	if s.Set(shard) != nil {
		return nil
	}
	for i := 1; i <= s.total; i++ {
		if i != s.index {
			others = append(others, (&Shard{i, s.total}).String())
		}
	}
	return others
}

// pick returns the runs of this shard. It takes every Nth run, so that each shard gets some of the
// most informative runs.
func (s Shard) pick(all []*suiteRun) (picked []*suiteRun) {
	if s.total == 0 {
		return all
	}
	for i, r := range all {
		if i%s.total == s.index-1 {
			picked = append(picked, r)
		}
	}
	return picked
}

// runNumber returns a number for the nth run of this shard, counted from 1, that no other shard
// uses.
func (s Shard) runNumber(n int) int { return (n-1)*max(s.total, 1) + max(s.index, 1) }

// share returns how many of n runs a shard makes, so that all shards together make at least n.
func (s Shard) share(n int) int {
	shards := max(s.total, 1)
	return (n + shards - 1) / shards
}
