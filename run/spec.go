package run

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/workloads"
)

// Spec is one run, resolved from its settings. [Resolve] finds the workload, the system and the
// kinds of fault; [Spec.GeneratePlan] generates the plan once the capabilities of the machine are
// known.
type Spec struct {
	// Config is saved with the run.
	Config   config.Config
	Workload workloads.Workload
	System   sut.System
	// Capabilities holds the features that System declares through its optional interfaces.
	Capabilities capability.Set
	// Promises holds the store's promises, as declared by the settings and the system.
	Promises sut.Promises
	// Faults are the kinds of fault that the run has to inject.
	Faults      []nemesis.Fault
	groupFaults []string // the names of the Faults that were chosen from a group
	// Schedule says which fault comes when. It is nil until it is generated.
	Schedule *nemesis.Schedule
	FaultPolicy
	// slowElections says that the times of the plan follow from the election timeout.
	slowElections bool

	catalog catalog.Catalog
	ref     sut.Ref         // names System to the client driver
	runtime cluster.Runtime // the fake runtime; nil for the runtimes that package provision opens
}

// InMemory reports whether the nodes are simulated in this process, by the fake runtime.
func (s *Spec) InMemory() bool { return s.runtime != nil }

// NodeCount returns the number of nodes with which the cluster starts. Config.Nodes counts only the
// voters.
func (s *Spec) NodeCount() int { return s.Config.Nodes + len(s.Capabilities.Kinds.NonVoters()) }

// OmitsAPI reports whether the run has the workload "mixed", and the system has its own requests as
// well. These may change any key, so they need a run with a cluster of their own.
func (s *Spec) OmitsAPI() bool {
	_, isMixed := s.Workload.(workloads.Mixed)
	w, _ := workloads.Named(api.Workload) // it is built in
	return isMixed && workloads.Fits(w, s.System) == nil
}

// OmittedWorkloads returns the workloads that the system supports and the default workload leaves
// out. It returns nil if the settings name another workload.
func (s *Spec) OmittedWorkloads() (names []string) {
	if s.Config.Workload != config.Default().Workload {
		return nil
	}
	mixed, isMixed := s.Workload.(workloads.Mixed)
	for _, w := range s.catalog.WorkloadsFor(s.System) {
		name, traits := w.Name(), workloads.TraitsOf(w)
		isIncluded := name == s.Config.Workload || name == s.Workload.Name() ||
			isMixed && mixed.Includes(name, workloads.Load{AllParts: s.hasAllParts()})
		isVariant := traits.Control || traits.WithoutMemberChanges != nil
		if !isIncluded && !isVariant && workloads.CanJudge(w, s.Promises) == nil {
			names = append(names, name)
		}
	}
	return names
}

// FurtherWorkloads returns those of the [Spec.OmittedWorkloads] that the system declares, such as a
// queue or its own requests. Each needs runs of its own. External faults allow only one run.
func (s *Spec) FurtherWorkloads() []string {
	return slices.DeleteFunc(s.OmittedWorkloads(), func(name string) bool {
		return s.HasExternalFaults() || !slices.Contains(sut.Abilities(s.System), sut.AbleAll(name))
	})
}

// hasAllParts returns [workloads.Load.AllParts].
func (s *Spec) hasAllParts() bool {
	return s.Config.Load.Parts == "all" && !s.Promises.Reads.MayBeStale()
}

// CheckVoters returns an error if the system's kinds of node fix the number of voters, and the user
// has asked for another number.
func (s *Spec) CheckVoters(requestedNodes int) error {
	if len(s.Capabilities.Kinds) == 0 || requestedNodes == s.Config.Nodes {
		return nil
	}
	return settingError("nodes", exit.WithHint(fmt.Errorf("--nodes %d contradicts the system %s, "+
		"whose kinds of node add up to %d voters",
		requestedNodes, s.System.Name(), s.Config.Nodes),
		"omit --nodes, or change the kinds of the system"))
}

// ExternalFaults is the value of --faults for faults that another program controls.
const ExternalFaults = "external"

