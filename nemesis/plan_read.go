package nemesis

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// planFile is a fault plan as people write it:
//
//	steps:
//	  - {at: 2s, for: 3s, fault: partition-minority}
//	  - {at: 8s, for: 2s, fault: kill, target: n3}
//	  - {at: 12s, for: 2s, fault: network-slow, params: {delay: 200ms, jitter: 50ms}}
//
// A step has the fields of a [Step], so that the schedule.json of a run is a plan, too. A step with
// the key "on" waits for the named event, such as become_leader, in any node. The wait begins at
// the time "at", and lasts for at most "within". The default target of such a step is "event": the
// node in which the event happened. A step with the key "during" waits for a [window] instead. Its
// default target is "subject": the node in which the window opened.
//
// For other steps, the default target is the first target of the fault. Steps may overlap.
// keep_majority: true, for the file or for a step, skips faults that would leave no healthy quorum.
type planFile struct {
	// KeepMajority is the default for all steps.
	KeepMajority bool            `json:"keep_majority"`
	Steps        []yamldoc.Value `json:"steps"`
	Client       []ClientStep    `json:"client_steps"`
}

// maxWithin bounds how long a step waits for its event, and maxWindowWait for its window. A search
// waits several election timeouts for a window, which some stores measure in tens of seconds.
const maxWithin, maxWindowWait = 20 * time.Second, time.Hour

// FromDocument reads one target, or a list of targets of which all are affected.
func (t *Target) FromDocument(v yamldoc.Value) error {
	text, err := v.Join("+")
	*t = Target(text)
	return err
}

