package nemesis

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// Outcome is the result of injecting or healing a fault.
type Outcome string

// The outcomes.
const (
	Installed     Outcome = "installed"
	SkippedFault  Outcome = "skipped"
	Indeterminate Outcome = "indeterminate"
	Healed        Outcome = "healed"
)

// Nemesis runs a schedule. Next, Update, Active and the methods for the steps of the client are
// called by one goroutine; Do may be called concurrently with them and with itself. Heal is called
// when no other call is running.
type Nemesis struct {
	env      *Env
	catalog  Catalog // has the faults that [Nemesis.Drive] accepts
	log      *slog.Logger
	start    time.Duration // when the clients begin
	external *externalConn // nil unless another program drives the faults
	agenda   agenda        // belongs to Next, Update, Active and Heal

	mu       sync.Mutex
	tasks    map[int]*task // by step, guarded by mu
	riskyOps int           // calls of Do that may stop a majority, guarded by mu
	groups   groupChooser  // guarded by mu
	// unusedDisks counts the faults that found no disk in use, guarded by mu.
	unusedDisks int
}

// maxUnusedDisks is the number of disk faults that must find the disks unused before the nemesis
// stops retrying them. One is not enough, since it may have come before the store's first write.
const maxUnusedDisks = 3

// task is what a [Nemesis] needs to inject and heal a step.
type task struct {
	step   Step
	fault  fault
	group  string // see [groupChooser]
	effect Effect // what was injected and not yet healed
	// noRetry says that the step did not take effect, and that another attempt would not either.
	noRetry bool
	// healFailed says that the last attempt to heal the step failed.
	healFailed bool
	// leader is the result of [Env.leaderBefore].
	leader sut.NodeID
}

// New returns a Nemesis that runs s on the cluster of env. start is when the clients begin.
func New(env *Env, s Schedule, start time.Duration, log *slog.Logger) (*Nemesis, error) {
	catalog, err := NewCatalog(s.catalog().custom...)
	if err != nil {
		return nil, err
	}
	if env.Events != nil {
		if err := env.Events.readLogsOf(env.System); err != nil {
			return nil, err
		}
	}
	n := &Nemesis{env: env, catalog: catalog, log: log, start: start, tasks: map[int]*task{},
		groups: newGroupChooser(env.Groups)}
	n.agenda = agenda{maxOpen: s.AtOnce(), tested: map[string]bool{},
		deposesLeader: n.deposesLeader, lastHeal: start, lastAction: start,
		windowWaitEnded: env.windowWaitEnded}
	n.agenda.standby.CatchUp = capability.Of(env.System).StandbyTime()
	n.agenda.standby.Restart(start + timing.Pace(env.Pace).StandbySetup())
	for _, step := range s.Steps {
		if !step.IsFault() {
			n.agenda.clientSteps = append(n.agenda.clientSteps, step)
			continue
		}
		f, err := n.add(step)
		if err != nil {
			return nil, fmt.Errorf("step %d: %w", step.ID, err)
		}
		n.agenda.add(step, f, start+step.At, start+step.At+step.For)
	}
	return n, nil
}