// HasExternalFaults reports whether another program controls the faults of the run.
func (s *Spec) HasExternalFaults() bool {
	return s.Config.Plan == "" && slices.Contains(s.Config.Faults, ExternalFaults)
}

// Resolve is [Plan.Resolve] for a plan without steps.
func Resolve(c catalog.Catalog, cfg config.Config) (Spec, error) {
	return Plan{Config: cfg}.Resolve(c)
}

// Resolve looks up the names in the settings, and rejects settings that contradict each other;
// every error is a usage error. A Spec with the fake runtime holds the store's state, so it can be
// used for only one run.
func (p Plan) Resolve(c catalog.Catalog) (s Spec, err error) {
	cfg := p.Config
	s = Spec{Config: cfg, Schedule: p.Unrolled(cfg.Seed).Schedule, FaultPolicy: p.FaultPolicy,
		catalog: c}
	if s.Workload, err = c.Workload(cfg.Workload); err != nil {
		return s, settingError("workload", exit.WithHint(err, "raftcheck list"))
	}
	if _, err := cfg.Clients(); err != nil {
		return s, err
	}
	switch cfg.Runtime {
	case "fake":
		b, err := parseFakeBehaviour(cfg.Fake)
		if err != nil {
			return s, settingError("fake", err)
		}
		fakeStore := fake.New(b)
		s.System, s.runtime = fakeStore, fakeStore
	case "", "docker", "local", rights.Simulated, attachspec.Runtime:
		if s.ref, s.System, err = c.ChooseSystem(&s.Config); err != nil {
			return s, settingError("system", err)
		}
		cfg.Nodes = s.Config.Nodes
		if s.catalog, err = c.For(s.System); err != nil {
			return s, settingError("system", err)
		}
	default:
		return s, settingError("runtime", exit.WithHint(fmt.Errorf(
			"unknown runtime %q: want docker, local, sim or fake", cfg.Runtime), "raftcheck list"))
	}
	if err := s.checkAttaching(c, cfg.Runtime); err != nil {
		return s, err
	}
	s.Capabilities = capability.Of(s.System)
	if maxNodes := s.Capabilities.MaxNodes; maxNodes > 0 && cfg.Nodes > maxNodes {
		return s, settingError("nodes", exit.WithHint(fmt.Errorf("%d nodes: %s supports at most %d",
			cfg.Nodes, s.System.Name(), maxNodes), fmt.Sprintf("--nodes %d", maxNodes)))
	}
	if err := workloads.Fits(s.Workload, s.System); err != nil {
		return s, settingError("workload", &UnsupportedWorkloadError{exit.WithHint(err,
			"it supports "+strings.Join(catalog.Names(c.WorkloadsFor(s.System)), ", "))})
	}
	if w, ok := s.Workload.(workloads.Fitted); ok {
		s.Workload = w.For(s.System)
	}
	if err := s.choosePromises(); err != nil {
		return s, err
	}
	for name := range strings.SplitSeq(cfg.Event, "+") {
		if events := nemesis.EventsOf(s.System); cfg.Event != "" && !slices.Contains(events, name) {
			return s, settingError("event", fmt.Errorf("%s reports no event %q%s", s.System.Name(), name,
				phrase.Suggest(name, events)))
		}
	}
	if err := s.checkCrashStates(); err != nil {
		return s, settingError("crash_states", err)
	}
	if err := s.addUpgrade(); err != nil {
		return s, settingError("upgrade_to", fmt.Errorf("upgrade to %s: %w", cfg.UpgradeTo, err))
	}
	if err := s.chooseFaults(); err != nil {
		return s, err
	}
	return s, s.checkClientSteps()
}

// settingError attributes err to a setting, so that the message can cite the line of the settings
// file.
func settingError(setting string, err error) error {
	return &config.Mistake{Setting: setting, Err: err}
}

// UnsupportedWorkloadError says that a workload needs more than a system supports.
type UnsupportedWorkloadError struct{ error }

// Unwrap returns the reason.
func (e *UnsupportedWorkloadError) Unwrap() error { return e.error }

