package suite

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/controls"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// readControls reads the key controls: true, false, or the controls that may be missed.
func (sf *suiteFile) readControls(setting yamldoc.Value) error {
	if !setting.IsMap() {
		if setting.Decode(&sf.controls) != nil {
			return setting.Errorf("want true, false, or {accept: [NAME]}")
		}
		return nil
	}
	var value struct {
		Accept []string `json:"accept"`
	}
	if err := setting.Decode(&value); err != nil {
		return err
	}
	for _, name := range value.Accept {
		if !slices.Contains(controls.Names(), name) {
			return setting.At("accept").Unknown(fmt.Sprintf("there is no control %q", name), name,
				controls.Names())
		}
	}
	sf.controls, sf.acceptedMisses = true, value.Accept
	return nil
}

// controlSetup is the configuration with which a night runs the controls of a system. A control is
// a run with an injected bug, which shows that the configuration can detect such bugs.
type controlSetup struct {
	controls.Setup
	spec run.Spec // of any run of the system
}

// setupsOf returns the setup of each system that has runs tonight. The settings are those of its
// search, or else of its first combination.
func (s *suite) setupsOf(file *suiteFile) (all []controlSetup, err error) {
	for _, system := range file.axes[0] {
		c := controlSetup{Setup: controls.Setup{System: system.name, Known: s.known, Faults: []string{}}}
		entries := []entry{system}
		for _, r := range s.allRuns {
			if r.System != system.name {
				continue
			}
			c.spec, c.Workloads = r.spec, append(c.Workloads, r.spec.Config.Workload)
			for _, f := range r.spec.Faults {
				c.Faults = append(c.Faults, f.Name())
			}
			if len(entries) == 1 && r.entries != nil {
				entries = r.entries
			}
		}
		for _, x := range s.searches {
			if x.System != system.name {
				continue
			}
			entries = []entry{system, *file.search}
			if !x.Space.Fixed("workload") {
				c.Workloads = append(c.Workloads, x.Space.Workloads...)
			}
		}
		if c.Workloads == nil || !c.spec.Rights().CreatesNodes {
			continue
		}
		if c.Config, c.FlagPositions, err = file.settingsOf(config.Default(), s.opts.Overrides,
			entries...); err != nil {
			return nil, err
		}
		slices.Sort(c.Workloads)
		slices.Sort(c.Faults)
		c.Workloads, c.Faults = slices.Compact(c.Workloads), slices.Compact(c.Faults)
		c.Config.Seed, c.FlagGiven = s.opts.Seed, s.isSetByUser(c.FlagPositions)
		c.Config.Nodes = min(c.Config.Nodes, c.spec.Config.Nodes) // a system may allow only fewer
		all = append(all, c)
	}
	return all, nil
}

// ControlSetups returns the setups of the night in the file at path, and the names of the controls
// that the file accepts as missed. The error carries the exit code.
func ControlSetups(
	env run.Env, path string, opts Options,
) (setups []controls.Setup, accepted []string, err error) {
	s := &suite{env: env, began: time.Now()}
	opts.Jobs, opts.BudgetExhausted = 1, "unknown"
	file, err := s.read(path, &opts)
	if err != nil {
		return nil, nil, err
	}
	s.opts, file.controls = opts, true
	if _, _, err := s.resolve(file); err != nil {
		return nil, nil, exit.With(exit.Usage, err)
	}
	for _, c := range s.controlSetups {
		setups = append(setups, c.Setup)
	}
	return setups, file.acceptedMisses, nil
}

// digestOf identifies everything that determines which misbehaviour a setup can detect. The build
// is not included.
func (s *suite) digestOf(ctx context.Context, c controlSetup) (string, error) {
	defer terminal.ProgressOf(ctx).Doing("preparing the build of " + render.Printable(c.System))()
	inputs, err := c.spec.Inputs(ctx)
	if err != nil {
		return "", err
	}
	h, cfg := sha256.New(), c.Config
	for _, in := range inputs {
		if in.Kind == runfacts.SystemFile || in.Kind == runfacts.Client || in.Kind == runfacts.Setup {
			fmt.Fprintln(h, in.Digest)
		}
	}
	cfg.Seed, cfg.Store, cfg.Binary, cfg.Image, cfg.UpgradeTo = 0, "", "", "", ""
	cfg.SystemOptions = nil                // the inputs have them, without secrets
	issues, _ := os.ReadFile(s.opts.Known) // there may be no file
	fmt.Fprintln(h, version.String(), settings.File(cfg), c.Workloads, c.Faults, string(issues))
	return fmt.Sprintf("%x", h.Sum(nil)[:8]), nil
}

