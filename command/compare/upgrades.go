package compare

import (
	"errors"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// upgrades are the runs in which the nodes are upgraded from OLD to NEW under faults.
type upgrades struct {
	runCount
	// Skipped says why there are no such runs.
	Skipped string `json:"skipped,omitempty"`

	begun     int // runs that have begun
	generated int // random settings so far, including unusable settings
	passed    int // valid runs
	// isPaired says that every other upgrade sends the store's own requests.
	isPaired bool
	// reachedUpgrade reports that some run got as far as its upgrade.
	reachedUpgrade bool
}

// needsRetry reports whether to try another upgrade because every run so far ended before a node
// was upgraded, and so tested only OLD.
func (u *upgrades) needsRetry() bool {
	testedOnlyOld := u.Decided > 0 && !u.reachedUpgrade
	allEnded := u.Runs == u.begun
	return testedOnlyOld && allEnded && u.Runs < retryLimit
}

// result returns the upgrades for the report. If no run got as far as its upgrade, no run counts as
// decided.
func (u *upgrades) result() upgrades {
	r := *u
	if u.Decided > 0 && !u.reachedUpgrade {
		r.Decided = 0
		if u.Runs >= retryLimit {
			r.Skipped = "OLD failed before any node was upgraded"
		}
	}
	return r
}

// isUpgrade reports whether a plan for NEW begins on an earlier build.
func (g *gate) isUpgrade(p run.Plan) bool { return g.opts.Search && p.Config.UpgradeTo != "" }

// recordBuilds records which builds took part when a plan for NEW showed a finding.
func (g *gate) recordBuilds(f *finding, p run.Plan) {
	if g.isUpgrade(p) {
		f.inUpgrade = true
	} else {
		f.inNewAlone = true
	}
}

// notesOnOld returns a note for each failure in a search that does not count against NEW.
func (fs findings) notesOnOld() (notes []string) {
	for _, f := range fs {
		if f.isInNew() || f.field != "" {
			continue
		}
		note := "Only in OLD: " + f.displayName + ". No run of NEW alone showed it, which does not " +
			"prove that it is fixed"
		if f.inUpgrade {
			note += ". In upgrades, it may hide other failures"
		}
		notes = append(notes, note)
	}
	return notes
}

// sameProgram is a reason why there are no upgrades.
const sameProgram = "OLD and NEW are the same program"

// whyNoUpgrade returns why nodes cannot be upgraded from one build to another, or "".
func whyNoUpgrade(from, to build) string {
	switch {
	case from.cfg.System != to.cfg.System ||
		!maps.Equal(from.cfg.SystemOptions, to.cfg.SystemOptions):
		return "an upgrade needs the same system and the same options for OLD and NEW"
	case from.program() == "" || to.program() == "":
		return "OLD and NEW must each name an executable or an image"
	case from.program() == to.program():
		return sameProgram
	}
	return ""
}

const (
	// One upgrade is due for every upgradePeriod runs of the search.
	upgradePeriod = 10
	// maxUnusableSettings bounds how many random settings in a row may be unusable for an upgrade.
	maxUnusableSettings = 100
)

// nextUpgrade returns a run with an upgrade if one is due, or else nil.
func (g *gate) nextUpgrade() *campaign.Job {
	u, space := &g.upgrades, g.spaceOfBothBuilds("time-limit")
	if !g.isSetByUser("time-limit") {
		space.Base.TimeLimit *= 2 // for faults before, between and after the steps of an upgrade
	}
	// The store's own requests cannot share a cluster with keys, so a store with both gets pairs of
	// upgrades. The first upgrade is due after two runs of the search.
	rounds, sendsAPI := u.begun, false
	if u.isPaired {
		rounds, sendsAPI = u.begun/2, u.begun%2 == 1
	}
	isDue := g.searchRunsBegun >= rounds*upgradePeriod+2 ||
		u.needsRetry() && g.searchRunsBegun >= failure.MinRuns
	if u.Skipped != "" || !isDue || !g.search.Campaign.Fits(space.Base.TimeLimit) {
		return nil
	}
	space.Base.Binary, space.Base.Image = g.sides[oldSide].cfg.Binary, g.sides[oldSide].cfg.Image
	space.Base.UpgradeTo = g.sides[newSide].program()
	var err error
	for range maxUnusableSettings {
		u.generated++
		in := space.Generate(u.generated)
		if u.isPaired && sendsAPI != (in.Config.Workload == api.Workload) {
			err = errors.New("the search generates no settings for one of its workloads")
			continue
		}
		var q run.Request
		if q, err = g.search.Request(in); err == nil {
			u.begun++
			return &campaign.Job{Request: q, Interrupted: g.discard,
				Ended: func(res run.Result) { g.upgradeEnded(q, res) }}
		}
	}
	u.Skipped = err.Error()
	return nil
}

// upgradeEnded records a run with an upgrade.
func (g *gate) upgradeEnded(q run.Request, res run.Result) {
	u := &g.upgrades
	u.reachedUpgrade = u.reachedUpgrade || reachedUpgrade(res)
	u.add(res)
	if !res.Outcome().HasVerdict() && hasOneBuild(res) {
		u.Skipped = sameProgram
	}
	if res.Outcome() == failure.Valid {
		u.passed++
	}
	p := run.Plan{Config: res.WithFailedCrashPoints(q.Config), Schedule: q.Schedule}
	g.recordIdentity(oldSide, p, res)
	g.recordSingleRun(p, res, g.evidenceOf(res))
}

// reachedUpgrade reports whether a run tried to restart a node with the new build.
func reachedUpgrade(res run.Result) bool {
	return res.Report != nil && slices.ContainsFunc(res.Report.Faults, func(f runreport.Fault) bool {
		return f.Name == nemesis.UpgradeFault && f.Outcome != runreport.Skipped
	})
}

// hasOneBuild reports whether the two builds of an upgrade turned out to be the same, as two tags
// of an image are.
func hasOneBuild(res run.Result) bool {
	if res.Report == nil {
		return false
	}
	b := res.Report.Run.Builds
	return len(b) == 2 && b[0].Digest != "" && b[0].Digest == b[1].Digest
}

// restartFault takes the place of an upgrade in the runs of OLD.
const restartFault = faultname.RollingRestart

// countRestartsAsUpgrade records the restarts of a run of OLD as an upgrade, see
// [gate.withoutUpgrade]. Otherwise the run would be inconclusive for any failure that may need the
// upgrade fault. It does so even if the restarts were skipped because their nodes were down: those
// nodes restart anyway when their fault is healed.
func countRestartsAsUpgrade(r failure.Run) {
	if len(r.Faults) > 0 {
		r.Faults[nemesis.UpgradeFault] = r.Faults[restartFault]
	}
}

// withoutUpgrade returns a plan that restarts nodes at the same times as an upgrade, but
// with the build that they had.
func (g *gate) withoutUpgrade(p run.Plan) run.Plan {
	schedule := *p.Schedule
	schedule.Steps = slices.Clone(schedule.Steps)
	for i, step := range schedule.Steps {
		if step.Fault == nemesis.UpgradeFault {
			schedule.Steps[i].Fault = restartFault
		}
	}
	p.Config.UpgradeTo, p.Config.Faults = "", nil
	p.Config.Binary, p.Config.Image = g.sides[oldSide].cfg.Binary, g.sides[oldSide].cfg.Image
	p.Schedule = &schedule
	return p
}
