package compare

import (
	"fmt"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// gateCoverage adds up the code coverage of the release gate's runs. Its methods may be called
// concurrently.
type gateCoverage struct {
	newBuild config.Config // identifies the runs of NEW

	mu sync.Mutex // guards the fields below
	// ofNew and ofOld have the runs of a single build, and upgrades the runs with both.
	ofNew, ofOld, upgrades coverage.Set
}

// add implements [run.CoverageFunc].
func (c *gateCoverage) add(cfg config.Config, set *coverage.Set) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch n := c.newBuild; {
	case cfg.UpgradeTo != "":
		c.upgrades.Append(set)
	case cfg.System == n.System && cfg.Binary == n.Binary && cfg.Image == n.Image:
		c.ofNew.Append(set)
	default:
		c.ofOld.Append(set)
	}
}

// isOneSided reports whether only one of the builds has given coverage of a Go program.
func (c *gateCoverage) isOneSided() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return (len(c.ofOld.Programs) == 0) != (len(c.ofNew.Programs) == 0)
}

// coverageOfNew is the coverage of NEW, for the result of the gate.
type coverageOfNew struct {
	*coverage.Summary
	// HasOld says that the functions of OLD are known. Untested then lists the functions that are new
	// in NEW, and never ran.
	HasOld   bool                       `json:"has_old"`
	Untested []coverage.FunctionSummary `json:"untested,omitempty"`

	dir string // where the coverage was saved
}

// save writes the coverage of NEW to dir, and returns its description, or nil if there is none. It
// is called once, after the last run.
func (c *gateCoverage) save(dir string) *coverageOfNew {
	c.mu.Lock()
	defer c.mu.Unlock()
	old := slices.Clone(c.ofOld.Programs)
	// An upgrade runs both builds. A program that no run of NEW alone has executed belongs to OLD.
	for _, p := range c.upgrades.Programs {
		if c.ofNew.Find(p.Meta.ID) == nil {
			old = append(old, p)
		} else {
			c.ofNew.Join(&coverage.Set{Programs: []*coverage.Program{p}})
		}
	}
	n := &coverageOfNew{Summary: resultfiles.SaveCoverage(dir, &c.ofNew), HasOld: len(old) > 0,
		dir: dir}
	if n.Summary == nil {
		return nil
	}
	for _, p := range c.ofNew.Programs {
		if n.HasOld {
			n.Untested = append(n.Untested, p.NeverRan(old...)...)
		}
	}
	return n
}

// lines describes the coverage for a terminal. n may be nil.
func (n *coverageOfNew) lines() (lines []string) {
	if n == nil {
		return nil
	}
	for _, text := range n.Lines(n.dir) {
		lines = append(lines, "coverage of NEW: "+text)
	}
	const listed = 10
	switch count := len(n.Untested); {
	case len(n.Programs) == 0:
	case !n.HasOld:
		lines = append(lines, "OLD produced no coverage, so it is not known which functions are new")
	case count == 0 && len(n.Problems) > 0:
		lines = append(lines, "in the coverage that could be read, every new function was executed")
	case count == 0:
		lines = append(lines, "every function that NEW adds was executed")
	default:
		lines = append(lines, "added in NEW and never executed: "+phrase.Count(count, "function"))
		for _, f := range n.Untested[:min(count, listed)] {
			lines = append(lines, fmt.Sprintf("  %v, %s", f, phrase.Count(f.Statements, "statement")))
		}
		if count > listed {
			lines = append(lines, "  "+resultfiles.ComparisonFile+" has the others")
		}
	}
	return lines
}
