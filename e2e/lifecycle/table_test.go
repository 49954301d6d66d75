// Package lifecycle follows each kind of failure from found to fixed, through the commands that a
// user types, against a small store with switchable bugs. `make lifecycle` runs the whole table,
// and the slow tests run a sample.
package lifecycle

import (
	"flag"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/run/apicheck"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/workloads"
)

var (
	sampleSize = flag.Int("lifecycle.rows", 1, "number of rows to run; 0 for all")
	sampleSeed = flag.Uint64("lifecycle.seed", 1, "seed that selects the rows")
)

// kind is a kind of failure, paired with a setup.
type kind struct {
	// bug names the build of the store, and failure is a part of the name that a night gives it.
	bug, failure string
	setup        setup
	// checker must report the bug. The findings of the checkers in similar are named, replayed and
	// matched in the same way, so this row stands for them too.
	checker, similar string
	// settings replace the usual settings of runs.
	settings map[string]string
	// needsUpgrade says that nights upgrade from the last release.
	needsUpgrade bool
	// unreleasable says that the build cannot be OLD in a gate, so the last release is.
	unreleasable bool
	// fatal says that the node stays down. A known issue then leaves the other promises unchecked, so
	// the night is UNKNOWN instead of green.
	fatal bool
	// slowness multiplies the budgets, if runs take longer than usual.
	slowness int
	// withEarlierBug says that the store has [earlierBug] too. The row then has [twoBugStages].
	withEarlierBug bool
	// group is the only Raft group that the bug affects. The row then uses the store with groups.
	group string
	// needs has the store's own writes that the bug needs. The row then uses the notes of the store
	// with groups.
	needs string
	// secondFailure is how the bug shows in another of the store's own requests. Nothing in a run
	// proves that both have one cause, so it needs a known issue of its own.
	secondFailure string
}

// store returns the name of the row's program in testdata.
func (k kind) store() string {
	if k.group != "" || k.needs != "" {
		return "groups"
	}
	return "store"
}

// systemFile returns the path of the row's system file.
func (k kind) systemFile() string {
	if k.needs != "" {
		return "testdata/notes.yaml"
	}
	return "testdata/" + k.store() + ".yaml"
}

// build returns the name of the build with all bugs of the row.
func (k kind) build() string {
	if k.withEarlierBug {
		return earlierBug + "+" + k.bug
	}
	return k.bug
}

// setup says where nodes run, and how results get from one night to the next.
type setup int

const (
	namespaces    setup = iota
	compose             // Docker, with a Compose file that has two volumes
	shards              // two shards share the runs directory
	restoredCache       // only suite.json and open/ outlast a night
	retention           // each night removes the runs of the night before
)

// kinds begins with the slowest row, so that the other rows run beside it.
var kinds = []kind{
	{bug: "degradation", failure: "low success rate", setup: namespaces, checker: "degradation",
		similar: "stable-leader rest", slowness: 4},
	{bug: "stale-read", failure: "stale read", setup: shards, checker: "linearizability",
		similar: "reads versions snapshots transactions watch lease lock"},
	{bug: "lost-write", failure: "lost update", setup: compose, checker: "set",
		// In a register, later writes would hide the loss. The limits allow for the slow restart.
		settings: map[string]string{"workload": "set", "availability-limit": "8s",
			"recovery-limit": "8s"}, slowness: 2,
		similar: `bank counter queue log duplicates rotation replicas-agree one-leader-per-term
			monotonic-terms`},
	{bug: "crash", failure: "the index is missing", setup: compose, checker: "node-health",
		fatal: true, slowness: 2},
	{bug: "alarm", failure: "the cache is nil", setup: retention, checker: "node-health",
		// These also read the logs, so the history has to preserve their findings.
		similar: `re-execution trace-applied trace-commits trace-durability trace-elections
			trace-followers trace-leader-appends trace-leaders trace-leadership trace-logs
			trace-memberships trace-quorums trace-reads trace-sessions trace-snapshots trace-stickiness
			trace-timeouts trace-votes`},
	{bug: "outage", failure: "refuses; error: status", setup: restoredCache, checker: "availability",
		similar: "recovery membership-changes", slowness: 2,
		settings: map[string]string{"availability-limit": "2s"}},
	{bug: "crash-state", failure: "the meta file is empty", setup: restoredCache,
		checker: "crash-states", settings: map[string]string{"faults": "kill,disk-slow"}, slowness: 2},
	{bug: "does-not-start", failure: "does not start", setup: retention, checker: "node-health",
		unreleasable: true, fatal: true},
	{bug: "upgrade", failure: "the data has another format", setup: shards, checker: "node-health",
		needsUpgrade: true, unreleasable: true, fatal: true},
}

// groupKind needs three nodes for each run, so it is in the whole table, but in no sample.
var groupKind = kind{bug: "stale-leader", group: "green", failure: "stale read", setup: namespaces,
	checker: "linearizability", slowness: 2,
	settings: map[string]string{"nodes": "3", "faults": "partition-leader", "time-limit": "8s",
		"fault-interval": "2s", "fault-duration": "1500ms", "op-timeout": "300ms", "rate": "200",
		"concurrency": "12", "load": "keys=3"}}

