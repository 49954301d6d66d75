package explore

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// drawCrashStates gives a run the states of those crashes that its faults may cause. disk-slow
// stands for any disk that crashfs can serve.
func (d *draft) drawCrashStates() {
	waived := slices.Concat(d.cfg.Waive, capability.Of(d.System).Promises.Waive)
	switch {
	case d.cfg.CrashStates != "" || d.cfg.Keep:
	case slices.ContainsFunc([]string{string(check.Liveness), check.NodeHealth{}.Name(),
		check.CrashStates{}.Name()}, func(name string) bool { return slices.Contains(waived, name) }):
	case d.has(faultname.DiskPower):
		d.cfg.CrashStates = "all"
	case d.has(faultname.Kill) && d.has(faultname.DiskSlow):
		d.cfg.CrashStates = "kill"
	}
}

const (
	// Crash states may take newStatesShare of the cost of a search while they are all new to it, and
	// oldStatesShare when they only repeat what it has tested.
	newStatesShare, oldStatesShare = 0.2, 0.02
	// maxUntestableRuns is the number of runs in which no node could be tested, after which a search
	// that has never tested a state gives up.
	maxUntestableRuns = 3
)

// CrashStates records which crash states a search has tested, and decides which runs test some. The
// zero value is ready for use. Calls must not overlap.
type CrashStates struct {
	// Recovered counts the states on which a node has started.
	Recovered int

	// all includes the counts of earlier searches, and own has those of this search.
	all, own crashstate.Tried
	// credit is what crash states may still cost; each run adds their share of its cost.
	credit time.Duration
	// repeated is the share of the latest run's keys that this search had tested before.
	repeated float64
	// untestable counts the runs in which no node could be tested, and why has the last reason.
	untestable int
	why        string
}

// Untestable says why the search has given up on crash states, or returns "".
func (c *CrashStates) Untestable() string {
	if c.Recovered > 0 || c.untestable < maxUntestableRuns {
		return ""
	}
	return "crash states were skipped, since a node of this store cannot be tested alone; " + c.why
}

// isDue reports whether the next run should test crash states.
func (c *CrashStates) isDue() bool {
	return c.Untestable() == "" && c.credit >= 0
}

// add counts a run. cost is [Search.cost].
func (c *CrashStates) add(res run.Result, cost func(...timing.Phase) time.Duration) {
	r := res.CrashStates
	c.Recovered += r.Recovered
	share := newStatesShare - c.repeated*(newStatesShare-oldStatesShare)
	c.credit += time.Duration(share * float64(cost(res.Phases...)))
	for _, p := range res.Phases {
		if p.Name == timing.CrashStatesPhase {
			c.credit -= cost(p)
		}
	}
	if r.Untestable != "" && len(r.Keys) == 0 {
		c.untestable, c.why = c.untestable+1, r.Untestable
	}
	tried, repeated := crashstate.Tried{}, 0
	for _, key := range r.Keys {
		tried[key]++
		repeated += min(c.own[key], 1)
	}
	if len(r.Keys) > 0 {
		c.repeated = float64(repeated) / float64(len(r.Keys))
	}
	c.all, c.own = plus(c.all, tried), plus(c.own, tried)
}

// plus returns the sum of two counts in a new map, since runs that are in progress read the first.
func plus(a, b crashstate.Tried) crashstate.Tried {
	sum := crashstate.Tried{}
	maps.Copy(sum, a)
	sum.Add(b)
	return sum
}

// crashStatesFile is the file in the runs directory that holds a [crashStateMemory], and
// crashStatesSchema is the version of its format.
const crashStatesFile, crashStatesSchema = "crash-states.json", 1

// crashStateMemory holds the counts of all earlier searches, by the name of the system.
type crashStateMemory struct {
	Schema  int                         `json:"schema"`
	Systems map[string]crashstate.Tried `json:"systems"`
}

func readCrashStates(store string) (crashStateMemory, error) {
	path, m := filepath.Join(store, crashStatesFile), crashStateMemory{Schema: crashStatesSchema}
	err := output.ReadState(path, &m)
	if err == nil && m.Schema != crashStatesSchema {
		err = exit.WithHint(fmt.Errorf("%s has schema version %d, but this raftcheck reads version %d",
			path, m.Schema, crashStatesSchema), "remove the file to start over")
	}
	return m, err
}

// load reads what earlier searches of a system have tested from the runs directory.
func (c *CrashStates) load(store, system string) error {
	m, err := readCrashStates(store)
	c.all = plus(nil, m.Systems[system])
	return err
}

// save adds the counts of this search to the runs directory. It reads the file again, since
// another search may have ended meanwhile.
func (c *CrashStates) save(store, system string) error {
	if len(c.own) == 0 {
		return nil
	}
	m, err := readCrashStates(store)
	if err != nil {
		return err
	}
	if m.Systems == nil {
		m.Systems = map[string]crashstate.Tried{}
	}
	m.Systems[system] = plus(m.Systems[system], c.own)
	return output.SaveState(filepath.Join(store, crashStatesFile), m)
}
