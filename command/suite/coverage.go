package suite

import (
	"errors"
	"fmt"
	"sync"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/report/suitereport"
)

// nightCoverage adds up the coverage of a night's runs. Its methods may be called concurrently.
type nightCoverage struct {
	mu        sync.Mutex // guards the fields below
	set       coverage.Set
	isUnsaved bool
}

// add implements [run.CoverageFunc].
func (c *nightCoverage) add(_ config.Config, set *coverage.Set) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.set.Append(set)
	c.isUnsaved = true
}

// resumeCoverage starts from the coverage of the runs that a resumed suite has already made.
func (s *suite) resumeCoverage() {
	earlier, err := coverage.Load(s.dir.ownDir())
	if err != nil {
		earlier = &coverage.Set{Problems: []string{
			fmt.Sprintf("the coverage omits the runs before --resume: %v", err)}}
	}
	if !earlier.IsEmpty() {
		s.coverage.add(config.Config{}, earlier)
	}
}

// saveCoverage writes the coverage of the runs so far, and puts its summary into the results.
func (s *suite) saveCoverage() {
	c := &s.coverage
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isUnsaved {
		s.summary.Coverage, c.isUnsaved = resultfiles.SaveCoverage(s.dir.ownDir(), &c.set), false
	}
}

// coverageOf reads the coverage of the shards of a suite.
func coverageOf(shards []*suitereport.Suite) *coverage.Set {
	all := &coverage.Set{}
	for _, shard := range shards {
		if shard.Coverage == nil {
			continue
		}
		set, err := coverage.Load(shard.Dir)
		if err == nil && set.IsEmpty() {
			err = errors.New("its folder " + coverage.Folder + " is missing")
		}
		if err != nil {
			set = &coverage.Set{Problems: []string{
				fmt.Sprintf("the coverage omits shard %s: %v", shard.Shard, err)}}
		}
		all.Join(set)
	}
	return all
}
