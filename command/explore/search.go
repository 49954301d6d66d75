package explore

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/explore/internal/scenario"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// TimeLimit is the least time for which the clients of a run work. A run with long faults, or of a
// store that elects slowly, takes longer.
const TimeLimit = 5 * time.Second

// Search chooses random runs until its time is up, and counts what they show.
type Search struct {
	Space Space
	// Generate returns the settings of the nth run and its plan. If Generate is nil, they are
	// generated from Space.
	Generate func(n int) run.Plan
	// Scenarios gives a share of the runs that are generated from Space a plan of scenarios.
	Scenarios Scenarios
	// Campaign makes the runs of [Search.Next], and has the time limit of the whole search.
	Campaign campaign.Campaign
	// Request returns the run for some settings and a plan or nil; the same arguments give the same
	// run. After an error the search tries other settings, since random settings may conflict with the
	// fixed settings, or need more time.
	Request run.Requester
	// Known are the failures that are not listed in Failures.
	Known knownissue.Issues
	// System names the system in the rows of the runs. Their links start from the directory OutDir.
	System, OutDir string
	// ReservedTime is the time that is left unused at the end.
	ReservedTime time.Duration
	// Frequent has the needs of the failures that hide others. Most runs avoid one need of each.
	Frequent []Needs
	// Ended is called with each run after it was counted.
	Ended func(Run)
	// Interrupted is called with each unfinished run that does not count; it may be nil.
	Interrupted func(run.Result)

	// Generated counts the generated settings.
	Generated int
	// Failures names the failures in the order in which they were found.
	Failures []cause.ID
	// Outcomes counts the generated runs by outcome.
	Outcomes map[failure.Outcome]int
	// Effects records which kinds of fault take effect.
	Effects Effects
	// EventCoverage counts the faults that began at an event.
	EventCoverage EventCoverage
	// FailpointCoverage counts the faults that hit a disk failpoint.
	FailpointCoverage FailpointCoverage
	// CrashStates counts the crash states that the generated runs have tested.
	CrashStates CrashStates

	exampleRuns
	costs      costTracker
	references referenceBudget
	earlyEnds
	randomRuns   int           // how many settings of random runs were generated
	seenFailures []cause.ID    // the failures of all runs, known issues too
	failedBoots  int           // how many clusters in a row did not start
	slowestBoot  time.Duration // of the clusters that have started
}

// Run is a run that has ended.
type Run struct {
	run.Result
	// Plan is the argument of [Search.Request] that repeats the run.
	run.Plan
	// Row describes a generated run.
	Row night.Run
	// Keep reports that the run is worth keeping, see [exampleRuns.IsExample].
	Keep bool
	// New reports that the run has added a failure to [Search.Failures].
	New bool
	// Avoided names the writes and faults that the run went without; see [Search.Frequent].
	Avoided []string
	// RefusedSettings names the random options or the random size with which the cluster did not
	// start. No cluster has ever started with them, so the build may not know them. Such a run does
	// not count, and the search stops choosing settings that never start.
	RefusedSettings string
}

// Load reads what earlier searches of the system have tried from the runs directory.
func (s *Search) Load() error {
	store, system := s.Space.Base.Store, s.Space.System.Name()
	return errors.Join(s.Scenarios.Load(store, system), s.CrashStates.load(store, system))
}

// Save adds what this search has tried to the runs directory.
func (s *Search) Save() error {
	store, system := s.Space.Base.Store, s.Space.System.Name()
	return errors.Join(s.Scenarios.Save(store, system), s.CrashStates.save(store, system))
}

