package campaign

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/settings"
)

// Options say where and on which build a saved plan runs. Empty fields keep the saved settings.
type Options struct {
	Store string // directory of the new runs
	Jobs  int    // clusters at once; 0 means as many as the CPUs can run
	// Image, Binary or Dockerfile names the build of the nodes, and UpgradeTo the build that they are
	// upgraded to.
	Image, Binary, Dockerfile, UpgradeTo string
	// System names the system, or its file on this machine.
	System  string
	Runtime string
	// TrustPrograms lets programs start even if only a saved run names them; see [Plan.Announce].
	TrustPrograms bool
	FakeBugs      string   // bugs to enable in the fake runtime
	Failure       cause.ID // the failure to follow, see [Options.Follow]
	Known         knownissue.Issues
}

// namesBuild reports whether the user has chosen the build of the nodes.
func (o Options) namesBuild() bool { return cmp.Or(o.Image, o.Binary, o.Dockerfile) != "" }

// OptionsFor returns the options with which a plan runs on the build and the machine of cfg.
func OptionsFor(cfg config.Config) Options {
	return Options{Store: cfg.Store, System: cfg.System, Image: cfg.Image, Binary: cfg.Binary,
		Dockerfile: cfg.Dockerfile, UpgradeTo: cfg.UpgradeTo, Runtime: cfg.Runtime, FakeBugs: cfg.Fake}
}

// Apply replaces the settings in cfg that the options name.
func (o Options) Apply(cfg *config.Config) {
	if !catalog.RightsOf(o.System).CreatesNodes { // a running cluster cannot use the saved build
		cfg.Runtime, cfg.Image, cfg.Binary, cfg.Dockerfile = "", "", "", ""
		cfg.CrashStates = ""
		cfg.UpgradeTo = cmp.Or(o.UpgradeTo, cfg.UpgradeTo)
	} else if o.System != "" && !rights.On(cfg.Runtime).CreatesNodes {
		cfg.Runtime = ""
	}
	cfg.Store, cfg.Fake = o.Store, o.FakeBugs
	cfg.Runtime = cmp.Or(o.Runtime, cfg.Runtime)
	if o.namesBuild() {
		cfg.Image, cfg.Binary, cfg.Dockerfile = o.Image, o.Binary, o.Dockerfile
	}
	if cfg.UpgradeTo != "" {
		cfg.UpgradeTo = cmp.Or(o.UpgradeTo, cfg.UpgradeTo)
	}
	if o.System != "" {
		cfg.System, cfg.SystemSpec, cfg.SystemFiles = o.System, "", nil
	}
}

