// Package regression reads, writes and runs regression files. Such a file belongs in the repository
// of a store: it has the settings and the fault plan with which a bug showed, and says how many
// runs it takes to notice that the bug is back. docs/reference/REGRESSIONS.md describes the format.
package regression

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/settings"
	"github.com/raftcheck/raftcheck/run/story"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
)

// Test is the content of a regression file.
type Test struct {
	Path string
	// Movable makes [Test.Write] give paths from the current directory, for a file that the user will
	// copy to another directory.
	Movable bool
	// Target is the failure that the test guards against. [Test.Prepare] sets its faults.
	Target failure.Target
	// Rate is how often the build with the bug failed. Runs is the number of valid runs with which a
	// build passes.
	Rate confidence.Rate
	Runs int

	// Plan has no Schedule if the file has no steps. Its OptionalFaults are nil if the file does not
	// say which kinds of fault the failure needs.
	run.Plan

	system sut.System // set by [Test.Prepare]
	digest [32]byte   // names the test's [record]
	// stepsSetting and repeatSetting are the entries of the file, for decoding and for the positions
	// of errors. Their Key is empty if the file has no such entry. stepsSetting is "steps" or "story".
	stepsSetting  yamldoc.Value
	repeatSetting yamldoc.Value
	positions     settings.Positions // where the file sets each setting of a run
}

// OwnKeys are the keys of a regression file that are not settings of a run.
var OwnKeys = []string{"failure", "checkers", "promised", "alarms", "compared", "optional_faults",
	"other_failures", "failure_rate", "measured_on", "runs", "steps", "story", "repeat",
	"repeat_every", "focused"}

const (
	// defaultRuns is the number of runs for a file that has neither runs nor a failure rate.
	defaultRuns = 5
	// maxTime bounds the steps of a file without a time limit.
	maxTime = 24 * time.Hour
)

// Read reads a regression file. Call [Test.Prepare] before the first run. Every error names the
// line and the key.
func Read(path string) (*Test, error) {
	all, err := config.ReadFile(path)
	if err != nil {
		return nil, err
	}
	t := &Test{Path: path, positions: settings.Positions{},
		Plan: run.Plan{Config: config.Default(), Rounds: nemesis.Rounds{Repeat: 1}}}
	flags := settings.Flags(&t.Config)
	var errs []error
	for _, s := range all {
		switch flag := settings.Lookup(flags, s.Key); {
		case slices.Contains(OwnKeys, s.Key):
			errs = append(errs, t.readOwnKey(s))
		case flag == nil:
			errs = append(errs, settings.Unknown(s, flags, OwnKeys...))
		default:
			t.positions[flag.Name] = s
			errs = append(errs, settings.Set(flag, s))
		}
	}
	for _, name := range []string{"faults", "plan"} {
		if s, ok := t.positions[name]; ok && t.stepsSetting.Key != "" {
			errs = append(errs, t.conflictWithSteps(s))
		}
	}
	if t.repeatSetting.Key != "" && t.stepsSetting.Key != "steps" {
		errs = append(errs, t.repeatSetting.Errorf("there are no steps to repeat"))
	}
	if len(all) == 0 {
		errs = append(errs, fmt.Errorf("%s: it has no keys", path))
	}
	settings.Derive(&t.Config, flags)
	t.Config.Paced = t.Config.Paced && t.stepsSetting.Key == "" // explicit steps are not scaled
	t.resolvePaths()
	t.Runs = cmp.Or(t.Runs, t.Rate.PassesNeeded(), defaultRuns)
	return t, errors.Join(errs...)
}