// dueControls returns the controls to run tonight, given their latest results and the digest of the
// current setup. A control is due if it has no result for this setup, was undecided, or was missed
// without being accepted. Of the other applicable controls, the least recently run is due as well.
func dueControls(latest []night.Control, setup string) (names []string) {
	var oldest *night.Control
	for i, c := range latest {
		switch {
		case c.Setup != setup, c.Result == night.ControlUndecided,
			c.Result == night.ControlMissed && !c.Accepted:
			names = append(names, c.Name)
		case c.Result == night.ControlAllowed, c.Result == night.ControlNotPossible:
		case oldest == nil || c.Ran.Before(oldest.Ran):
			oldest = &latest[i]
		}
	}
	if oldest != nil {
		names = append(names, oldest.Name)
	}
	return names
}

// rememberControls gives the night a row for each control of each system, with its latest result.
// last may be nil.
func (s *suite) rememberControls(last *suitereport.Suite, accepted []string) {
	s.summary.Controls = nil
	for _, setup := range s.controlSetups {
		for _, name := range controls.Names() {
			c := night.Control{System: setup.System, Name: name, Result: night.ControlUndecided,
				Text: "it has not been run yet"}
			for i := 0; last != nil && i < len(last.Controls); i++ {
				if old := last.Controls[i]; old.System == c.System && old.Name == name {
					c = old
				}
			}
			c.Accepted = slices.Contains(accepted, name) || c.Known != ""
			c.Link = rebaseLink(c.Link, s.opts.Out, s.opts.Out)
			s.summary.Controls = append(s.summary.Controls, c)
		}
	}
}

// controlRuns makes the runs of the controls in the background.
type controlRuns struct {
	cancel  func()
	results chan controlResults // has room for those of each setup; closed after the last
	err     error
}

// controlResults are the results of the due controls of a setup.
type controlResults struct {
	setup  int // its index
	digest string
	rows   []night.Control
	err    error
}

// controlRows returns the rows of the controls of the setup with an index.
func (s *suite) controlRows(setup int) []night.Control {
	n := len(controls.Names())
	return s.summary.Controls[setup*n:][:n]
}

// beginControls begins to run the controls that are due, until a deadline. The next night goes on
// with controls for which there was no time. The caller must call [suite.endControls].
func (s *suite) beginControls(ctx context.Context, until time.Time) {
	ctx, s.controls.cancel = context.WithCancel(ctx)
	results := make(chan controlResults, len(s.controlSetups))
	s.controls.results = results
	buildCtx, cancel := campaign.WithBudget(ctx, s.deadline())
	defer cancel()
	var tasks []func(until time.Time)
	for i, c := range s.controlSetups {
		if buildCtx.Err() != nil || s.failedFast() {
			break
		}
		digest, err := s.digestOf(buildCtx, c)
		if err != nil {
			if !campaign.IsCut(buildCtx) {
				s.controls.err = errors.Join(s.controls.err,
					fmt.Errorf("the controls of %s: %w", c.System, err))
			}
			continue
		}
		due := dueControls(s.controlRows(i), digest)
		tasks = append(tasks, func(until time.Time) {
			rows, err := controls.Run(ctx, s.env, c.Setup, due, controls.Options{Until: until,
				Jobs: s.opts.SearchJobs, OutDir: s.opts.Out, AcceptKnown: true})
			results <- controlResults{i, digest, rows, err}
		})
	}
	go func() {
		defer close(results)
		for i := 0; i < len(tasks) && ctx.Err() == nil; i++ {
			tasks[i](splitDeadline(until, len(tasks)-i))
		}
	}()
}

// pollControls records the results of the controls that have ended. It does not wait.
func (s *suite) pollControls() {
	for range len(s.controls.results) {
		s.recordControls(<-s.controls.results)
	}
}

// endControls waits for the controls, records their results, and returns their errors.
func (s *suite) endControls() error {
	defer s.controls.cancel()
	for r := range s.controls.results {
		s.recordControls(r)
	}
	return s.controls.err
}

// recordControls updates the rows of a setup's controls.
func (s *suite) recordControls(r controlResults) {
	for _, result := range r.rows {
		row := &s.controlRows(r.setup)[slices.Index(controls.Names(), result.Name)]
		isOpenMiss := row.Result == night.ControlMissed && row.Known == ""
		decidedForSetup := row.Result != night.ControlUndecided && row.Setup == r.digest
		if result.Result == night.ControlUndecided && (isOpenMiss || decidedForSetup) {
			continue
		}
		result.Setup, result.Ran = r.digest, time.Now()
		result.Accepted = result.Accepted || slices.Contains(s.file.acceptedMisses, result.Name)
		*row = result
	}
	s.controls.err = errors.Join(s.controls.err, r.err)
	s.saveProgress()
}