// add registers a step.
func (n *Nemesis) add(step Step) (fault, error) {
	f, err := step.configuredFault()
	if err != nil {
		return fault{}, err
	}
	if step.During != "" && !slices.Contains(windowNames(), step.During) {
		return fault{}, fmt.Errorf("there is no window %q", step.During)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	group, err := n.groups.choose(step)
	if err != nil {
		return fault{}, err
	}
	n.tasks[step.ID] = &task{step: step, fault: definitionOf(f), group: group}
	return definitionOf(f), nil
}

// Follow sets the limits that apply when the run falls behind its plan.
//
// If no other fault is in effect and a majority can work, a fault is healed only when works returns
// true, or after times.Hold. That exposes a cluster that needs all of its nodes. A fault with
// when=last begins only when recovered returns true, or after the same limit.
func (n *Nemesis) Follow(times timing.Faults, works, recovered func() bool) {
	times.HurryAfter += n.start
	times.LastStart += n.start
	n.agenda.times = times
	n.env.bootLimit = times.Boot
	if recovered != nil {
		n.agenda.hasRecovered = func() bool { return recovered() || n.env.lostMajorityToCrashes() }
	}
	n.agenda.isServing = func() bool {
		return !n.env.majorityWorks() || works() || n.env.lostMajorityToCrashes()
	}
}

// deposesLeader reports whether another leader must be elected because of a step.
func (n *Nemesis) deposesLeader(step Step) bool {
	caps := capability.Of(n.env.System)
	return caps.HasElectionTimeout && !n.env.lacksLeader() &&
		Schedule{Steps: []Step{step}}.DeposesLeader(caps.ElectionTimeout)
}

// Next implements [generator.Generator].
func (n *Nemesis) Next(now time.Duration, _ int) (history.Op, generator.State) {
	moreCommands := n.external != nil && n.drainCommands(now)
	if n.env.Crashed != nil && len(n.env.Crashed()) > 0 {
		n.env.sawCrash.Store(true)
	}
	hadGivenUp, condition := n.agenda.gaveUp, n.agenda.blocked.condition
	next, wake := n.agenda.next(now)
	if n.agenda.gaveUp && !hadGivenUp {
		n.warnAboutSetup("gave up waiting for "+cmp.Or(condition, "the cluster"),
			"failover, "+timing.RestartKeys)
	}
	switch {
	case next != nil:
		n.mu.Lock()
		n.tasks[next.step.ID].step = next.step
		n.mu.Unlock()
		return n.invocation(next).op(next.step.Fault, n.groupOf(next.step.ID)), generator.Ready
	case moreCommands:
		return history.Op{Time: now + commandPollInterval}, generator.Wait
	case n.agenda.isDone():
		return history.Op{}, generator.Done
	}
	return history.Op{Time: wake}, generator.Wait
}

// invocation returns the value of the history's invoke entry for the next action of s.
// [Value.Majority] is set only if a majority is sure to keep working during the action.
func (n *Nemesis) invocation(s *stepState) Value {
	v := Value{Step: s.step.ID, Target: s.step.Target, Action: "inject", Harms: s.fault.harms,
		Custom: s.fault.custom != nil, Stops: s.fault.stops, Scenario: s.step.Scenario,
		Window: s.step.During, Checkpoint: s.step.Checkpoint, Meets: s.step.Meets}
	if !s.injects() {
		v.Action = "heal"
	}
	if s.fault.staysAvailable && n.env.majorityWorks() {
		v.Majority = new(true)
	}
	return v
}

// Update implements [generator.Generator].
func (n *Nemesis) Update(done history.Op) {
	var v Value
	if json.Unmarshal(done.Value, &v) != nil {
		return
	}
	if n.external != nil {
		n.external.sendResult(v, done)
	}
	n.mu.Lock()
	t := n.tasks[v.Step]
	retry := n.external == nil && t != nil && !t.noRetry
	if t != nil {
		n.agenda.leader = t.leader
		if v.Outcome == Installed && n.external == nil && injectsByCommands(n.env.System) {
			// Commands may be slow, so count the planned duration from when the fault took effect.
			verifying := time.Since(cmp.Or(t.effect.InForce, time.Now()))
			n.agenda.keepUntil(v.Step, done.Time-verifying+t.step.For)
		}
	}
	n.mu.Unlock()
	n.agenda.recordResult(v, done.Time, retry)
}

// Active lists the faults that are in effect now. It includes those that are being injected, since
// that can take minutes, as for a rolling restart.
func (n *Nemesis) Active() (names []string) {
	for _, s := range n.agenda.steps {
		isBeingInjected := s.stage == injecting && !s.step.hasTrigger()
		if s.mayBeInEffect() || isBeingInjected {
			names = append(names, fmt.Sprintf("%s %s%s", s.step.Fault, s.step.Target,
				topology.InGroup(n.groupOf(s.step.ID))))
		}
	}
	return names
}

// Members lists the nodes that should serve clients from now on; nil if the members have not
// changed. It omits nodes that a request with an unknown outcome may have added or removed.
func (n *Nemesis) Members() []sut.NodeID { return n.env.members().certainMembers() }

// Value is the value of a fault's operations in the history, see FORMAT.md of package history.
type Value struct {
	Step   int    `json:"step"`
	Action string `json:"action"` // "inject" or "heal"
	Target Target `json:"target,omitempty"`
	// Scenario is [Step.Scenario], and Window is [Step.During].
	Scenario string `json:"scenario,omitempty"`
	Window   string `json:"window,omitempty"`
	// Checkpoint is [Step.Checkpoint], and Meets is [Step.Meets].
	Checkpoint string `json:"checkpoint,omitempty"`
	Meets      string `json:"meets,omitempty"`
	// The fields below are set when the operation has finished.
	Outcome Outcome      `json:"outcome,omitempty"`
	Reason  string       `json:"reason,omitempty"`
	Nodes   []sut.NodeID `json:"nodes,omitempty"`
	// Majority says whether, from now on, more than half of the members are up and can all talk to
	// each other, and each kind of node has what it needs. In an invocation it says that this holds
	// during the whole operation.
	Majority *bool `json:"majority,omitempty"`
	// Members lists the members from now on, if they have changed since the start of the run.
	Members []sut.NodeID `json:"members,omitempty"`
	// Undecided lists the nodes that a request with an unknown outcome may still add to the voters or
	// remove from them. The final heal omits them from Members.
	Undecided []sut.NodeID `json:"undecided,omitempty"`
	Evidence  any          `json:"evidence,omitempty"`
	// Effects is the effect of the step on each node from now on, nil for none. During is its effect
	// while the operation ran; it omits the nodes on which that equals Effects.
	Effects map[sut.NodeID]history.Effect `json:"effects,omitempty"`
	During  map[sut.NodeID]history.Effect `json:"during,omitempty"`
	// Chosen holds the random choices of an injection, see [Schedule.Repeat].
	Chosen Choices `json:"chosen,omitempty"`
	// Harms is what the fault declares that it may do. It is set in the invocation, too.
	Harms history.Harms `json:"harms,omitempty"`
	// Custom says that the fault is not built in. It is set in the invocation, too.
	Custom bool `json:"custom,omitempty"`
	// Stops is [history.Fault.Stops].
	Stops bool `json:"stops,omitempty"`
}

func (v Value) op(f, group string) history.Op {
	raw, err := json.Marshal(v)
	if err != nil {
		panic("nemesis: encode a value as JSON: " + err.Error())
	}
	return history.Op{F: f, Group: group, Value: raw}
}

// baseStepTimeout is [Env.stepTimeout] before it is extended for a slow or attached cluster.
const baseStepTimeout = 30 * time.Second

// Do implements the harness's Nemesis: it injects or heals what op says.
func (n *Nemesis) Do(ctx context.Context, op history.Op) history.Op {
	var v Value
	if err := json.Unmarshal(op.Value, &v); err != nil {
		op.Error = err.Error()
		return op
	}
	ctx = sut.WithGroup(ctx, op.Group)
	// A reactive fault waits for a leader, and then for its successor.
	limit := n.env.stepTimeout() + 2*n.env.electionTime()
	limit += time.Duration(len(n.env.allIDs())) * n.env.bootLimit // for a rolling restart
	ctx, cancel := n.env.waits.begin(ctx, limit, n.describe(v.Step)+" to be "+v.Action+"ed")
	defer cancel()
	risky := v.Majority == nil // the invocation does not promise a working majority
	n.beginOp(risky)
	n.env.faults.startRecording(v.Step)
	if v.Action == "heal" {
		n.heal(ctx, &v)
		n.env.changer().reviewMembers(ctx)
	} else {
		n.inject(ctx, &v)
	}
	v.setEffects(n.env.faults.stopRecording(v.Step))
	v.Majority = new(n.endOp(risky))
	v.Members, v.Undecided = n.env.members().changedMembers(), n.env.members().undecided()
	n.log.Info("fault", "fault", op.F, "action", v.Action, "outcome", v.Outcome,
		"nodes", v.Nodes, "reason", v.Reason)
	return v.op(op.F, op.Group)
}

// setEffects sets Effects from the current fault states of a step, and During from all its fault
// states since the operation began.
func (v *Value) setEffects(now, past faultStates) {
	for _, state := range now {
		if state.repeated { // the fault may be between two repetitions, so report all its states
			now = past
		}
	}
	v.Effects, v.During = now.effects(), past.effects()
	maps.DeleteFunc(v.During, func(id sut.NodeID, eff history.Effect) bool {
		return reflect.DeepEqual(eff, v.Effects[id])
	})
}

// beginOp is called before each injection or heal. risky says that the operation may stop a
// majority.
func (n *Nemesis) beginOp(risky bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if risky {
		n.riskyOps++
	}
}

// endOp is called after each operation, with the same argument as beginOp. It reports whether a
// majority is certain to work, which is not the case during another risky operation or after a
// failed heal.
func (n *Nemesis) endOp(risky bool) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if risky {
		n.riskyOps--
	}
	for _, t := range n.tasks {
		if t.healFailed {
			return false
		}
	}
	return n.riskyOps == 0 && n.env.majorityWorks()
}