func (t *Test) readOwnKey(s yamldoc.Value) (err error) {
	switch s.Key {
	case "failure":
		var name string
		err = s.Decode(&name)
		t.Target.Name = cause.ParseID(name)
	case "other_failures":
		var names []string
		err = s.Decode(&names)
		for _, name := range names {
			t.Target.Others = append(t.Target.Others, cause.ParseID(name))
		}
	case "checkers":
		err = s.Decode(&t.Target.Checkers)
	case "promised":
		err = s.Decode(&t.Target.Promised)
	case "alarms":
		t.Target.Alarms = &sut.Alarms{}
		err = s.Decode(t.Target.Alarms)
	case "compared":
		err = s.Decode(&t.Target.Compared)
	case "optional_faults":
		err = s.Decode(&t.OptionalFaults)
		t.OptionalFaults = append([]string{}, t.OptionalFaults...) // not nil, even if empty
	case "failure_rate":
		t.Rate, err = readRate(s)
	case "measured_on":
		err = s.Decode(&t.Target.Runtimes)
	case "runs":
		err = readCount(s, &t.Runs)
	case "repeat":
		t.repeatSetting = s
		err = readCount(s, &t.Rounds.Repeat)
	case "repeat_every":
		t.repeatSetting = s
		period := &t.Rounds.Period
		if err = s.Decode(period); err == nil && (*period <= 0 || *period > maxTime) {
			err = s.Errorf("%v: want a positive duration of at most %v", *period, maxTime)
		}
	case "focused":
		t.repeatSetting = s
		err = s.Decode(&t.Rounds.Focused)
	case "steps", "story":
		if len(s.List()) == 0 {
			err = s.Errorf("the list is empty; write faults: none for runs without faults")
		} else if t.stepsSetting.Key != "" {
			err = t.conflictWithSteps(s)
		}
		t.stepsSetting = s
	}
	return err
}

func (t *Test) conflictWithSteps(s yamldoc.Value) error {
	return s.Errorf("this key conflicts with %q; keep only one of the two keys", t.stepsSetting.Key)
}

func readRate(s yamldoc.Value) (confidence.Rate, error) {
	text, err := s.Text()
	if err != nil {
		return confidence.Rate{}, err
	}
	rate, err := confidence.ParseRate(text)
	if err != nil {
		err = s.Wrong(err)
	}
	return rate, err
}

func readCount(s yamldoc.Value, n *int) error {
	err := s.Decode(n)
	if err == nil && (*n < 1 || *n > campaign.MaxRuns) {
		err = s.Errorf("%d: want 1 to %d", *n, campaign.MaxRuns)
	}
	return err
}