// addUpgrade adds the upgrade to the faults if there is a build to upgrade to.
func (s *Spec) addUpgrade() error {
	cfg := &s.Config
	if cfg.UpgradeTo == "" {
		return nil
	}
	if cfg.Runtime != "fake" { // which has no builds
		if _, err := provision.ResolveBuild(cfg.UpgradeTo, cfg.Runtime); err != nil {
			return err
		}
	}
	if cfg.Plan != "" || s.HasExternalFaults() || isNamed(cfg.Faults, nemesis.UpgradeFault) {
		return nil
	}
	if slices.Equal(cfg.Faults, []string{"none"}) {
		cfg.Faults = nil
	}
	cfg.Faults = append(slices.Clone(cfg.Faults), nemesis.UpgradeFault)
	return nil
}

// chooseFaults finds the kinds of fault of the run: those of its plan if it has one, or else those
// that the settings name.
func (s *Spec) chooseFaults() (err error) {
	cfg, faults := s.Config, s.catalog.Faults()
	switch {
	case s.Schedule != nil:
		return s.usePlan(*s.Schedule)
	case cfg.Plan != "":
		if err := s.readPlan(); err != nil {
			return settingError("plan", err)
		}
	case s.HasExternalFaults():
		if !s.Rights().RealTime {
			return exit.WithHint(errors.New("another program cannot control the faults of a simulation"),
				"use --runtime docker")
		}
		if len(cfg.Faults) > 1 {
			return exit.WithHint(errors.New(`the fault "external" cannot be combined with other faults`),
				"use \"external\" alone; the external program can then inject any fault")
		}
		return s.usePlan(nemesis.Schedule{})
	default:
		if s.Faults, err = faults.SelectFor(s.faultNames(), cfg.Nodes, s.Allows); err != nil {
			return settingError("faults", exit.WithHint(err, "raftcheck list"))
		}
		if err := s.checkFamilies(); err != nil {
			return settingError("faults", err)
		}
		s.dropFaultsWithWrongTarget()
		if err := s.planConstraints(s.topFaults(1)).Check(); err != nil {
			return settingError("faults", err)
		}
	}
	return nil
}

// usePlan makes plan the plan of the run. It finds the faults of the plan in the catalog, since a
// saved plan only has their names.
func (s *Spec) usePlan(plan nemesis.Schedule) error {
	plan, err := s.catalog.Faults().Bind(plan)
	s.Schedule, s.Faults = &plan, plan.Faults()
	return errors.Join(err, s.checkSavedPlan())
}

// DefaultFaults is the group of faults of a run without --faults.
const DefaultFaults = "default"

// minTimeForUsualFaults is the shortest time limit at which the group [DefaultFaults] includes the
// whole group "usual". In a shorter run, the long faults of that group would push the other faults
// past the limit.
const minTimeForUsualFaults = time.Minute

// faultNames returns the faults and groups in the settings, plus those that [DefaultFaults] implies
// for this run.
func (s *Spec) faultNames() []string {
	names := slices.Clone(s.Config.Faults)
	for _, text := range s.Config.Faults {
		params, ok := strings.CutPrefix(text, DefaultFaults)
		if ok && s.Config.TimeLimit >= minTimeForUsualFaults {
			names = append(names, "usual"+params)
		}
		if ok && s.canStopButNotKill() {
			names = append(names, "stop"+params) // in place of the kill
		}
	}
	return names
}

// readPlan reads the plan from the file that the settings name.
func (s *Spec) readPlan() error {
	cfg := s.Config
	plan, err := s.catalog.Faults().ReadPlanFile(cfg.Plan, cfg.TimeLimit, cfg.Nodes, s.System)
	if err != nil {
		return exit.WithHint(err, "raftcheck list shows the faults")
	}
	return s.usePlanFromFile(plan, cfg.Plan)
}

