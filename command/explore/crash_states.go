package explore

import (
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// chooseCrashStates decides which crash states a run tests. A crash state is what a node's disk
// could hold after a crash. The run tests the states after a power failure if its faults may
// include one, and otherwise the states after a kill. Both need a disk that crashfs serves. The
// fault disk-slow needs such a disk too, so its availability shows that there is one.
func (b *runBuilder) chooseCrashStates() {
	waived := slices.Concat(b.cfg.Waive, capability.Of(b.System).Promises.Waive)
	switch {
	case b.cfg.CrashStates != "" || b.cfg.Keep:
	case slices.ContainsFunc([]string{string(check.Liveness), check.NodeHealth{}.Name(),
		check.CrashStates{}.Name()}, func(name string) bool { return slices.Contains(waived, name) }):
	case b.hasFault(faultname.DiskPower):
		b.cfg.CrashStates = "all"
	case b.hasFault(faultname.Kill) && b.hasFault(faultname.DiskSlow):
		b.cfg.CrashStates = "kill"
	}
}

const (
	// Testing crash states may take newStatesShare of the cost of a search while all states are new.
	// The share falls to oldStatesShare as more states repeat earlier states.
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

	// triedEver counts how often all searches have tested each state, and triedNow how often this
	// search has.
	triedEver, triedNow crashstate.Tried
	// credit is the cost that may still be spent on crash states. Each run adds a share of its cost,
	// and testing states subtracts from it.
	credit time.Duration
	// repeatedShare is the share of the latest run's states that this search had tested before.
	repeatedShare float64
	// untestableRuns counts the runs in which no node could be tested, and untestableReason explains
	// the last such run.
	untestableRuns   int
	untestableReason string
}

// Untestable says why the search has given up on crash states, or returns "".
func (c *CrashStates) Untestable() string {
	if c.Recovered > 0 || c.untestableRuns < maxUntestableRuns {
		return ""
	}
	return "crash states were skipped, since a node of this store cannot be tested alone; " +
		c.untestableReason
}

// isDue reports whether the next run should test crash states.
func (c *CrashStates) isDue() bool {
	return c.Untestable() == "" && c.credit >= 0
}

// add counts a run. cost is [Search.cost].
func (c *CrashStates) add(res run.Result, cost func(...timing.Phase) time.Duration) {
	r := res.CrashStates
	c.Recovered += r.Recovered
	share := newStatesShare - c.repeatedShare*(newStatesShare-oldStatesShare)
	c.credit += time.Duration(share * float64(cost(res.Phases...)))
	for _, p := range res.Phases {
		if p.Name == timing.CrashStatesPhase {
			c.credit -= cost(p)
		}
	}
	if r.Untestable != "" && len(r.Keys) == 0 {
		c.untestableRuns, c.untestableReason = c.untestableRuns+1, r.Untestable
	}
	tried, repeated := crashstate.Tried{}, 0
	for _, key := range r.Keys {
		tried[key]++
		repeated += min(c.triedNow[key], 1)
	}
	if len(r.Keys) > 0 {
		c.repeatedShare = float64(repeated) / float64(len(r.Keys))
	}
	c.triedEver, c.triedNow = sumOfCounts(c.triedEver, tried), sumOfCounts(c.triedNow, tried)
}

// sumOfCounts returns a + b in a new map. It must not change a, which runs in progress still read.
func sumOfCounts(a, b crashstate.Tried) crashstate.Tried {
	sum := crashstate.Tried{}
	maps.Copy(sum, a)
	sum.Add(b)
	return sum
}

// crashStatesFile is the file in the runs directory that holds a [savedCrashStates], and
// crashStatesSchema is the version of its format.
const crashStatesFile, crashStatesSchema = "crash-states.json", 1

// savedCrashStates holds the counts of all earlier searches, by the name of the system.
type savedCrashStates struct {
	Schema  int                         `json:"schema"`
	Systems map[string]crashstate.Tried `json:"systems"`
}

func readCrashStates(store string) (savedCrashStates, error) {
	path, saved := filepath.Join(store, crashStatesFile), savedCrashStates{Schema: crashStatesSchema}
	err := output.ReadState(path, &saved)
	return saved, err
}

// load reads what earlier searches of a system have tested from the runs directory.
func (c *CrashStates) load(store, system string) error {
	saved, err := readCrashStates(store)
	c.triedEver = sumOfCounts(nil, saved.Systems[system])
	return err
}

// save adds the counts of this search to the runs directory. It reads the file again, since
// another search may have ended meanwhile.
func (c *CrashStates) save(store, system string) error {
	if len(c.triedNow) == 0 {
		return nil
	}
	saved, err := readCrashStates(store)
	if err != nil {
		return err
	}
	if saved.Systems == nil {
		saved.Systems = map[string]crashstate.Tried{}
	}
	saved.Systems[system] = sumOfCounts(saved.Systems[system], c.triedNow)
	return output.SaveState(filepath.Join(store, crashStatesFile), saved)
}
