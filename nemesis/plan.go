package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
)

// Schedule has the steps of a run. Their times alone give their order, so any subset of the steps
// is a schedule too. The same seed and the same [Wishes] give the same schedule.
type Schedule struct {
	Steps []Step
	// Custom lists the custom faults that [Nemesis.Drive] accepts besides the faults of the steps.
	// [Catalog.Bind] sets it.
	Custom []Fault
}

// Step is one fault at one time: its injection and its heal. Or else it is a step of the client.
type Step struct {
	ID     int    `json:"step"`
	Fault  string `json:"fault"`
	Target Target `json:"target"`
	// At is when it is injected, relative to the start of the clients; For is how long it lasts.
	At  time.Duration `json:"at_ns"`
	For time.Duration `json:"for_ns"`
	// Seed is the seed of all random choices of the fault.
	Seed uint64 `json:"seed"`
	// On is the event that the fault waits for, starting at At and for at most Within; empty for none.
	// Of several events, joined by "+", the first that happens counts.
	On     string        `json:"on,omitempty"`
	Within time.Duration `json:"within_ns,omitempty"`
	// During is the window that the fault waits for, such as "catch_up", starting at At and for at
	// most Within; empty for none. Unlike an event, a window lasts for some time.
	During string `json:"during,omitempty"`
	// Scenario names the scenario that the step is a part of; empty for none. See [Step.Policy].
	Scenario string `json:"scenario,omitempty"`
	// Checkpoint asks for checkpoints, which compare the responses of the nodes; see package [api].
	// "after" takes one when the step is healed. "around" also takes one before the step, with no
	// writes between the two. Only runs with the store's own requests have checkpoints.
	Checkpoint string `json:"checkpoint,omitempty"`
	// Meets makes the fault meet one of the store's own writes in flight. As soon as the fault is in
	// effect, that write goes to the former "leader", or to a "follower": one that was hit, if any.
	Meets string `json:"meets,omitempty"`
	// KeepMajority skips the fault if, together with the other faults, it would leave no majority of
	// the members working.
	KeepMajority bool `json:"keep_majority,omitempty"`
	// Params are the parameters of the fault that are set.
	Params Params `json:"params,omitempty"`
	// Chosen holds choices of an earlier run that the fault makes again. Other choices are chosen at
	// random.
	Chosen Choices `json:"chosen,omitempty"`
	// Part is the path to a part of a combined fault, for example "/1/0". It is empty in a plan.
	Part string `json:"-"`
	// Custom is the definition of the fault; nil for a built-in fault. [Plan], [Catalog.ReadPlanFile]
	// and [Catalog.Bind] set it.
	Custom Fault `json:"-"`
	// Client is the write or the comparison of a step without a fault, which has no other field than
	// At. Such steps replace the random writes of the workload whole-api. A [Fault] never gets one.
	Client *api.Step `json:"-"`
}

// IsFault reports whether the step injects and heals a fault.
func (s Step) IsFault() bool { return s.Client == nil }

// Policy says how the step is scheduled.
func (s Step) Policy() timing.Policy { return timing.PolicyOf(s.Scenario) }

// partID identifies a step, or a part of one, in [activeFaults].
type partID struct {
	step int
	part string
}

func (s Step) partID() partID { return partID{s.ID, s.Part} }

// part returns the step for the nth part of a combined fault. The part has its own random numbers,
// and is healed separately.
func (s Step) part(n int) Step {
	s.Part += "/" + strconv.Itoa(n)
	return s
}

// hasTrigger reports whether the step waits for an event or a window.
func (s Step) hasTrigger() bool { return s.On != "" || s.During != "" }

// withTarget returns a copy of the step with the target t.
func (s Step) withTarget(t Target) Step {
	s.Target = t
	return s
}

// rng returns the step's own source of random numbers, which is the same each time a saved plan
// runs.
func (s Step) rng() *rand.Rand {
	// Derive a stream for each part from its path. Saved plans depend on this formula.
	stream := int64(s.ID)
	for n := range strings.SplitSeq(strings.TrimPrefix(s.Part, "/"), "/") {
		if k, err := strconv.ParseInt(n, 10, 64); err == nil {
			stream = -2*stream - k
		}
	}
	return rand.New(rand.NewPCG(s.Seed, uint64(stream)))
}