// inject injects the step v.Step, and fills in v with the result.
func (n *Nemesis) inject(ctx context.Context, v *Value) {
	n.mu.Lock()
	t := *n.tasks[v.Step]
	n.mu.Unlock()
	if t.group != "" {
		n.env.choices.add(v.Step, groupChoice, t.group)
	}
	inject, err := t.fault.injector(n.env.System)
	if t.step.inLivenessPhase() && strings.HasPrefix(string(t.step.Target), string(others)) {
		// The target [others] spares the [subject], so choose the subject first.
		n.env.subjects.chooseLastHit(n.env.groupVoters(ctx), t.step.part(0).rng())
	}
	leader := n.env.leaderBefore(ctx, t.step)
	var eff Effect
	switch {
	case err != nil: // the system does not support the fault
	case t.fault.reactive && n.env.lacksLeader():
		err = skipError{reason: "all nodes accept writes, so no election can be seen", permanent: true}
	case t.step.On != "":
		eff, err = n.env.injectOn(ctx, inject, t.step)
	case t.step.During != "":
		eff, err = n.env.injectDuring(ctx, t, inject)
	default:
		eff, err = inject(ctx, n.env, t.step)
	}
	skipErr, skipped := errors.AsType[skipError](err)
	if skipErr.lacksRole && n.env.majorityWorks() {
		n.warnAboutSetup(t.step.Fault+" could not be aimed: "+err.Error(),
			"status.role and election_timeout")
	}
	if !skipped && t.fault.harms != history.HarmsNothing {
		n.env.subjects.recordHit(eff.Nodes)
	}
	v.Nodes, v.Evidence = eff.Nodes, eff.Evidence
	v.Chosen = n.env.choices.take(v.Step)
	if skipped && eff.Undo != nil {
		// The fault was partly injected. Undo that: a skipped fault excuses no failure.
		if _, undoErr := eff.Undo(ctx); undoErr != nil {
			err = errors.Join(err, undoErr)
			skipped = false
		} else {
			eff = Effect{}
		}
	}
	n.mu.Lock()
	if errors.Is(err, errUnusedDisk) {
		n.unusedDisks++
		skipErr.permanent = n.unusedDisks >= maxUnusedDisks
	}
	n.tasks[v.Step].effect = eff
	n.tasks[v.Step].noRetry = skipErr.permanent
	n.tasks[v.Step].leader = leader
	n.mu.Unlock()
	switch {
	case skipped:
		v.Outcome, v.Reason = SkippedFault, err.Error()
	case err != nil:
		v.Outcome, v.Reason = Indeterminate, err.Error()
	default:
		v.Outcome = Installed
	}
}

