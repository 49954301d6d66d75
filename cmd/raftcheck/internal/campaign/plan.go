package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/settings"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

// Plan is the plan of a saved run, with what is needed to run the plan again.
type Plan struct {
	Config   config.Config
	Schedule nemesis.Schedule
	System   sut.System
	// Jobs is how many clusters run at once; 0 means as many as the processors can run.
	Jobs int
	// Broken has the names of the checkers whose promises the saved run broke. Until is the time by
	// which its clients had observed the first violation; zero if they observed no violation.
	Broken []string
	Until  time.Duration
	// OtherBuild reports that the plan does not run on the build of the saved run, see
	// [Plan.FindBuild].
	OtherBuild bool

	ran []history.Build // the builds of the saved run
}

// OpenPlan reads the plan and the settings of a saved run. Settings that are missing in runs of an
// earlier version get their defaults. New runs are stored in storeDir.
func OpenPlan(c catalog.Catalog, saved *store.Run, storeDir string) (*Plan, error) {
	if saved.FS() == nil {
		return nil, hint.Add(fmt.Errorf("%s is a single history file, without the plan of its run",
			saved.ID()), "name the directory of a run")
	}
	p := &Plan{Config: config.Default()}
	p.Config.Load = config.Load{} // earlier versions had none of these settings
	if err := saved.ReadJSON(store.ConfigFile, &p.Config); err != nil {
		return nil, hint.Add(err, "raftcheck show prints the command that repeats this run")
	}
	if err := saved.ReadJSON(store.ScheduleFile, &p.Schedule); err != nil {
		return nil, hint.Add(err, "this command draws the same plan again: "+settings.Command(p.Config))
	}
	if slices.Contains(p.Config.Faults, run.ExternalFaults) {
		return nil, hint.Add(
			errors.New("the faults of this run were controlled externally; it has no plan"),
			"write the faults in its history to a plan file, and pass that to raftcheck test --plan")
	}
	h, err := history.ReadFile(saved.HistoryPath())
	if err != nil {
		return nil, fmt.Errorf("the run is incomplete: %w", err)
	}
	faults, err := faultsOf(c, p.Config)
	if err != nil {
		return nil, err
	}
	if p.Schedule, err = faults.Bind(p.Schedule); err != nil {
		return nil, err
	}
	p.Schedule, p.ran = p.Schedule.Repeat(h), h.Header.Builds
	p.Config.Store, p.Config.Plan, p.Config.Keep = storeDir, "", false
	if err := p.Config.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", saved.Path(store.ConfigFile), err)
	}
	spec, err := run.Resolve(c, p.Config, &p.Schedule)
	if err != nil {
		return nil, err
	}
	p.System = spec.System
	return p, p.readBroken(saved)
}

// faultsOf returns the faults of the program, and the faults in the system file of a saved run.
func faultsOf(c catalog.Catalog, cfg config.Config) (nemesis.Catalog, error) {
	if cfg.SystemSpec == "" {
		return c.Faults(), nil
	}
	_, s, err := c.ChooseSystem(&cfg)
	if err == nil {
		c, err = c.For(s)
	}
	return c.Faults(), err
}

// readBroken reads from the saved verdict which promises were broken, if there is a verdict.
func (p *Plan) readBroken(saved *store.Run) error {
	var v check.Verdict
	if err := saved.ReadJSON(store.VerdictFile, &v); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, row := range v.Results {
		if row.Validity != check.Invalid {
			continue
		}
		p.Broken = append(p.Broken, row.Checker)
		for _, found := range row.Findings {
			// A finding without operations describes a period without operations, or has no time at all.
			if len(found.Ops) > 0 && found.Time > 0 && (p.Until == 0 || found.Time < p.Until) {
				p.Until = found.Time
			}
		}
	}
	return nil
}

// FailsAgain reports whether a run broke any promise that the saved run broke. The same bug may
// break different promises in different runs.
func (p *Plan) FailsAgain(res run.Result) bool {
	if res.Report == nil {
		return false
	}
	return slices.ContainsFunc(res.Report.Properties, func(row check.Result) bool {
		return row.Validity == check.Invalid && slices.Contains(p.Broken, row.Checker)
	})
}

// AfterFaults is how long clients continue after the last fault.
const AfterFaults = 2 * time.Second

// Cut ends the plan shortly after until: later faults did not contribute to the failure. It returns
// until, or zero if the plan did not change.
func (p *Plan) Cut(until time.Duration) time.Duration {
	if until == 0 || until+AfterFaults >= p.Config.TimeLimit {
		return 0
	}
	p.Config.TimeLimit = until + AfterFaults
	p.Schedule.Steps = slices.DeleteFunc(slices.Clone(p.Schedule.Steps), func(s nemesis.Step) bool {
		return s.At >= until
	})
	return until
}

// patience is the number of successive runs of a plan that may fail because of raftcheck itself.
const patience = 3

// Campaign returns a campaign for runs of the plan that ends at until; the zero time is no limit.
func (p *Plan) Campaign(until time.Time) Campaign {
	return Campaign{AtOnce: cmp.Or(p.Jobs, Carried(p.Config.Nodes)), Until: until, Patience: patience}
}