// Wishes are the options from which [Plan] generates a schedule.
type Wishes struct {
	Faults []Fault
	// Nodes is the number of voters.
	Nodes int
	// System says which kinds of node there are. It may be nil if all nodes are alike.
	System sut.System
	// TimeLimit is how long clients run. Quiet is the time without faults at the start and again at
	// the end; it is capped at an eighth of TimeLimit.
	TimeLimit, Quiet time.Duration
	// Interval is the time between the starts of two faults, and Duration how long each lasts, plus or
	// minus a quarter. Both are shortened if there is not enough time for every fault.
	Interval, Duration time.Duration
	// Long is how long the first fault lasts; 0 for Duration. It does not count towards Overlap.
	Long time.Duration
	// Overlap is how many faults may be in effect at once; 0 means 1. Each fault has a time slot as
	// long as Interval, and these slots overlap.
	Overlap int
	// KeepMajority skips the faults that would leave no majority working.
	KeepMajority bool
	// Leaderless is set if the nodes do not report the leader, so that faults cannot target the leader
	// or followers.
	Leaderless bool
}

// minInterval is the shortest useful interval: a fault has to outlast an election, and the cluster
// has to recover.
const minInterval = 1500 * time.Millisecond

// TooShortError reports that the time limit is too short for all requested faults.
type TooShortError struct {
	Faults int
	Need   time.Duration
	// Fit is the number of kinds of fault for which there is enough time.
	Fit int
}

func (e *TooShortError) Error() string {
	if e.Faults == 1 {
		return fmt.Sprintf("the time limit is too short for a fault, which needs %v", e.Need)
	}
	return fmt.Sprintf("the time limit is too short for %d kinds of fault, which need %v",
		e.Faults, e.Need)
}

// Hint returns flags that solve the problem.
func (e *TooShortError) Hint() string {
	if e.Faults == 1 {
		return fmt.Sprintf("--time-limit %v, or --faults none", e.Need)
	}
	return fmt.Sprintf("--time-limit %v, or fewer --faults", e.Need)
}

// Check returns an error if no plan can be generated. It is a [TooShortError] if there is not
// enough time for all the faults.
func (w Wishes) Check() error {
	worstCase := Schedule{} // a fault that loses a node may come twice, which needs more spare nodes
	for _, f := range w.Faults {
		if !Fits(f, w.Nodes) {
			return fmt.Errorf("the fault %s needs more than %d nodes", f.Name(), w.Nodes)
		}
		worstCase.Steps = append(worstCase.Steps, Step{Fault: f.Name()}, Step{Fault: f.Name()})
	}
	nodes := w.Nodes + len(kindsOf(w.System).NonVoters()) + worstCase.Spares(w.Nodes)
	for _, f := range w.Faults {
		for _, t := range targetsOf(f, w.Nodes) {
			if !t.exists(nodes) {
				return fmt.Errorf("the fault %s has the target %s, but the nodes are n1 to n%d",
					f.Name(), t, nodes)
			}
			if err := checkKinds(f, t, w.System); err != nil {
				return fmt.Errorf("%s:target=%s: %w", f.Name(), t, err)
			}
		}
	}
	_, _, err := w.slots()
	return err
}

// slots returns the length of the period in which faults are planned, and the length of each
// fault's time slot. A new slot begins every interval/overlap, so n slots take
// interval*(n+overlap-1)/overlap in total.
func (w Wishes) slots() (period, interval time.Duration, err error) {
	upgrades, faults := w.split()
	n := time.Duration(len(faults) + min(2*len(upgrades), 2)) // all upgrades share two slots
	if n == 0 {
		return 0, 0, nil
	}
	overlap := time.Duration(max(w.Overlap, 1))
	minSlot := min(minInterval, w.Interval)
	whole := w.TimeLimit - 2*w.quiet()
	period = whole * 7 / 8 // the rest is for retries
	if period*overlap/(n+overlap-1) < minSlot {
		period = whole
	}
	interval = min(w.Interval, period*overlap/(n+overlap-1))
	if interval >= minSlot {
		n += time.Duration(len(w.kindSlots(faults))) // these extra slots shorten all slots
		return period, min(interval, period*overlap/(n+overlap-1)), nil
	}
	need := (n + overlap - 1) * minSlot / overlap * 4 / 3 // quiet takes up to a quarter
	return 0, 0, &TooShortError{Faults: len(w.Faults),
		Fit:  max(int(whole*overlap/minSlot-overlap+1)-min(len(upgrades), 1), 0),
		Need: need.Round(time.Second) + time.Second}
}