// heal heals the step v.Step, and fills in v with the result.
func (n *Nemesis) heal(ctx context.Context, v *Value) {
	n.mu.Lock()
	eff := n.tasks[v.Step].effect
	n.mu.Unlock()
	v.Nodes, v.Outcome = eff.Nodes, Healed
	if eff.Undo == nil {
		return
	}
	downNodes := slices.DeleteFunc(slices.Clone(eff.Nodes), func(id sut.NodeID) bool {
		return !n.env.faults.stateOf(id).hasNoProcess()
	})
	evidence, err := eff.Undo(ctx)
	v.Evidence = evidence
	// Wait until the restarted nodes respond, so that the next fault hits working nodes; only combined
	// faults are meant to hit booting nodes. The checkers report a node that never responds.
	readyErr := inParallel(downNodes,
		func(id sut.NodeID) error { return n.env.awaitReadyUnlessDown(ctx, id) })
	if errors.Is(readyErr, context.DeadlineExceeded) && n.env.majorityWorks() {
		n.warnAboutSetup("gave up waiting for a response after healing "+n.describe(v.Step),
			timing.RestartKeys)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	t := n.tasks[v.Step]
	t.healFailed = err != nil
	if t.healFailed {
		v.Outcome, v.Reason = Indeterminate, err.Error()
		return
	}
	t.effect = Effect{}
}

// awaitReadyUnlessDown is [Env.awaitReady], but gives up as soon as a fault keeps the node from
// responding.
func (e *Env) awaitReadyUnlessDown(ctx context.Context, id sut.NodeID) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		defer cancel()
		_ = poll(ctx, func() bool { // it fails when awaitReady has returned
			state := e.faults.stateOf(id)
			return state.mayBeDown() || state.mayHang() || state.noClients
		})
	})
	return e.awaitReady(ctx, id)
}

