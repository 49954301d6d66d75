package shrink

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign/focus"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/story"
)

// part is something that shrinking can remove: a step of the original plan, or only a detail of
// that step or of the whole plan. A detail is an optional argument, or one of the constants below.
type part struct {
	step   int
	detail string
}

// wholePlan is the step of a detail that belongs to no step.
const wholePlan = -1

// These details cannot be confused with arguments, since no parameter has such a name.
const (
	toFollower = "-to"      // the write goes to a follower
	repetition = "-times"   // the write is repeated
	padding    = "-padding" // padding follows the write; padding+repetition: it is repeated
	longValues = "-values"  // the clients write long values
	// half is the second half of the time of a fault, and half+half that of the rest, and so on. Of
	// the whole plan, half is half of its rounds, and half+half all but one.
	half = "-half"
)

// minDuration is the shortest time to which a fault is halved.
const minDuration = 500 * time.Millisecond

// originOf returns the part that a step of a trial comes from. Its ID says so: that is its index in
// the original, or for padding the complement of the index of the write before it.
func originOf(step nemesis.Step) part {
	if step.ID < 0 {
		return part{^step.ID, padding}
	}
	return part{step: step.ID}
}

// of returns a detail of p.
func (p part) of(detail string) part { return part{p.step, p.detail + detail} }

func (p part) isPadding() bool { return strings.HasPrefix(p.detail, padding) }

// isTime reports whether removing p only shortens the plan.
func (p part) isTime() bool { return strings.HasPrefix(p.detail, half) }

type parts map[part]bool

func (p parts) add(all []part) {
	for _, added := range all {
		p[added] = true
	}
}

func (p parts) with(other parts) parts {
	all := parts{}
	maps.Copy(all, p)
	maps.Copy(all, other)
	return all
}

func (p parts) sorted() []part {
	return slices.SortedFunc(maps.Keys(p), func(a, b part) int {
		return cmp.Or(cmp.Compare(a.step, b.step), cmp.Compare(a.detail, b.detail))
	})
}

// original is the plan from which trials remove parts.
type original struct {
	run.Plan
	steps   []nemesis.Step // with their indexes as IDs
	refused parts          // the writes that were refused in the history, or had no effect in a trial
	// description and paddings, the writes that may serve as padding, are set for a story.
	description *api.Description
	paddings    []api.Step
	// repeatFor is the time that the rounds of any other plan fill. savedLimit bounds a single round.
	repeatFor, savedLimit time.Duration
}

func newOriginal(p run.Plan) *original {
	o := &original{Plan: p, steps: slices.Clone(p.Steps()), refused: parts{}}
	for i, step := range o.steps {
		o.steps[i].ID = i
		if step.IsWrite() && step.Client.WasRefused {
			o.refused[part{step: i}] = true
		}
	}
	return o
}

// stepOf returns the step that p belongs to, or the zero value.
func (o *original) stepOf(p part) (step nemesis.Step) {
	if p.step != wholePlan {
		step = o.steps[p.step]
	}
	return step
}

func (o *original) optionalArguments(write *api.Step) (names []string) {
	t, _ := o.description.Write(write.Send)
	for _, p := range t.Params {
		if _, isGiven := write.With[p.Name]; isGiven && p.Optional {
			names = append(names, p.Name)
		}
	}
	return names
}

// partsOf returns the parts that a trial still has.
func (o *original) partsOf(t *Trial) (all []part) {
	add := func(hasIt bool, p part) {
		if hasIt && !t.removed[p] {
			all = append(all, p)
		}
	}
	for i, step := range t.steps {
		p := originOf(step)
		add(step.IsFault() || i < len(t.steps)-1, p) // the last comparison stays
		if step.IsWrite() {
			for _, name := range o.optionalArguments(step.Client) {
				add(true, p.of(name))
			}
			add(step.Client.To != "", p.of(toFollower))
			add(step.Client.Times > 1, p.of(repetition))
		}
		// The order of a story decides how long a fault lasts, and rounds do for a background fault.
		hasOwnTime := !o.IsStory() && (t.Rounds.Period == 0 || !step.IsBackground())
		for d := o.stepOf(p).For / 2; hasOwnTime && d >= minDuration; d /= 2 {
			p = p.of(half)
			add(true, p)
		}
	}
	add(t.Config.Load.ValueBytes > 0, part{wholePlan, longValues})
	add(t.Rounds.Repeat > 1, part{wholePlan, half})
	add(t.Rounds.Repeat > 1, part{wholePlan, half + half})
	return all
}

