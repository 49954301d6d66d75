// Package controls shows whether a setup could find bugs. Each control makes the user's own store
// appear to misbehave, and lets the user's workload, checkers, waivers and known issues check the
// run. Package plant injects the misbehaviour.
package controls

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/night"
)

// Setup is how the user tests a system.
type Setup struct {
	// System is the name of the system in its suite.
	System string
	Config config.Config
	// FlagGiven reports whether the user has set a flag. It may be nil.
	FlagGiven func(flag string) bool
	// FlagPositions has the file and the line of each flag that was set in a file.
	FlagPositions settings.Positions
	// Workloads and Faults name all workloads and kinds of fault of the user's suite. They are nil if
	// the settings are those of a single test.
	Workloads, Faults []string
	Known             knownissue.Issues
}

// Options say how the runs are made.
type Options struct {
	// Until is the end of the budget; zero is no limit.
	Until time.Time
	// Jobs is the number of clusters at once; 0 means as many as the machine can run.
	Jobs int
	// OutDir is the directory to which the links to runs are relative. If it is empty, there are no
	// links.
	OutDir string
	// AcceptKnown accepts a missed control if its bug was found, but a known issue hid the finding.
	AcceptKnown bool
}

// Names returns the names of all controls.
func Names() (names []string) {
	for _, c := range allControls() {
		names = append(names, c.name)
	}
	return names
}

// Run returns a row for each of the named controls. It keeps their runs in the folder "controls" of
// the runs directory. An error means that raftcheck itself has failed; the affected controls are
// undecided.
func Run(
	ctx context.Context, env run.Env, setup Setup, names []string, opts Options,
) ([]night.Control, error) {
	if setup.FlagGiven == nil {
		setup.FlagGiven = func(string) bool { return false }
	}
	userSpec, err := run.Resolve(env.Catalog, setup.Config)
	if err != nil {
		return nil, setup.FlagPositions.Locate(err)
	}
	r := &runner{env: env, setup: setup, userSpec: userSpec, opts: opts, total: len(names),
		store:    filepath.Join(setup.Config.Store, "controls"),
		campaign: campaign.Options{Jobs: opts.Jobs}.Campaign(userSpec.Config.Nodes, opts.Until)}
	r.campaign.Progress, r.campaign.MaxErrors, r.campaign.InOrder = env.Stderr, 0, false
	rows := make([]night.Control, len(names))
	for i, name := range names {
		index := slices.Index(Names(), name)
		if index < 0 {
			return nil, fmt.Errorf("unknown control %q; the controls are %s", name,
				strings.Join(Names(), ", "))
		}
		rows[i] = night.Control{System: setup.System, Name: name, Ran: time.Now(),
			Result: night.ControlUndecided, Text: "the control was stopped before it finished"}
		r.waiting = append(r.waiting, &controlSeries{control: allControls()[index], row: &rows[i]})
	}
	if r.campaign.AtOnce > 1 { // start the slow controls first: they mostly wait
		slices.Reverse(r.waiting)
	}
	all := slices.Clone(r.waiting)
	ctx, cancel := campaign.WithBudget(ctx, opts.Until)
	defer cancel()
	err = r.campaign.Run(ctx, func() (*campaign.Job, error) { return r.next(ctx), nil })
	isInterrupted := ctx.Err() != nil && !campaign.IsCut(ctx)
	if err == nil && !isInterrupted {
		r.finishOutOfTime(all)
	}
	return rows, errors.Join(err, r.firstErr, prune(r.store))
}

// runner makes the runs of controls. Only the goroutine of the campaign uses it.
type runner struct {
	env             run.Env
	setup           Setup
	userSpec        run.Spec // the user's settings, resolved
	store           string   // the directory for the runs of controls
	opts            Options
	campaign        campaign.Campaign
	buildCache      provision.Cache
	waiting         []*controlSeries // the controls that need another run, in order
	finished, total int              // numbers of controls, for the progress lines
	firstErr        error
}

// controlSeries is the runs of one control.
type controlSeries struct {
	control
	row        *night.Control
	attempts   []*attempt
	isFinished bool
}