// storyKinds are in no sample either, since they need three nodes, and a failing run may wait 20 s
// for its difference to last. Their fix also adds a write and a read, which the gate must tolerate.
var storyKinds = []kind{
	{bug: "lost-likes", needs: "like", failure: "responses differ: notes", setup: shards,
		checker: "same-responses", similar: "state-survives requests-work", slowness: 3,
		settings: oneClient},
	{bug: "liked-twice", needs: "like", failure: "unlike a calm cluster: like", setup: namespaces,
		checker: "same-as-reference", secondFailure: "unlike a calm cluster: notes", slowness: 2,
		settings: oneClient},
	{bug: "few-likes", needs: "like", failure: "condition broken: like", setup: namespaces,
		checker: "stated-promises", slowness: 2, settings: oneClient},
}

var oneClient = map[string]string{"nodes": "3", "workload": "whole-api", "time-limit": "3s",
	"concurrency": "1", "load": "clients=rotating"}

// stage is a step in the life of a failure.
type stage struct {
	name string
	run  func(*story, *testing.T)
}

// laterStages follow the night that finds a failure. The sequences run side by side.
var laterStages = [][]stage{{
	{"the next night calls it still failing", (*story).stillFailing},
	{"its regression file fails", (*story).regressionFileFails},
	{"the known issue hides it", (*story).knownIssueHidesIt},
	{"the known issue hides no other kind", (*story).knownIssueHidesNoOtherKind},
	{"a night calls it fixed", (*story).fixed},
}, {
	{"it replays from the history alone", (*story).replaysFromHistory},
	{"the gate rejects the bug", (*story).gateRejectsBug},
}, {
	{"the gate clears the fix", (*story).gateClearsFix},
}}

func TestMain(m *testing.M) {
	if !testenv.SkipsClusters() {
		m.Run()
	}
}

func skipUnlessRunnable(t *testing.T) {
	t.Helper()
	testenv.SkipUnlessLong(t)
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		t.Skip("needs Linux and root, for namespaces and mounts")
	}
}

func skipInSample(t *testing.T) {
	t.Helper()
	if *sampleSize != 0 {
		t.Skip("not in a sample: -lifecycle.rows 0 runs it")
	}
}

func TestLifeOfAFailure(t *testing.T) {
	skipUnlessRunnable(t)
	programs := compile(t, slices.Concat(kinds, sample()))
	examples := &examples{}
	t.Run("running-cluster", func(t *testing.T) {
		skipInSample(t)
		t.Parallel()
		liveOnRunningCluster(t, programs)
	})
	var threeNodes sync.Mutex // on two CPUs, two such rows would leave each other no time for runs
	for _, k := range sample() {
		t.Run(k.build(), func(t *testing.T) {
			t.Parallel()
			if k.store() == "groups" {
				threeNodes.Lock()
				defer threeNodes.Unlock()
			}
			s := &story{project: newProject(t, programs, k), examples: examples}
			if k.withEarlierBug {
				s.runSideBySide(t, twoBugStages)
			} else if t.Run("a night finds it", s.found) {
				s.runSideBySide(t, laterStages)
			}
		})
	}
}

func (s *story) runSideBySide(t *testing.T, all [][]stage) {
	var sequences sync.WaitGroup
	for _, stages := range all {
		sequences.Go(func() { s.runUntilFailure(t, stages) })
	}
	sequences.Wait()
}

func (s *story) runUntilFailure(t *testing.T, stages []stage) {
	for _, stage := range stages {
		if !t.Run(stage.name, func(t *testing.T) { stage.run(s, t) }) {
			return
		}
	}
}

func sample() (rows []kind) {
	all := slices.Concat(kinds, twoBugKinds)
	if *sampleSize == 0 {
		return append(append(all, groupKind), storyKinds...)
	}
	order := rand.New(rand.NewPCG(*sampleSeed, 0)).Perm(len(all))
	for _, i := range order[:min(*sampleSize, len(all))] {
		rows = append(rows, all[i])
	}
	return rows
}

func TestEveryCheckerHasARow(t *testing.T) {
	stated := check.Promises{APIPromises: map[string]map[string]string{"like": nil}}
	checkers := slices.Concat(check.Stock(), check.Traces(), apicheck.Checkers(stated),
		[]check.Checker{check.CrashStates{}})
	for _, w := range (catalog.Catalog{}).Workloads() {
		for _, reads := range []sut.Reads{"", sut.Sequential, sut.Eventual} {
			checkers = append(checkers, workloads.CheckersFor(w, reads)...)
		}
	}
	missing := map[string]bool{}
	for _, c := range checkers {
		missing[c.Name()] = true
	}
	delete(missing, check.Coverage{}.Name()) // it finds no failures, only runs without a verdict
	for _, k := range slices.Concat(kinds, storyKinds) {
		for name := range strings.FieldsSeq(k.checker + " " + k.similar) {
			delete(missing, name)
		}
	}
	for name := range missing {
		t.Errorf("the checker %q has no row in kinds", name)
	}
}
