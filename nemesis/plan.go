package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Schedule is the whole fault plan of a run. The same seed and the same [Wishes] give the same
// plan.
type Schedule struct {
	Steps []Step `json:"steps"`
	// Custom lists the custom faults that [Nemesis.Drive] accepts besides the faults of the steps.
	// [Catalog.Bind] sets it.
	Custom []Fault `json:"-"`
}

// Step is one fault at one time.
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
	// Scenario names the scenario that the step is a part of; empty for none. The injections and heals
	// of all such steps keep the order of their times: each waits for the earlier ones.
	Scenario string `json:"scenario,omitempty"`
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
}

// piece identifies a step, or a part of one, in the ledger.
type piece struct {
	step int
	part string
}

func (s Step) piece() piece { return piece{s.ID, s.Part} }

// part returns the step for the nth part of a combined fault. The part has its own random numbers,
// and is healed separately.
func (s Step) part(n int) Step {
	s.Part += "/" + strconv.Itoa(n)
	return s
}

// at returns the step with another target.
func (s Step) at(t Target) Step {
	s.Target = t
	return s
}

// rng returns the step's own source of random numbers, which is the same each time a saved plan
// runs.
func (s Step) rng() *rand.Rand {
	stream := int64(s.ID)
	for n := range strings.SplitSeq(strings.TrimPrefix(s.Part, "/"), "/") {
		if k, err := strconv.ParseInt(n, 10, 64); err == nil {
			stream = -2*stream - k
		}
	}
	return rand.New(rand.NewPCG(s.Seed, uint64(stream)))
}

// Wishes describe the plan to generate.
type Wishes struct {
	Faults []Fault
	// Nodes is the number of voters.
	Nodes int
	// System says which kinds of node there are. It may be nil if all nodes are alike.
	System sut.System
	// TimeLimit is how long clients run. No fault is in effect for a time of Quiet at the start and at
	// the end, each at most an eighth of TimeLimit.
	TimeLimit, Quiet time.Duration
	// Interval is the time between the starts of two faults, and Duration how long each lasts, plus or
	// minus a quarter. Both are shortened if there is not enough time for every fault.
	Interval, Duration time.Duration
	// Long is how long the first fault lasts; 0 for Duration. It does not count towards Overlap.
	Long time.Duration
	// Overlap is how many faults may be in effect at once; 0 means 1. Each fault has a time slot as
	// long as Interval, and these slots overlap.
	Overlap int
	// KeepMajority: a majority always keeps working. Faults that would prevent that are skipped.
	KeepMajority bool
	// Leaderless: the nodes do not report the leader, so faults cannot target the leader or followers.
	Leaderless bool
}

// shortest is the shortest useful interval: a fault has to outlast an election, and the cluster
// has to recover.
const shortest = 1500 * time.Millisecond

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
	once := Schedule{} // a fault that loses a node may come twice, which needs more spare nodes
	for _, f := range w.Faults {
		if !Fits(f, w.Nodes) {
			return fmt.Errorf("the fault %s needs more than %d nodes", f.Name(), w.Nodes)
		}
		once.Steps = append(once.Steps, Step{Fault: f.Name()}, Step{Fault: f.Name()})
	}
	nodes := w.Nodes + len(kindsOf(w.System).NonVoters()) + once.Spares(w.Nodes)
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

// slots returns the window in which faults begin, and the length of the time slot of each.
func (w Wishes) slots() (window, interval time.Duration, err error) {
	upgrades, kinds := w.split()
	n := time.Duration(len(kinds) + min(2*len(upgrades), 2))
	if n == 0 {
		return 0, 0, nil
	}
	overlap := time.Duration(max(w.Overlap, 1))
	least := min(shortest, w.Interval)
	whole := w.TimeLimit - 2*w.quiet()
	window = whole * 7 / 8 // the rest is for retries
	if window*overlap/(n+overlap-1) < least {
		window = whole
	}
	if interval = min(w.Interval, window*overlap/(n+overlap-1)); interval >= least {
		n += time.Duration(len(w.kindTurns(kinds))) // they take their time from all slots
		return window, min(interval, window*overlap/(n+overlap-1)), nil
	}
	need := (n + overlap - 1) * least / overlap * 4 / 3 // quiet takes up to a quarter
	return 0, 0, &TooShortError{Faults: len(w.Faults),
		Fit:  max(int(whole*overlap/least-overlap+1)-min(len(upgrades), 1), 0),
		Need: need.Round(time.Second) + time.Second}
}

// quiet returns the time without faults at the start and at the end.
func (w Wishes) quiet() time.Duration { return min(w.Quiet, w.TimeLimit/8) }