// Next returns the next run, or nil if the search is over. It returns an error if the settings are
// invalid.
func (s *Search) Next() (*campaign.Job, error) {
	if !s.hasTime() || s.failedBoots >= maxFailedBoots {
		return nil, nil
	}
	s.Space.avoided = s.chooseAvoided()
	q, scenarios, err := s.generateRequest()
	avoided := s.Space.avoided.Faults
	if err == nil {
		avoided = collect.Distinct(append(q.LeaveOut(s.Space.avoided.Writes), avoided...))
	}
	s.Space.avoided = Needs{}
	q.RequiredFaults, q.TriedCrashStates = s.Effects.suspectedIneffective(), s.CrashStates.triedEver
	q.EndsEarlyFor = s.endsEarlyFor(q.Config.Seed)
	q.NoReference = s.references.whyNone(q.Plan().Steps())
	recordScenarios := s.Scenarios.trackRun(scenarios, q.Config.TimeLimit)
	recordCost := s.costs.trackRun(s.affordableSpace().featuresOf(q.Plan()))
	return s.job(q, func(res run.Result) {
		recordScenarios(res)
		s.references.add(res.Phases)
		recordCost(s.cost(res.Phases...))
		s.CrashStates.add(res, s.cost)
		r := Run{Result: res, Plan: q.Plan(), Avoided: avoided}
		r.Config = res.WithFailedCrashPoints(q.Config)
		s.recordRun(r)
	}), err
}

// job returns the job for a run. record receives the result if the run has finished, or has shown a
// new failure before the budget or a signal stopped it. The exception is a stale read that may be
// an already seen lost update; see [failure.Run.IsUnfinishedLoss].
func (s *Search) job(q run.Request, record func(run.Result)) *campaign.Job {
	onEnd := func(res run.Result) {
		e := res.Evidence()
		counts := e.Outcome != failure.NotRun && !res.Interrupted || s.showsUnseenFailure(res)
		if counts && !e.IsUnfinishedLoss(s.seenFailures) {
			record(res)
		} else if s.Interrupted != nil {
			s.Interrupted(res)
		}
	}
	return &campaign.Job{Request: q, Ended: onEnd, Interrupted: onEnd}
}

// showsUnseenFailure reports whether the search would lose a failure if it discarded the run.
func (s *Search) showsUnseenFailure(res run.Result) bool {
	return slices.ContainsFunc(failure.Causes(res.Evidence().Problems), func(p failure.Problem) bool {
		isViolation := p.Outcome == failure.Invalid && p.Known == ""
		return isViolation && !slices.Contains(s.seenFailures, p.Failure())
	})
}

// maxFailedBoots is the number of clusters in a row that do not start, after which a search ends.
const maxFailedBoots = 10

// hasTime reports whether there is time for another run. Without a reserve, runs start until the
// deadline, since a run that is cut is still checked for safety.
func (s *Search) hasTime() bool {
	return s.Generated == 0 || s.ReservedTime == 0 ||
		s.Campaign.Fits(s.Space.Base.TimeLimit+s.ReservedTime)
}

// maxUnusableSettings bounds how many random settings in a row may be unusable.
const maxUnusableSettings = 100

// generateRequest returns the request for a new run, and its scenarios, which are nil for a random
// run.
func (s *Search) generateRequest() (run.Request, *scenario.Run, error) {
	if s.Generate == nil && s.Space.pastsAreDue(s.Generated) {
		if in := s.Space.generatePasts(s.Generated); in.Schedule != nil {
			if q, err := s.request(in); err == nil {
				s.Generated++
				return q, nil, nil
			}
		}
	}
	if s.Scenarios.isDue() {
		if cfg, r := s.Scenarios.generate(s.affordableSpace()); r != nil {
			if q, err := s.request(run.Plan{Config: cfg, Schedule: &r.Plan}); err == nil {
				s.Generated++
				return q, r, nil
			}
			s.Scenarios.End(*r, nil) // the random settings conflict with the fixed settings
		}
	}
	q, err := s.randomRequest()
	return q, nil, err
}

// randomRequest returns the request for a random run. It tries other settings if the settings are
// unusable.
func (s *Search) randomRequest() (q run.Request, err error) {
	for try := range maxUnusableSettings {
		s.Generated++
		s.randomRuns++
		in := s.nthRandomRun(s.randomRuns, try >= maxUnusableSettings/2)
		limit := in.Config.TimeLimit
		if limit > s.Space.Base.TimeLimit && !s.Campaign.Fits(2*limit+s.ReservedTime) {
			continue // with its waits for recovery, the run might outlast the budget
		}
		if q, err = s.request(in); err == nil {
			break
		}
	}
	return q, err
}