// OpenPlan reads the settings and the plan of a saved run: a directory, an archive or a single
// history file. Settings that are missing in runs of an earlier version get their defaults. It
// starts nothing; call [Plan.Announce] before the first run.
func OpenPlan(ctx context.Context, env run.Env, saved *store.Run, opts Options) (*Plan, error) {
	read, err := run.ReadHistory(saved.HistoryPath(), run.CheckOptions{})
	if err != nil {
		return nil, exit.WithHint(fmt.Errorf("read the history of %s: %w", saved.ID(), err),
			"name a run of raftcheck: its directory, its bundle or its history.jsonl")
	}
	h := read.History
	p := &Plan{Options: opts, History: h, OnlyHistory: isOnlyHistory(saved)}
	isDir := !p.OnlyHistory && !saved.Packed()
	p.isOwn = isDir && runsdir.IsOwn(saved.Dir(), opts.Store,
		store.ConfigFile, store.ScheduleFile, filepath.Base(saved.HistoryPath()))
	p.Trusted = p.isOwn
	if p.Config, err = p.savedSettings(saved); err != nil {
		return nil, err
	}
	p.Saved, p.hasUsersSystem = p.Config, isDir && hasUsersSystem(saved.Dir(), p.Config)
	opts.Apply(&p.Config)
	plan, err := p.savedPlan(saved)
	if err != nil && p.Config.Control != "" {
		return nil, exit.WithHint(err, "use raftcheck controls to run the control again")
	} else if err != nil {
		return nil, exit.WithHint(err, "this command generates the same plan "+
			"again: "+settings.Command(p.Config))
	}
	if plan == nil || slices.Contains(p.Config.Faults, run.ExternalFaults) {
		plan = new(Recorded(h, regeneratePlan(env, p.Config)))
		p.Config.TimeLimit = max(p.Config.TimeLimit, End(plan.Steps)) // faults may have come late
		note := "the run saved no plan; repeating the faults that its history records"
		if !h.Complete {
			note += fmt.Sprintf("; the history ends early, at %v, so later faults are missing",
				h.Ops.End().Round(time.Millisecond))
		}
		terminal.PrintNotes(env.Stderr, []string{note})
		p.Config.Faults = slices.DeleteFunc(p.Config.Faults,
			func(name string) bool { return name == run.ExternalFaults })
	}
	p.Config = run.Result{CrashStates: crashstate.Read(h)}.WithFailedCrashPoints(p.Config)
	p.Config.Plan, p.Config.Keep = "", false
	err = p.resolve(env, plan)
	if err == nil && p.restoreDefaults(p.Saved) {
		err = p.resolve(env, plan)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", saved.ID(), err)
	}
	v, err := p.savedVerdict(ctx, env, saved)
	if err != nil {
		return nil, err
	}
	p.Followed, err = opts.Follow(h, v, saved.FS())
	p.Target.RestrictFaults(KindsOf(p.Schedule.Steps))
	if h.Header.Workload != api.Workload && len(h.Header.APIWrites) > 0 {
		if NeedsAPI(p.Target) {
			p.Config.Workload = api.Workload
		}
		terminal.PrintNotes(env.Stderr, []string{"the saved run mixed keys with the store's own " +
			"requests, which may have changed them; the new runs have only the workload " +
			p.Config.Workload})
	}
	p.findStory()
	return p, err
}

// restoreDefaults handles system options whose defaults have changed since the original run: it
// sets them to their former values, if the system still allows those. It reports whether it has
// changed any option.
func (p *Plan) restoreDefaults(original config.Config) (changed bool) {
	options := catalog.EffectiveOptions(p.Config, p.System)
	allowedValues := capability.Of(p.System).OptionValues
	for name, value := range catalog.EffectiveOptions(original, p.System) {
		if value != options[name] && slices.Contains(allowedValues[name], value) {
			options[name] = value
			changed = true
		}
	}
	if changed {
		p.Config.SystemOptions = options
	}
	return changed
}

// isOnlyHistory reports whether a saved run lacks its settings or its plan as files. A history may
// have been copied into a directory that has some other config.json.
func isOnlyHistory(saved *store.Run) bool {
	return saved.FS() == nil ||
		slices.ContainsFunc([]string{store.ConfigFile, store.ScheduleFile}, func(name string) bool {
			_, err := fs.Stat(saved.FS(), name)
			return errors.Is(err, fs.ErrNotExist)
		})
}

// savedSettings returns the settings of a run. A single history file has them in its header.
func (p *Plan) savedSettings(saved *store.Run) (config.Config, error) {
	cfg, h := config.Default(), p.History
	cfg.Load = config.Load{} // earlier versions had none of these settings
	switch {
	case !p.OnlyHistory:
		if err := saved.ReadJSON(store.ConfigFile, &cfg); err != nil {
			return cfg, exit.WithHint(err, "to replay the run, copy its history.jsonl to another directory "+
				"and name the copy")
		}
	case h.Header.Config == nil:
		return cfg, exit.WithHint(fmt.Errorf("%s contains no run settings: the history was shrunk, or "+
			"another tool recorded it", saved.ID()), "name the whole history of a run of raftcheck")
	default:
		if err := json.Unmarshal(h.Header.Config, &cfg); err != nil {
			return cfg, fmt.Errorf("%s:1: the settings are damaged: %w", saved.HistoryPath(), err)
		}
	}
	return cfg, nil
}