// Heal heals all faults and everything else that is wrong with the cluster. It restores the members
// last, since they can change only when the cluster works.
func (n *Nemesis) Heal(ctx context.Context) history.Op {
	if n.external != nil {
		defer n.external.send(reply{State: "done"})
	}
	n.mu.Lock()
	tasks := n.tasks // nothing else uses them now
	n.mu.Unlock()
	n.agenda = agenda{}
	heal := func(changesMembersOrLeader bool) (errs []error) {
		for _, step := range slices.Backward(slices.Sorted(maps.Keys(tasks))) {
			t := tasks[step]
			if t.effect.Undo != nil && t.fault.changesMembersOrLeader == changesMembersOrLeader {
				_, err := t.effect.Undo(sut.WithGroup(ctx, t.group))
				errs = append(errs, err)
				t.effect = Effect{}
			}
		}
		return errs
	}
	errs := heal(false)
	errs = append(errs, inParallel(n.env.allIDs(), func(id sut.NodeID) error {
		return errors.Join(n.env.Cluster.Host(id).Cut(ctx, nil), ensureRunning(ctx, n.env, id))
	}))
	errs = append(errs, n.env.changer().refreshMembers(ctx))
	errs = append(errs, heal(true)...)
	v := Value{Action: "heal", Target: All, Outcome: Healed, Nodes: n.env.activeNodes(),
		Members: n.env.members().certainMembers(), Undecided: n.env.members().undecided()}
	err := errors.Join(errs...)
	if err != nil {
		v.Outcome, v.Reason = Indeterminate, err.Error()
		n.log.Warn("heal", "error", err)
	}
	v.Majority = new(err == nil && n.env.majorityWorks())
	return v.op("heal", "")
}