// FromDocument reads parameters, whose values may be lists.
func (p *Params) FromDocument(v yamldoc.Value) error {
	fields, err := v.Map()
	errs := []error{err}
	*p = Params{}
	for _, f := range fields {
		(*p)[f.Key], err = f.Join("+")
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// ReadPlanFile reads a schedule from a YAML file, for a run with the given time limit and n voters.
// system is nil if it is not known yet. Errors name the line and the valid values.
func (c Catalog) ReadPlanFile(
	path string, limit time.Duration, n int, system sut.System,
) (Schedule, error) {
	text, err := yamldoc.ReadText(path)
	if err != nil {
		return Schedule{}, err
	}
	return c.parsePlan(path, text, limit, n, system)
}

// ReadPlan is like [Catalog.ReadPlanFile] but reads the plan from r.
func (c Catalog) ReadPlan(
	r io.Reader, limit time.Duration, n int, system sut.System,
) (Schedule, error) {
	text, err := io.ReadAll(r)
	if err != nil {
		return Schedule{}, err
	}
	return c.parsePlan("plan", string(text), limit, n, system)
}

func (c Catalog) parsePlan(
	name, text string, limit time.Duration, n int, system sut.System,
) (s Schedule, err error) {
	var file planFile
	doc, err := yamldoc.Parse(name, text)
	if err == nil {
		err = doc.Decode(&file)
	}
	lacksSteps := err == nil && len(file.Steps)+len(file.Client) == 0
	if lacksSteps || errors.Is(err, yamldoc.ErrEmpty) {
		return s, fmt.Errorf("%s: the plan has no steps; want for example\n"+
			"steps:\n  - {at: 2s, for: 3s, fault: kill, target: leader}", name)
	}
	if err != nil {
		return s, err
	}
	s, err = c.DecodeSteps(doc.At("steps"), file.KeepMajority, limit, n, system)
	s.Steps = storedSchedule{s.Steps, file.Client}.steps()
	return s, err
}

// DecodeSteps is like [Catalog.ReadPlanFile] for the list of steps in a file that has been parsed.
// keepMajority is the default of [Step.KeepMajority].
func (c Catalog) DecodeSteps(
	list yamldoc.Value, keepMajority bool, limit time.Duration, n int, system sut.System,
) (s Schedule, err error) {
	steps := list.List()
	var errs []error
	for i, v := range steps {
		step := Step{ID: i + 1, KeepMajority: keepMajority}
		err := v.Decode(&step)
		if err == nil {
			err = step.validateAndFill(c, v, limit, n, system)
		}
		if slices.ContainsFunc(s.Steps, func(other Step) bool { return other.ID == step.ID }) {
			err = v.At("step").Errorf("%d is used twice", step.ID)
		}
		errs = append(errs, err)
		s.Steps = append(s.Steps, step)
	}
	if err := errors.Join(errs...); err != nil {
		return s, err
	}
	nodes := n + len(kindsOf(system).NonVoters()) + s.Spares(n)
	for i, step := range s.Steps {
		if !step.Target.exists(nodes) {
			errs = append(errs, steps[i].At("target").Errorf(
				"%q: the nodes are n1 to n%d, and the roles are %s", step.Target, nodes,
				joinTargets(rolesOf(system))))
		}
	}
	return s, errors.Join(errs...)
}

// validateAndFill checks the step that v describes, and fills in its defaults.
func (s *Step) validateAndFill(
	c Catalog, v yamldoc.Value, limit time.Duration, n int, system sut.System,
) error {
	name, params, err := parseSpec(s.Fault) // the name may have parameters, as in --faults
	if err != nil {
		return v.At("fault").Wrong(err)
	}
	s.Fault = name
	if params != nil {
		maps.Copy(params, s.Params)
		s.Params = params
	}
	if chosen, err := c.Select([]string{s.Fault}, n); err != nil {
		return v.At("fault").Wrong(err)
	} else if len(chosen) != 1 || chosen[0].Name() != s.Fault {
		return v.At("fault").Errorf(
			"%q is not the name of a single fault; a step takes exactly one fault", s.Fault)
	}
	fault, err := c.Configure(s.Fault, s.Params)
	if err != nil {
		return addPositions(v.At("params"), err)
	}
	if err := definitionOf(fault).checkCommands(system); err != nil {
		return v.At("fault").Wrong(err)
	}
	s.Custom = definitionOf(fault).custom
	switch {
	case !Fits(fault, n):
		return v.At("fault").Errorf("the fault %s needs more than %d nodes", s.Fault, n)
	case !slices.Contains([]api.When{"", api.After, api.Around}, api.When(s.Checkpoint)):
		return v.At("checkpoint").Errorf("%q: want %s or %s", s.Checkpoint, api.After, api.Around)
	case !slices.Contains([]Target{"", Leader, Follower}, Target(s.Meets)):
		return v.At("meets").Errorf("%q: want %s or %s, the node that gets the write", s.Meets, Leader,
			Follower)
	case s.At < 0:
		return v.At("at").Errorf("want a time of 0s or later")
	case s.For <= 0:
		return v.At("for").Errorf("want the duration of the fault, such as 2s")
	case s.At+s.For > limit:
		return v.At("for").Errorf("the fault ends at %v, after the time limit of %v", s.At+s.For, limit)
	}
	if err := s.validateWait(v, system); err != nil {
		return err
	}
	if s.Target == "" {
		s.Target = Wishes{Nodes: n, System: system}.targets(fault)[0]
	}
	if groups := capability.Of(system).Groups; len(groups) > 0 {
		if _, err := s.recordedGroup(groups.Names()); err != nil {
			return v.At("chosen").Wrong(err)
		}
	}
	if err := checkKinds(fault, s.Target, system); err != nil {
		return v.At("target").Wrong(err)
	}
	return nil
}

// validateWait checks the event or the window that a step waits for.
func (s *Step) validateWait(v yamldoc.Value, system sut.System) error {
	limit := maxWithin
	if s.During != "" {
		limit = maxWindowWait
	}
	switch {
	case s.On != "" && s.During != "":
		return v.At("during").Errorf("a step waits for an event or for a window, not for both")
	case s.On == "" && s.Target == Struck:
		return v.Errorf("the target %s can be used only in a step with the key \"on\"", Struck)
	case !s.hasTrigger() && s.Within != 0:
		return v.Errorf("the key \"within\" can be used only together with \"on\" or \"during\"")
	case !s.hasTrigger():
		return nil
	case s.Within < 0 || s.Within > limit:
		return v.At("within").Errorf("%v: want a duration of at most %v", s.Within, limit)
	case s.Within == 0:
		s.Within = reactTimeout
	}
	if s.During != "" {
		return s.validateWindow(v.At("during"), system)
	}
	return s.validateEvent(v, system)
}

// validateWindow checks the window that a step waits for.
func (s *Step) validateWindow(v yamldoc.Value, system sut.System) error {
	written := s.During
	s.During = windowStoredName(written)
	switch names := windowNames(); {
	case !slices.Contains(names, s.During):
		for i, name := range names {
			names[i] = windowDisplayName(name)
		}
		return v.Unknown(fmt.Sprintf("there is no window %q", written), written, names)
	case s.During == snapshotWindow && whyUnobservable(system, "installing") != "":
		return v.Errorf("%q: %s", written, whyUnobservable(system, "installing"))
	case s.During == snapshotWindow && system != nil && len(snapshotEvents(system)) == 0:
		return v.Errorf("%q: the nodes of %s write no trace, and the system has no log pattern for "+
			"the event \"installing\" or \"snapshot_sent\"", written, system.Name())
	case s.Target == "":
		s.Target = subject
	}
	return nil
}

// validateEvent checks the event that a step waits for.
func (s *Step) validateEvent(v yamldoc.Value, system sut.System) error {
	for name := range strings.SplitSeq(s.On, "+") {
		if !slices.Contains(eventNames(), name) {
			return v.At("on").Unknown(fmt.Sprintf("there is no event %q", name), name, eventNames())
		}
		if why := whyUnobservable(system, name); why != "" {
			return v.At("on").Errorf("%q: %s", name, why)
		}
		if system != nil && !reportsEvent(system, name) {
			return v.At("on").Errorf("%q: the nodes of %s write no trace with this event, and the "+
				"system has no log pattern for it; these events need no trace or pattern: %s",
				name, system.Name(),
				strings.Join(slices.Concat(polledEvents(), observedEvents()), ", "))
		}
	}
	if s.Target == "" {
		s.Target = Struck
	}
	return nil
}

// addPositions adds the position in the plan file to each [ParamError] in err.
func addPositions(params yamldoc.Value, err error) error {
	var errs []error
	for _, e := range unjoin(err) {
		if paramErr, ok := errors.AsType[*ParamError](e); ok {
			e = params.At(paramErr.Key).Errorf("%s", paramErr.Problem)
		}
		errs = append(errs, e)
	}
	return errors.Join(errs...)
}

func unjoin(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	return []error{err}
}
