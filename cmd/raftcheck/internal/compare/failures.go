package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/nemesis"
)

// The origins of a failure.
const (
	newInBuild   = "new in this build"
	moreFrequent = "more frequent in this build"
	inBoth       = "in both"
	tooRare      = "too rare to tell"
)

// failure is a failure that NEW has shown, and that is no known issue.
type failure struct {
	name string
	// seen counts the runs that showed the failure, without replays.
	seen int
	// plans are the plans that test replays.
	plans []*failingPlan
	test  *pairTest
	// settled reports that test has ended. inOld reports that any run of OLD showed the failure.
	settled, inOld bool
	// spent is the time of its replays, and inProgress counts its pairs that have not ended.
	spent      time.Duration
	inProgress int
	// undecided counts the pairs in which a run had no verdict.
	undecided int
}

// origin returns what the replays so far say about the failure.
func (f *failure) origin() string {
	switch {
	case f.test.provesWorse() && f.inOld:
		return moreFrequent
	case f.test.provesWorse():
		return newInBuild
	case f.inOld && !f.test.looksWorse():
		return inBoth
	}
	return tooRare
}

// bestPlan returns the plan that is likeliest to show the failure again.
func (f *failure) bestPlan() *failingPlan {
	chance := func(p *failingPlan) float64 { return float64(p.shown[f.name]+1) / float64(p.pairs+2) }
	return slices.MaxFunc(f.plans, func(a, b *failingPlan) int {
		return cmp.Compare(chance(a), chance(b))
	})
}

// plan is what it takes to repeat a run. schedule is nil if the settings draw it.
type plan struct {
	cfg      config.Config
	schedule *nemesis.Schedule
}

// failingPlan is a plan with which NEW failed.
type failingPlan struct {
	plan
	// found is the run that failed. It was selected for that, so it is no evidence in a test.
	found run.Result
	// pairs counts its replays on both builds, and shown those in which NEW showed each failure.
	pairs int
	shown map[string]int
}

// maxPlans is the number of plans that are kept for the test of a failure.
const maxPlans = 3

// failures are the failures of NEW, in the order in which they were found.
type failures struct {
	all   []*failure
	sets  map[string]bool // the sets of failures that runs have shown
	tests int             // the number of tests that have begun
}

// named returns the failure with this name, or nil.
func (fs *failures) named(name string) *failure {
	if i := slices.IndexFunc(fs.all, func(f *failure) bool { return f.name == name }); i >= 0 {
		return fs.all[i]
	}
	return nil
}

// add records a run of NEW that showed the named failures, and reports whether the run is needed.
// A failure that is in both builds is tested again when it comes with other failures than before,
// since a second bug may have the same symptom.
func (fs *failures) add(p plan, res run.Result, names []string) (keep bool) {
	failing := &failingPlan{plan: p, found: res, shown: map[string]int{}}
	set := fmt.Sprintf("%q %q", slices.Sorted(slices.Values(names)), p.cfg.UpgradeTo)
	for _, name := range names {
		f := fs.named(name)
		if f == nil {
			f = &failure{name: name}
			fs.all = append(fs.all, f)
		}
		if f.test == nil || f.settled && f.origin() == inBoth && !fs.sets[set] {
			fs.tests++
			f.test, f.plans, f.settled = &pairTest{number: fs.tests}, nil, false
		}
		if !f.settled && (len(f.plans) < maxPlans || !fs.sets[set]) {
			f.plans, keep = append(f.plans, failing), true
		}
	}
	fs.sets[set] = true
	return keep
}

// namesOf returns the names of the failures of a run that are no known issues, the cause first.
func namesOf(row report.SuiteRun) (names []string) {
	for _, p := range row.Problems {
		if p.Outcome == report.RunInvalid && p.Known == "" && !slices.Contains(names, p.Failure()) {
			names = append(names, p.Failure())
		}
	}
	return names
}

// refusal is the name of the failure that a cluster does not start with these settings.
func refusal(cfg config.Config) string {
	return strings.TrimSpace(fmt.Sprintf("nodes do not start with --nodes %d %s", cfg.Nodes,
		settings.Options(cfg.SystemOptions)))
}