// ReadSteps makes the list of steps in a file the plan of the run.
func (s *Spec) ReadSteps(steps yamldoc.Value) error {
	cfg := s.Config
	plan, err := s.catalog.Faults().DecodeSteps(steps, cfg.KeepMajority, cfg.TimeLimit, cfg.Nodes,
		s.System)
	if err != nil {
		return exit.WithHint(err, "raftcheck list shows the faults")
	}
	s.Config.Plan = steps.Position() // makes Allows treat the faults as the user's own choice
	if err := s.usePlanFromFile(plan, "the plan"); err != nil {
		return steps.Wrong(err)
	}
	return nil
}

// usePlanFromFile makes a plan from a file the plan of the run, if the run can have its faults.
func (s *Spec) usePlanFromFile(plan nemesis.Schedule, name string) error {
	if s.Config.UpgradeTo != "" && !plan.Uses(nemesis.UpgradeFault) {
		return exit.WithHint(fmt.Errorf("%s upgrades no node", name),
			"add a step with fault: upgrade, or omit --upgrade-to")
	}
	s.Schedule, s.Faults = &plan, plan.Faults()
	for _, f := range s.Faults {
		if err := s.Allows(f); err != nil {
			return err
		}
	}
	return nil
}

// Allows returns nil if the run can have a fault, and otherwise the reason why it cannot.
func (s *Spec) Allows(f nemesis.Fault) error {
	cfg := s.Config
	if f.Name() == nemesis.UpgradeFault && cfg.UpgradeTo == "" {
		return exit.WithHint(errors.New("the upgrade fault needs a build to upgrade to"),
			"--upgrade-to BUILD")
	}
	if cfg.KeepMajority {
		if err := nemesis.SparesMajority(f); err != nil {
			return err
		}
	}
	if BreaksDisks(f) && cfg.Runtime == "fake" {
		return fmt.Errorf("%s needs a disk that supports faults; the fake runtime has none", f.Name())
	}
	asked := cfg.Plan != "" || s.isNamed(f)
	if !asked && slices.Contains(s.Capabilities.Without, f.Name()) {
		return fmt.Errorf("with these options, %s makes weaker promises under the fault %s",
			s.System.Name(), f.Name())
	}
	askedByFamily := isNamed(cfg.Faults, f.Family()) && s.Rights().CreatesNodes
	if nemesis.IsTentative(f, s.System) && !asked && !askedByFamily {
		return fmt.Errorf("the fault %s may not work with %s; name it in --faults to try it anyway",
			f.Name(), s.System.Name())
	}
	return nemesis.Suits(f, s.System)
}

// isNamed says whether the settings name a fault itself, and not only a group that it is in.
func (s *Spec) isNamed(f nemesis.Fault) bool { return isNamed(s.Config.Faults, f.Name()) }

func isNamed(faults []string, name string) bool {
	return slices.ContainsFunc(faults, func(text string) bool {
		first, _, _ := strings.Cut(text, ":")
		return first == name
	})
}

// parseFakeBehaviour parses the value of --fake, a comma-separated list of bugs for the fake store.
// With an empty list the store is correct.
func parseFakeBehaviour(names string) (b fake.Behaviour, err error) {
	enablers := map[string]func(){
		"local-reads": func() { b.LocalReads = true }, "early-ack": func() { b.EarlyAck = true },
		"diverge": func() { b.Diverge = true }, "crash": func() { b.Crash = 100 },
		"twice-applied": func() { b.TwiceApplied = true }, "torn-reads": func() { b.TornReads = true },
		"forgets-requests": func() { b.ForgetsRequests = true },
		"calls-out":        func() { b.CallsOut = true },
		"dies-at-boot":     func() { b.DieAtBoot = true },
		"needs-all":        func() { b.NeedsAll = true },
		"lagging-reads":    func() { b.LaggingReads = true },
		"flaky-reads":      func() { b.FlakyReads = true },
	}
	for name := range strings.FieldsFuncSeq(names, func(r rune) bool { return r == ',' }) {
		enable, ok := enablers[name]
		if !ok {
			return b, fmt.Errorf("unknown behaviour %q: want one of %s", name,
				strings.Join(slices.Sorted(maps.Keys(enablers)), ", "))
		}
		enable()
	}
	return b, nil
}