// nthRandomRun returns the nth random run. If short is set, the run keeps the time limit of the
// base settings, even if the store is slow.
func (s *Search) nthRandomRun(n int, short bool) run.Plan {
	if s.Generate != nil {
		return s.Generate(n)
	}
	space := s.affordableSpace()
	space.Fixed = func(setting string) bool {
		return short && setting == "time-limit" || s.Space.isFixed(setting)
	}
	in := space.generate(n, &s.EventCoverage)
	s.FailpointCoverage.preferUntried(in.Schedule)
	return in
}

// request returns the request for a generated run.
func (s *Search) request(in run.Plan) (run.Request, error) {
	cfg := &in.Config
	// A boot that hangs must not take the time of many runs.
	shortensBoot := s.slowestBoot > 0 || s.hasUnprovenSize(*cfg)
	if shortensBoot && !s.Space.isFixed("boot-limit") {
		usual := (bootSlack * s.slowestBoot).Round(time.Minute)
		cfg.BootLimit = min(cfg.BootLimit, max(shortBootLimit, usual))
	}
	if s.Space.Base.CrashStates == "" && !s.CrashStates.isDue() {
		cfg.CrashStates = ""
	}
	return s.Request(in)
}

// hasUnprovenSize reports whether cfg has a random cluster size with which no cluster has started
// yet. The store may not support that size.
func (s *Search) hasUnprovenSize(cfg config.Config) bool {
	return cfg.Nodes != s.Space.Base.Nodes && s.Space.sizes.isUnproven(cfg.Nodes)
}

// learnFromStart records whether the cluster of a run has started. If a random setting may have
// kept it from starting, learnFromStart describes that setting.
func (s *Search) learnFromStart(cfg config.Config, res run.Result) (refused string) {
	switch failed := res.Boot != nil; {
	case !failed && res.Failure == nil:
		s.failedBoots = 0
		s.slowestBoot = max(s.slowestBoot, res.BootTime())
		s.Space.sizes[cfg.Nodes].started = true
		s.Space.Options.recordStart(cfg.SystemOptions)
	case failed && s.hasUnprovenSize(cfg):
		s.Space.sizes[cfg.Nodes].failedStarts++
		return "--nodes " + strconv.Itoa(cfg.Nodes)
	case failed && res.Boot.Ended && s.Space.Options.blameForFailedStart(cfg.SystemOptions):
		return "the options " + settings.Options(cfg.SystemOptions)
	case failed:
		s.failedBoots++
	}
	return ""
}

// recordRun records the result of a generated run.
func (s *Search) recordRun(r Run) {
	res := r.Result
	if r.RefusedSettings = s.learnFromStart(r.Config, res); r.RefusedSettings != "" {
		s.Ended(r)
		return
	}
	for _, p := range res.Evidence().Problems {
		s.seenFailures = collect.AppendUnique(s.seenFailures, p.Failure())
	}
	if s.Outcomes == nil {
		s.Outcomes = map[failure.Outcome]int{}
	}
	r.Row = night.Run{Search: true, System: s.System, Workload: r.Config.Workload,
		Seed: r.Config.Seed, Avoided: r.Avoided}
	resultfiles.FillRow(&r.Row, res, s.OutDir, s.Known)
	s.Outcomes[r.Row.Outcome]++
	s.recordEarlyEnd(&r)
	r.Keep = s.IsExample(&r.Row, r.Evidence())
	s.countFaults(res.Report)
	for _, p := range r.Row.Causes() {
		if p.Outcome == failure.Invalid && p.Known == "" && !slices.Contains(s.Failures, p.Failure()) {
			s.Failures, r.New, r.Keep = append(s.Failures, p.Failure()), true, true
			break // each failure gets a run of its own
		}
	}
	s.Ended(r)
}

// Adopt counts a run that was made for another purpose as a generated run, if it is the first to
// show some failure. It reports whether it did.
func (s *Search) Adopt(r Run) bool {
	isFirst := s.showsUnseenFailure(r.Result) &&
		!new(r.Evidence()).IsUnfinishedLoss(s.seenFailures)
	if isFirst {
		s.recordRun(r)
	}
	return isFirst
}

func (s *Search) countFaults(rep *runreport.Report) {
	if rep == nil {
		return
	}
	s.EventCoverage.add(rep.Faults)
	s.FailpointCoverage.add(rep.Faults)
	s.Effects.add(rep.Faults)
}