// next returns the next run, or nil if no control is waiting for one.
func (r *runner) next(ctx context.Context) *campaign.Job {
	for len(r.waiting) > 0 {
		s := r.waiting[0]
		r.waiting = r.waiting[1:]
		job, err := r.job(ctx, s)
		if job != nil {
			return job
		}
		if err != nil && ctx.Err() == nil {
			r.fail(s, err)
		}
	}
	return nil
}

// job returns the next run of a control, or nil if it needs none or has no time.
func (r *runner) job(ctx context.Context, s *controlSeries) (*campaign.Job, error) {
	a := &attempt{env: r.env, setup: r.setup, userSpec: r.userSpec, earlierAttempts: s.attempts,
		cfg: r.setup.Config}
	a.cfg.Control, a.cfg.Store, a.cfg.Keep, a.cfg.UpgradeTo = s.name, r.store, false, ""
	a.cfg.Seed += uint64(len(s.attempts)*len(Names()) + slices.Index(Names(), s.name))
	o, err := s.prepare(ctx, a)
	switch {
	case err != nil:
		return nil, err
	case o != outcome{}:
		r.finish(s, o)
		return nil, nil
	case !r.campaign.Until.IsZero() && time.Until(r.campaign.Until) < a.cfg.TimeLimit:
		// Campaign.Fits is too cautious here. It estimates from earlier runs, so it would expect each
		// control to build the images or to recover from an outage.
		return nil, nil
	}
	q, err := r.env.Request(run.Plan{Config: a.cfg, Schedule: a.plan})
	if err != nil {
		return nil, err
	}
	q.BuildCache = &r.buildCache
	fmt.Fprintf(r.env.Stderr, "control %s: run %d, workload %s, %v\n",
		s.name, len(s.attempts)+1, q.Workload.Name(), a.cfg.TimeLimit)
	return &campaign.Job{Request: q, Interrupted: campaign.RemoveRun, Ended: func(res run.Result) {
		a.res = res
		s.attempts = append(s.attempts, a)
		o, err := s.outcomeOfRun(ctx, a)
		a.outcome = o
		switch {
		case err != nil:
			r.fail(s, err)
		case o.retry && len(s.attempts) < s.maxRuns:
			r.waiting = append(r.waiting, s)
		default:
			r.finish(s, o)
		}
	}}, nil
}

func (r *runner) fail(s *controlSeries, err error) {
	if r.firstErr == nil {
		r.firstErr = fmt.Errorf("control %s: %w", s.name, err)
	}
	r.finish(s, undecided("%s", phrase.FirstLine(err.Error())))
}

// finishOutOfTime finishes the controls for which the budget was too short.
func (r *runner) finishOutOfTime(all []*controlSeries) {
	for _, s := range all {
		if s.isFinished {
			continue
		}
		o := outOfTime()
		if n := len(s.attempts); n > 0 {
			o.text += fmt.Sprintf(" (run %d: %s)", n, s.attempts[n-1].outcome.text)
		}
		r.finish(s, o)
	}
}

// finish fills in the row of a control, and keeps only the run that decides it.
func (r *runner) finish(s *controlSeries, o outcome) {
	decidingIndex := len(s.attempts) - 1
	for i, a := range slices.Backward(s.attempts) {
		// If an earlier run missed the bug, report that miss, even if the last run could inject nothing.
		if o.result == night.ControlNotPossible && a.outcome.result == night.ControlMissed {
			o, decidingIndex = a.outcome, i
		}
	}
	if o.known != "" && r.opts.AcceptKnown {
		s.row.Accepted = true
		o.advice = ""
	}
	s.row.Result, s.row.Text, s.row.Advice, s.row.Known = o.result, o.text, o.advice, o.known
	s.row.Ran = time.Now()
	s.isFinished = true
	r.finished++
	status := fmt.Sprintf("control %s: %s (%d of %d)", s.name, o.result, r.finished, r.total)
	if o.result != night.ControlNoticed {
		status += ": " + strings.TrimSuffix(o.text+"; "+o.advice, "; ")
	}
	fmt.Fprintln(r.env.Stderr, render.Printable(status))
	for i, a := range s.attempts {
		if i != decidingIndex {
			campaign.RemoveRun(a.res)
			continue
		}
		s.row.Dir = a.res.Dir
		if a.res.Report != nil && r.opts.OutDir != "" {
			s.row.Link = resultfiles.RelativeLink(r.opts.OutDir, a.res.Dir)
		}
	}
}