// quiet returns the time without faults at the start and at the end.
func (w Wishes) quiet() time.Duration { return min(w.Quiet, w.TimeLimit/8) }

// Plan generates a random schedule of rounds. Each round contains every fault once, in random
// order. It also has one step for each kind of node that roles such as [Leader] and [Follower]
// might never select. Faults with the parameter "when" are in no round.
func Plan(w Wishes, rng *rand.Rand) (Schedule, error) {
	if err := w.Check(); err != nil {
		return Schedule{}, err
	}
	s := w.rounds(rng)
	for _, f := range w.Faults {
		if definitionOf(f).when != "" {
			s.Steps = append(s.Steps, w.singleStep(f, rng))
		}
	}
	slices.SortStableFunc(s.Steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return s.Number(), nil
}

// singleStep generates the step of a fault with the parameter "when", without its ID.
func (w Wishes) singleStep(f Fault, rng *rand.Rand) Step {
	step := w.step(f, w.Duration, rng)
	if def := definitionOf(f); def.when == whenThroughout {
		step.At, step.For = w.quiet(), cmp.Or(def.duration, w.TimeLimit-2*w.quiet())
	} else {
		step.At = max(w.TimeLimit-max(w.quiet(), step.For), 0)
	}
	return step
}

// rounds generates the steps of the faults without the parameter "when", without their IDs.
func (w Wishes) rounds(rng *rand.Rand) (s Schedule) {
	period, interval, _ := w.slots()
	if period == 0 {
		return s
	}
	upgrades, faults := w.split()
	overlap := time.Duration(max(w.Overlap, 1))
	var round []int
	roundNumber := 0
	extra := w.kindSlots(faults)
	duration := min(w.Duration, interval*2/3)
	slots := int((period-interval)/(interval/overlap)) + 1
	upgradeSlots := []int{slots / 3, slots * 2 / 3} // by phase, see [UpgradeFault]
	for i := range slots {
		var step Step
		switch phase := slices.Index(upgradeSlots, i); {
		case phase >= 0 && len(upgrades) > 0:
			f := upgrades[min(phase, len(upgrades)-1)]
			targets := targetsOf(f, w.Nodes)
			step = w.step(f, duration, rng).withTarget(targets[min(phase, len(targets)-1)])
		case len(faults) == 0:
			continue
		default:
			if len(round) == 0 {
				round = rng.Perm(len(faults) + len(extra))
				roundNumber++
			}
			if round[0] < len(faults) {
				step = w.step(faults[round[0]], duration, rng)
			} else {
				step = extra[round[0]-len(faults)].step(w, roundNumber == 1, duration, rng)
			}
			round = round[1:]
		}
		step.At = w.quiet() + time.Duration(i)*interval/overlap
		s.Steps = append(s.Steps, step)
	}
	if w.Long > 0 && len(s.Steps) > 0 {
		s.Steps[0].For = w.Long
	}
	return s
}

// split returns the faults with fixed times and the faults that come in rounds.
func (w Wishes) split() (upgrades, rounds []Fault) {
	for _, f := range w.Faults {
		switch def := definitionOf(f); {
		case def.when != "": // see [Wishes.singleStep]
		case def.twoPhase:
			upgrades = append(upgrades, f)
		default:
			rounds = append(rounds, f)
		}
	}
	return upgrades, rounds
}

// Step randomly chooses the target and the seed of a step, for callers that choose the times
// themselves. The step lasts for the given duration, unless a parameter of f sets another. A third
// of the steps target a kind of node, if the system has kinds.
func (w Wishes) Step(f Fault, duration time.Duration, rng *rand.Rand) Step {
	step := w.step(f, time.Second, rng) // any duration will do, since it is replaced
	step.For = cmp.Or(definitionOf(f).duration, duration)
	if targets := w.kindTargets(f); len(targets) > 0 && rng.IntN(3) == 0 {
		step.Target = targets[rng.IntN(len(targets))]
	}
	return step
}

// targets returns the targets among which a step of f chooses. Usually these are the fault's own
// targets. If f does not apply to some voters, a role such as [Leader] could select one of them, so
// the result then targets the suitable kinds of node instead.
func (w Wishes) targets(f Fault) []Target {
	if targets := w.kindTargets(f); len(targets) > 0 && w.excludesSomeVoters(f) {
		return targets
	}
	return targetsOf(f, w.Nodes)
}

// step generates one step of about the given duration, without its ID and time.
func (w Wishes) step(f Fault, duration time.Duration, rng *rand.Rand) Step {
	targets := w.targets(f)
	if w.Leaderless {
		targets = prefer(targets, needsNoLeader)
		if !needsNoLeader(targets[0]) && w.Nodes < 3 {
			targets = []Target{"n1", "n2"}[:w.Nodes] // so small a cluster has no minority
		}
	}
	if w.KeepMajority && !definitionOf(f).changesMembersOrLeader {
		targets = prefer(targets, leavesMajority)
	}
	def := definitionOf(f)
	return Step{
		Fault: f.Name(), Target: targets[rng.IntN(len(targets))],
		For:  cmp.Or(def.duration, duration*3/4+time.Duration(rng.Int64N(int64(duration/2)))),
		Seed: rng.Uint64(), Params: randomStepParams(f), KeepMajority: w.KeepMajority, Custom: def.custom,
	}
}

// prefer returns the elements for which fit returns true, or all elements if none fits. If a step
// gets an unfit target that way, the run skips the step.
func prefer[T any](all []T, fit func(T) bool) []T {
	matching := slices.DeleteFunc(slices.Clone(all), func(t T) bool { return !fit(t) })
	if len(matching) == 0 {
		return all
	}
	return matching
}

// Stretch returns the schedule with its times scaled by a factor, for a slow cluster. Durations
// that were set as parameters do not change.
func (s Schedule) Stretch(factor float64) Schedule {
	s.Steps = slices.Clone(s.Steps)
	for i := range s.Steps {
		step := &s.Steps[i]
		step.At = time.Duration(float64(step.At) * factor)
		if step.Params["for"] == "" {
			step.For = time.Duration(float64(step.For) * factor)
		}
	}
	return s
}

// DeposesLeader reports whether some step affects the leader for long enough that another leader
// must be elected, if an election takes no longer than limit.
func (s Schedule) DeposesLeader(limit time.Duration) bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool {
		targetsLeader := step.Target == Leader || step.Target == LeaderMinority
		return targetsLeader && step.For >= 2*limit &&
			definitionOf(step.catalog().lookup(step.Fault)).deposesLeader
	})
}