// Plan generates a random schedule of rounds. Each round contains every fault once, and a step for
// each kind of node that the roles may miss, in random order. Faults with the parameter "when" are
// in no round.
func Plan(w Wishes, rng *rand.Rand) (Schedule, error) {
	if err := w.Check(); err != nil {
		return Schedule{}, err
	}
	s := w.rounds(rng)
	for _, f := range w.Faults {
		if dataOf(f).when != "" {
			s.Steps = append(s.Steps, w.once(f, rng))
		}
	}
	slices.SortStableFunc(s.Steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return s.Number(), nil
}

// once generates the step of a fault with the parameter "when", without its ID.
func (w Wishes) once(f Fault, rng *rand.Rand) Step {
	step := w.step(f, w.Duration, rng)
	if data := dataOf(f); data.when == throughout {
		step.At, step.For = w.quiet(), cmp.Or(data.duration, w.TimeLimit-2*w.quiet())
	} else {
		step.At = max(w.TimeLimit-max(w.quiet(), step.For), 0)
	}
	return step
}

// rounds generates the steps of the faults without the parameter "when", without their IDs.
func (w Wishes) rounds(rng *rand.Rand) (s Schedule) {
	window, interval, _ := w.slots()
	if window == 0 {
		return s
	}
	upgrades, kinds := w.split()
	upgradeSlots := min(2*len(upgrades), 2) // see [UpgradeFault]
	overlap := time.Duration(max(w.Overlap, 1))
	var round []int
	turns, begun := w.kindTurns(kinds), 0
	slots := int((window-interval)/(interval/overlap)) + 1
	for i := range slots {
		var step Step
		switch k := slices.Index([]int{slots / 3, slots * 2 / 3}, i); {
		case k >= 0 && upgradeSlots > 0:
			f := upgrades[min(k, len(upgrades)-1)]
			targets := targetsOf(f, w.Nodes)
			step = w.step(f, min(w.Duration, interval*2/3), rng).at(targets[min(k, len(targets)-1)])
		case len(kinds) == 0:
			continue
		default:
			if len(round) == 0 {
				round, begun = rng.Perm(len(kinds)+len(turns)), begun+1
			}
			if lasts := min(w.Duration, interval*2/3); round[0] < len(kinds) {
				step = w.step(kinds[round[0]], lasts, rng)
			} else {
				step = turns[round[0]-len(kinds)].step(w, begun == 1, lasts, rng)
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
		switch data := dataOf(f); {
		case data.when != "":
		case data.phased:
			upgrades = append(upgrades, f)
		default:
			rounds = append(rounds, f)
		}
	}
	return upgrades, rounds
}

// Step randomly chooses the target and the seed of a step, for callers that choose the times
// themselves. The step lasts for the given duration, unless a parameter of f sets another. A third
// of the steps are aimed at a kind of node, if the system has kinds.
func (w Wishes) Step(f Fault, duration time.Duration, rng *rand.Rand) Step {
	step := w.step(f, time.Second, rng)
	step.For = cmp.Or(dataOf(f).duration, duration)
	if targets := w.kindTargets(f); len(targets) > 0 && rng.IntN(3) == 0 {
		step.Target = targets[rng.IntN(len(targets))]
	}
	return step
}

// targets returns the fault's own targets, or the kinds of node that it can hit if that excludes
// some voters.
func (w Wishes) targets(f Fault) []Target {
	if targets := w.kindTargets(f); len(targets) > 0 && w.missesVoters(f) {
		return targets
	}
	return targetsOf(f, w.Nodes)
}

// step generates one step of about the given duration, without its ID and time.
func (w Wishes) step(f Fault, duration time.Duration, rng *rand.Rand) Step {
	targets := w.targets(f)
	if w.Leaderless {
		if targets = filter(targets, needsNoLeader); !needsNoLeader(targets[0]) && w.Nodes < 3 {
			targets = []Target{"n1", "n2"}[:w.Nodes] // so small a cluster has no minority
		}
	}
	if w.KeepMajority && !dataOf(f).changesMembers {
		targets = filter(targets, leavesMajority)
	}
	data := dataOf(f)
	return Step{
		Fault: f.Name(), Target: targets[rng.IntN(len(targets))],
		For:  cmp.Or(data.duration, duration*3/4+time.Duration(rng.Int64N(int64(duration/2)))),
		Seed: rng.Uint64(), Params: drawnParams(f), KeepMajority: w.KeepMajority, Custom: data.custom,
	}
}

// filter returns the elements for which fit returns true, or all if there are none. A fault whose
// target does not fit is skipped during the run.
func filter[T any](all []T, fit func(T) bool) []T {
	few := slices.DeleteFunc(slices.Clone(all), func(t T) bool { return !fit(t) })
	if len(few) == 0 {
		return all
	}
	return few
}

// Stretch returns the schedule for a cluster that is slower: everything comes later and lasts
// longer, except for durations that were set as parameters.
func (s Schedule) Stretch(by float64) Schedule {
	s.Steps = slices.Clone(s.Steps)
	for i := range s.Steps {
		step := &s.Steps[i]
		step.At = time.Duration(float64(step.At) * by)
		if step.Params["for"] == "" {
			step.For = time.Duration(float64(step.For) * by)
		}
	}
	return s
}

// DeposesLeader reports whether some step affects the leader for long enough that another leader
// must be elected, if an election takes no longer than limit.
func (s Schedule) DeposesLeader(limit time.Duration) bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool {
		aimed := step.Target == Leader || step.Target == LeaderMinority
		return aimed && step.For >= 2*limit && dataOf(step.catalog().named(step.Fault)).deposes
	})
}

// Spares returns how many spare nodes a cluster of n needs for the steps that change its members.
func (s Schedule) Spares(n int) int {
	few, lost := 0, 0
	for _, used := range s.Faults() {
		f := dataOf(used)
		if f.spares != nil {
			few = max(few, f.spares(n))
		}
		for _, step := range s.Steps {
			if f.loses && step.Fault == f.name {
				lost += 2 // a retry after an unclear result loses another node
			}
		}
	}
	return few + s.growth() + min(lost, maxLost)
}

// maxLost bounds the number of spare nodes that replace nodes with lost disks.
const maxLost = 3

// AtOnce returns the largest number of steps that overlap. The steps that take turns count as one
// step that overlaps all others, since they may take much longer than planned.
func (s Schedule) AtOnce() int {
	most := 0
	for _, a := range s.Steps {
		n := 0
		for _, b := range s.Steps {
			if b.At <= a.At && a.At < b.At+b.For && !b.takesTurns() {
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
	for _, step := range s.Steps {
		if step.Fault == fault {
			return true
		}
	}
	return false
}