// dependents lists for each part those that cannot stay without it.
type dependents map[part][]part

// dependentsOf returns the dependents in a trial. Those of a write are the later writes that use an
// ID which it returned.
func (o *original) dependentsOf(t *Trial) dependents {
	all, namedBy := dependents{}, map[string]part{}
	for _, step := range t.steps {
		if !step.IsWrite() {
			continue
		}
		for _, name := range step.Client.References() {
			all[namedBy[name]] = append(all[namedBy[name]], originOf(step))
		}
		for _, name := range step.Client.As {
			namedBy[name] = originOf(step)
		}
	}
	for _, p := range o.partsOf(t) {
		if p.isTime() {
			all[p.of(half)] = []part{p}
		}
	}
	return all
}

// closure returns p and the parts that cannot stay without it, directly or indirectly. It leaves
// out parts that are already removed.
func (d dependents) closure(p part, removed parts) []part {
	goneWithStep := !p.isPadding() && removed[part{step: p.step}]
	if removed[p] || goneWithStep {
		return nil
	}
	all := []part{p}
	for i := 0; i < len(all); i++ {
		for _, dependent := range d[all[i]] {
			if !removed[dependent] && !slices.Contains(all, dependent) {
				all = append(all, dependent)
			}
		}
	}
	return all
}

func (o *original) faults() parts {
	all := parts{}
	for _, step := range (nemesis.Schedule{Steps: o.steps}).FaultSteps() {
		all[originOf(step)] = true
	}
	return all
}

// size measures how hard a trial is to follow, as the sum of the [original.gain] of its parts.
func (o *original) size(t *Trial) (size float64) {
	for _, p := range o.partsOf(t) {
		size += o.gain(p, fewWrites)
	}
	return size
}

// build sets the steps and the plan of t: the original without t.removed, and with t.padding.
func (o *original) build(t *Trial) {
	add := func(step nemesis.Step) {
		isRemoved := func(detail string) bool { return t.removed[originOf(step).of(detail)] }
		if step.IsWrite() {
			step.Client = withoutDetails(*step.Client, isRemoved)
		}
		for detail := half; isRemoved(detail); detail += half {
			step.For = (step.For / 2).Round(10 * time.Millisecond)
		}
		t.steps = append(t.steps, step)
	}
	isKept := func(p part) bool { return !t.removed[p] }
	for i, step := range o.steps {
		if isKept(part{step: i}) {
			add(step)
		}
		pad := t.padding
		if pad != nil && isKept(part{i, padding}) && slices.ContainsFunc(pad.faults[i], isKept) {
			add(nemesis.Step{ID: ^i, At: step.At, Client: &pad.write})
		}
	}
	if o.IsStory() {
		s := story.Of(t.steps)
		t.steps, t.Plan = s.Steps, run.StoryPlan(o.Config, s)
		return
	}
	cfg, repeatFor := o.Config, o.repeatFor
	cfg.TimeLimit = o.savedLimit
	if !isKept(part{wholePlan, longValues}) {
		cfg.Load.ValueBytes = 0
	}
	if !isKept(part{wholePlan, half + half}) {
		repeatFor = 0
	} else if !isKept(part{wholePlan, half}) {
		repeatFor /= 2
	}
	t.Plan = focus.Repeat(cfg, t.steps, repeatFor, focus.PauseOf(o.Plan))
}

func withoutDetails(write api.Step, isRemoved func(detail string) bool) *api.Step {
	write.With = maps.Clone(write.With)
	maps.DeleteFunc(write.With,
		func(param string, _ json.RawMessage) bool { return isRemoved(param) })
	if isRemoved(toFollower) {
		write.To = ""
	}
	if isRemoved(repetition) {
		write.Times = 0
	}
	return &write
}