// resolvePaths interprets the paths in the settings as relative to the directory of the file. A
// path that exists only relative to the current directory keeps that meaning, see [Test.Movable].
func (t *Test) resolvePaths() {
	cfg, dir := &t.Config, filepath.Dir(t.Path)
	paths := []*string{&cfg.Binary, &cfg.Dockerfile, &cfg.Plan}
	if catalog.IsFile(cfg.System) {
		paths = append(paths, &cfg.System)
	}
	if exists(filepath.Join(dir, cfg.UpgradeTo)) { // or else it is an image
		paths = append(paths, &cfg.UpgradeTo)
	}
	for _, path := range paths {
		beside := filepath.Join(dir, *path)
		isRelative := *path != "" && !filepath.IsAbs(*path)
		if isRelative && (exists(beside) || !exists(*path)) {
			*path = beside
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// IsFor reports whether the test is for a system, given by its name or the path of its file. Two
// files describe the same system if they give it the same name. A test that names no system is for
// every system.
func (t *Test) IsFor(system string) bool {
	return !t.hasSetting("system") || nameOf(t.Config.System) == nameOf(system)
}

// nameOf returns "file of NAME" for a system file that has a name, or else system itself. The
// prefix keeps such a file distinct from a built-in system of the same name.
func nameOf(system string) string {
	if !catalog.IsFile(system) {
		return system
	}
	all, _ := config.ReadFile(system) // a run reports what is wrong with the file
	for _, s := range all {
		if name, err := s.Text(); s.Key == "name" && err == nil {
			return "file of " + name
		}
	}
	return system
}

// hasSetting reports whether the file has the setting with this flag name.
func (t *Test) hasSetting(flag string) bool {
	_, ok := t.positions[flag]
	return ok
}

// Prepare applies the options, finds the system, and reads the steps. In a test of an upgrade, the
// build in the options is the build that the nodes are upgraded to.
func (t *Test) Prepare(c catalog.Catalog, opts campaign.Options) error {
	if t.Config.UpgradeTo != "" && opts.UpgradeTo == "" {
		opts.UpgradeTo, opts.Binary, opts.Image = cmp.Or(opts.Binary, opts.Image), "", ""
	}
	opts.Apply(&t.Config)
	if err := t.Config.Validate(); err != nil {
		return t.locate(err)
	}
	if t.Config.Workload == config.Default().Workload && campaign.NeedsAPI(t.Target) {
		t.Config.Workload = api.Workload
	}
	var plan *nemesis.Schedule
	if t.stepsSetting.Key != "" {
		plan = &nemesis.Schedule{}
	}
	spec, err := run.Plan{Config: t.Config, Schedule: plan}.Resolve(c)
	if err == nil && t.hasSetting("nodes") {
		err = spec.CheckNodeCount(t.Config.Nodes)
	}
	if err != nil {
		return t.locate(err)
	}
	if slices.Contains(spec.Config.Faults, run.ExternalFaults) {
		return t.positions["faults"].Errorf("a regression file cannot use external faults")
	}
	t.Config, t.system = spec.Config, spec.System
	if plan != nil {
		err = t.readSteps(spec)
		spec.Schedule = t.Schedule
	}
	if spec.Schedule != nil {
		t.Target.Faults = t.neededFaults(spec.Schedule.Steps)
	}
	return err
}

// neededFaults returns the kinds of fault that must take effect in a run that passes. Unless the
// file says otherwise, these are all kinds but those of the final liveness phase, which a search
// adds to any plan.
func (t *Test) neededFaults(steps []nemesis.Step) []string {
	return campaign.KindsOf(slices.DeleteFunc(slices.Clone(steps), func(s nemesis.Step) bool {
		return slices.Contains(t.OptionalFaults, s.Fault) ||
			t.OptionalFaults == nil && s.Policy().TestsLiveness
	}))
}

// Trial returns the series of runs that checks a prepared test. request builds the request for each
// run.
func (t *Test) Trial(request run.Requester) *trial.Trial {
	return &trial.Trial{Series: ledger.Series{Target: t.Target, OtherBuild: true}, Needed: t.Runs,
		TimeLimit: t.Config.TimeLimit,
		Request:   func(n int) (run.Request, error) { return request(t.NthRun(n)) }}
}

// readSteps reads the steps for a run, and gives them enough time unless the file has a limit.
func (t *Test) readSteps(spec run.Spec) error {
	isStory := t.stepsSetting.Key == "story"
	if isStory || !t.hasSetting("time-limit") {
		spec.Config.TimeLimit = maxTime
	}
	if isStory {
		if err := spec.ReadStory(t.stepsSetting); err != nil {
			return err
		}
		t.Config, t.Schedule = story.Settings(t.Config, *spec.Schedule), spec.Schedule
		return nil
	}
	if err := spec.ReadSteps(t.stepsSetting); err != nil {
		return err
	}
	t.Schedule = spec.Schedule
	t.Rounds.Period = cmp.Or(t.Rounds.Period, campaign.End(t.Steps()))
	for _, step := range t.Steps() {
		if end := t.Rounds.LastStart(step) + step.For; end > spec.Config.TimeLimit {
			return t.repeatSetting.Errorf("the last fault ends at %v, after the time limit of %v", end,
				spec.Config.TimeLimit)
		}
	}
	if !t.hasSetting("time-limit") {
		t.Config.TimeLimit = t.Rounds.End(t.Steps()) + campaign.AfterFaults
	}
	return nil
}

// locate adds the line of the setting that an error is about, or else the name of the file.
func (t *Test) locate(err error) error {
	if located := t.positions.Locate(err); located.Error() != err.Error() {
		return located
	}
	return fmt.Errorf("%s: %w", t.Path, err)
}

// NthRun returns the plan of the nth run of a prepared test. The seed is n, unless the file has a
// seed.
func (t *Test) NthRun(n int) run.Plan {
	p := t.Unrolled(uint64(n))
	if !t.hasSetting("seed") {
		p.Config.Seed = uint64(n)
	}
	return p
}