// Spares returns how many spare nodes a cluster of n needs for the steps that change its members.
func (s Schedule) Spares(n int) int {
	reusable, lost := 0, 0
	for _, used := range s.Faults() {
		f := definitionOf(used)
		if f.spares != nil {
			reusable = max(reusable, f.spares(n))
		}
		for _, step := range s.Steps {
			if f.losesNode && step.Fault == f.name {
				lost += 2 // a retry after an unclear result loses another node
			}
		}
	}
	return reusable + s.maxAddedMembers() + min(lost, maxLost)
}

// maxLost bounds the number of spare nodes that replace nodes with lost disks.
const maxLost = 3

// AtOnce returns the largest number of steps that overlap. The steps with when=in-turn count as one
// step that overlaps all others, since they may take much longer than planned.
func (s Schedule) AtOnce() int {
	most, steps := 0, s.FaultSteps()
	for _, a := range steps {
		n := 0
		for _, b := range steps {
			coversStart := b.At <= a.At && a.At < b.At+b.For
			if coversStart && !b.takesTurns() {
				n++
			}
		}
		most = max(most, n)
	}
	if slices.ContainsFunc(s.Steps, Step.takesTurns) {
		most++
	}
	return most
}

// Faults returns the kinds of fault in the schedule.
func (s Schedule) Faults() []Fault {
	return slices.DeleteFunc(s.catalog().Faults(), func(f Fault) bool { return !s.Uses(f.Name()) })
}

// Uses reports whether some step injects the fault with the given name.
func (s Schedule) Uses(fault string) bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Fault == fault })
}