// savedPlan returns the plan of a run, or nil for a history file that has none.
func (p *Plan) savedPlan(saved *store.Run) (plan *nemesis.Schedule, err error) {
	if !p.OnlyHistory {
		err = saved.ReadJSON(store.ScheduleFile, &plan)
	} else if raw := p.History.Header.Plan; raw != nil {
		if err = json.Unmarshal(raw, &plan); err != nil {
			err = fmt.Errorf("%s:1: the plan is damaged: %w", saved.HistoryPath(), err)
		}
	}
	return plan, err
}

// regeneratePlan returns the plan that the settings generate, or an empty plan if they generate
// none.
func regeneratePlan(env run.Env, cfg config.Config) nemesis.Schedule {
	if cfg.Plan != "" || cfg.Validate() != nil {
		return nemesis.Schedule{}
	}
	if cfg.UpgradeTo != "" {
		cfg.UpgradeTo, cfg.Runtime = "next", "docker" // any image will do, and the build may be gone
	}
	spec, err := run.Resolve(env.Catalog, cfg)
	if err == nil {
		_, err = spec.GeneratePlan(nil)
	}
	if err != nil {
		return nemesis.Schedule{}
	}
	return *spec.Schedule
}

// resolve validates the settings, and finds the system and the faults of the plan.
func (p *Plan) resolve(env run.Env, plan *nemesis.Schedule) error {
	if err := p.Config.Validate(); err != nil {
		return err
	}
	upgradeTo := p.Config.UpgradeTo
	p.Config.UpgradeTo = "" // FindBuild looks for that build
	spec, err := run.Plan{Config: p.Config, Schedule: plan}.Resolve(env.Catalog)
	if err != nil {
		return err
	}
	if !spec.Rights().CreatesNodes && upgradeTo != "" {
		return catalog.NeedsFreshNodes("an upgrade", p.Config.System)
	}
	if err := spec.CheckNodeCount(p.Config.Nodes); err != nil {
		return err
	}
	p.Config, p.System, p.Schedule = spec.Config, spec.System, spec.Schedule.Repeat(p.History)
	p.Config.UpgradeTo = upgradeTo
	return nil
}

// savedVerdict returns the verdict of a run, which is empty if the run was never checked. A history
// file alone has no stored verdict, so it is checked now. An invalid run from another version of
// raftcheck is checked again too, since that version may have named the failure differently.
func (p *Plan) savedVerdict(
	ctx context.Context, env run.Env, saved *store.Run,
) (v check.Verdict, err error) {
	if !p.OnlyHistory {
		if err = saved.ReadJSON(store.VerdictFile, &v); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		if v.Validity != check.Invalid || p.History.Header.Raftcheck == version.String() {
			return v, err
		}
	}
	checkedRun, err := run.Check(ctx, saved,
		run.CheckOptions{Catalog: env.Catalog, Timeout: config.Default().CheckLimit})
	if err != nil {
		return v, err
	}
	if !p.OnlyHistory && checkedRun.Verdict.Validity != check.Invalid {
		return v, nil // only the stored verdict names a failure
	}
	return *checkedRun.Verdict, nil
}

// NotInvalid returns the error for a saved run that shows no failure. It carries the exit code.
func NotInvalid(saved *store.Run) error {
	advice := "name a run that is INVALID"
	if isOnlyHistory(saved) {
		advice = "if only the logs or traces of its nodes showed the failure, " +
			run.ReplayCommand(saved.HistoryPath()) + " creates new runs with logs and traces; pass one " +
			"of those runs instead"
	}
	return exit.Usagef(advice, "%s is not INVALID: it broke no promise", saved.ID())
}

// Name returns a name for the saved run that is valid as a file name. A lone history file is named
// by a digest, since different histories usually have the same file name.
func (p *Plan) Name(saved *store.Run) string {
	if !p.OnlyHistory {
		return saved.ID()
	}
	h := p.History
	return fmt.Sprintf("history-%.8x", sha256.Sum256(
		fmt.Appendf(nil, "%s %s %d", h.Header.Run, h.Header.Config, h.Ops.End())))
}
