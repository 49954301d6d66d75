// Package shrink looks for the smallest part of a plan that still fails. It only chooses the plans
// to try; the caller runs them.
package shrink

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/story"
)

// Shrinker looks for the smallest part of a plan that still fails, with several trials at once.
//
// It uses probabilistic delta debugging. Each [part] of the plan has a probability that the
// failure needs it. A trial leaves out the parts with the highest expected gain. If the trial
// passes, their probabilities rise; so a pass by chance costs time, but decides nothing. If a trial
// has failed by chance, its repeats pass, and the shrinker returns to the previous best trial.
//
// Some failures need a snapshot. They need enough writes of any kind, and often depend on the entry
// at which the snapshot is taken. So the shrinker prefers a story with padding: one write that is
// repeated many times, during which the nodes take their snapshots.
type Shrinker struct {
	*original
	progress
	rate    float64    // at which a plan with all needed parts fails
	again   []*Trial   // the running trials that wait for their next run
	earlier []progress // the progress before each change of the best trial
	running []*Trial
	begun   int // the number of trials, without repeats
}

// progress is what a [Shrinker] has learned.
type progress struct {
	best   *Trial // the smallest trial that has failed, or nil
	need   probabilities
	needed parts // the parts whose probability has ever reached likely
	// passes counts the other trials that have passed since best failed, and passedRepeats the repeats
	// of best that have passed. isConfirmed says that a repeat has failed.
	passes, passedRepeats int
	isConfirmed           bool
}

// Trial is a plan to run. Pass its result to [Shrinker.Record].
type Trial struct {
	run.Plan
	steps    []nemesis.Step // of one round; see [originOf]
	failures int            // the number of its runs that have failed
	// removed has the parts cut from the original plan, and edit those cut from the best trial.
	removed, edit parts
	padding       *paddingPlan // nil for none
	addsPadding   bool         // the best trial had no padding
	repeats       *Trial       // the best trial, if this trial only repeats it
}

const (
	// The search gives up if the first maxMisses trials do not fail.
	maxMisses = 12
	// The best trial is repeated once suspiciousPasses other trials have passed. It is undone if its
	// repeats pass until expectedFailures of them should have failed.
	suspiciousPasses, expectedFailures = 6, 2.3
	// Less time makes a failure rarer, and a plan no simpler. So a trial that saves time must
	// fail in failuresInARow runs.
	failuresInARow = 3
	// Up to fewWrites writes are too few to cause a snapshot. Such a story may lose its padding.
	fewWrites = 12
)

// OfStory returns a shrinker of a story that may not fail at all. d describes its requests.
func OfStory(cfg config.Config, s nemesis.Schedule, d *api.Description) *Shrinker {
	o := newOriginal(run.StoryPlan(cfg, story.Merged(s)))
	o.description = d
	o.findPaddings()
	return &Shrinker{original: o, rate: maxRate, progress: progress{need: o.priors(), needed: parts{}}}
}

// OfFocused returns a shrinker of a result of [focus.Repeat], which has failed at the given rate.
// savedLimit is the time limit of the settings from which it was made.
func OfFocused(p run.Plan, repeatFor, savedLimit time.Duration, rate float64) *Shrinker {
	o := newOriginal(p)
	o.repeatFor, o.savedLimit = repeatFor, savedLimit
	sh := &Shrinker{original: o, rate: min(max(rate, minRate), maxRate),
		progress: progress{need: o.priors(), needed: parts{}}}
	sh.setBest(o.whole())
	return sh
}

// whole returns the trial that removes nothing.
func (o *original) whole() *Trial { return &Trial{Plan: o.Plan, steps: o.steps} }

func (t *Trial) writes() int { return t.Schedule.Writes() }

// Best returns the smallest plan that has failed, or the zero value.
func (sh *Shrinker) Best() run.Plan {
	switch {
	case sh.best == nil:
		return run.Plan{}
	case sh.IsStory():
		return run.StoryPlan(sh.Config, story.Merged(nemesis.Schedule{Steps: sh.best.steps}))
	}
	return sh.best.Plan
}

// Needs returns the sorted names of the writes in [Shrinker.Best], except for padding and for
// writes that supply IDs to others. It returns nil unless the failure likely needs each of them.
func (sh *Shrinker) Needs() (names []string) {
	for _, step := range sh.best.steps {
		if !step.IsWrite() || len(step.Client.As) > 0 || step.Client.Times >= api.ManyWrites {
			continue
		}
		if !sh.needed[originOf(step)] {
			return nil
		}
		names = append(names, step.Client.Send)
	}
	return collect.Distinct(names)
}

// Next returns the next trial, or nil if there is none until a running trial has ended. The search
// is over when Next returns nil and no trial is running.
func (sh *Shrinker) Next() *Trial {
	if len(sh.again) > 0 {
		t := sh.again[0]
		sh.again = sh.again[1:]
		return t
	}
	t := sh.chooseTrial()
	if t != nil {
		sh.running = append(sh.running, t)
	}
	return t
}

func (sh *Shrinker) chooseTrial() *Trial {
	if sh.best == nil {
		return sh.firstTrial()
	}
	edit := sh.chooseEdit()
	isStuck := len(edit) == 0 || sh.passes >= suspiciousPasses
	switch {
	case isStuck && sh.needsRepeat():
		return &Trial{Plan: sh.best.Plan, repeats: sh.best}
	case len(edit) == 0:
		return nil
	}
	return sh.complete(&Trial{edit: edit, removed: sh.best.removed.with(edit),
		padding: sh.best.padding})
}

// firstTrial returns the next trial while none has failed yet, or nil after maxMisses trials.
func (sh *Shrinker) firstTrial() *Trial {
	switch {
	case sh.begun == maxMisses:
		return nil
	case sh.begun%4 == 0: // padding makes up for the refused writes
		return sh.complete(&Trial{removed: maps.Clone(sh.refused)})
	case sh.begun%4 == 1: // faults take the most time
		return sh.complete(&Trial{removed: sh.faults()})
	}
	return sh.complete(&Trial{})
}

// complete sets the plan of t. While padding is wanted, every second trial tries new padding.
func (sh *Shrinker) complete(t *Trial) *Trial {
	if sh.begun%2 == 0 && sh.wantsPadding() {
		t.padding = sh.planPadding(sh.current(), sh.begun/2)
		t.addsPadding = true
	}
	sh.build(t)
	sh.begun++
	return t
}

// needsRepeat reports whether the best trial may have failed by chance, and can be undone.
func (sh *Shrinker) needsRepeat() bool {
	isRunning := slices.ContainsFunc(sh.running, func(t *Trial) bool { return t.repeats == sh.best })
	return len(sh.earlier) > 1 && !sh.isConfirmed && !isRunning // the first failure is never undone
}

// current returns the best trial, or else the whole plan.
func (sh *Shrinker) current() *Trial { return cmp.Or(sh.best, sh.whole()) }

func (sh *Shrinker) wantsPadding() bool {
	t := sh.current()
	return t.padding == nil && t.writes() > fewWrites && len(sh.paddings) > 0
}

// Record records whether a trial has shown the failure, and what became of its steps.
func (sh *Shrinker) Record(t *Trial, failed bool, outcome api.ScriptOutcome) {
	if failed && slices.ContainsFunc(t.edit.sorted(), part.isTime) {
		if t.failures++; t.failures < failuresInARow && sh.isBetter(t) {
			sh.again = append(sh.again, t)
			return
		}
	}
	sh.running = slices.DeleteFunc(sh.running, func(other *Trial) bool { return other == t })
	switch {
	case t.repeats != nil:
		sh.recordRepeat(t.repeats, failed)
	case !failed:
		sh.recordPass(t)
	case sh.isBetter(t):
		t.steps = nemesis.Schedule{Steps: t.steps}.WithAccepted(outcome.Writes).Steps
		sh.setBest(t)
		sh.discountRefusals(outcome)
	default:
		sh.need.discount(t.edit)
	}
}

func (sh *Shrinker) recordPass(t *Trial) {
	sh.passes++
	sh.need.recordPass(t, sh.current(), sh.rate)
	for p := range t.edit {
		sh.needed[p] = sh.needed[p] || sh.need[p] >= likely
	}
}

func (sh *Shrinker) recordRepeat(repeated *Trial, failed bool) {
	if repeated != sh.best {
		return
	}
	if failed {
		sh.isConfirmed = true
		return
	}
	sh.passedRepeats++
	if float64(sh.passedRepeats)*sh.rate >= expectedFailures {
		last := len(sh.earlier) - 1
		sh.progress, sh.earlier = sh.earlier[last], sh.earlier[:last]
		sh.recordPass(repeated)
	}
}

func (sh *Shrinker) setBest(t *Trial) {
	hasFewerWrites := t.writes() < sh.current().writes()
	sh.earlier = append(sh.earlier, sh.progress)
	sh.progress = progress{best: t, need: maps.Clone(sh.need), needed: maps.Clone(sh.needed)}
	sh.need.discount(t.edit)
	for p := range sh.need {
		// A write may have been needed only to undo a write that is now gone.
		if hasFewerWrites && sh.stepOf(p).IsWrite() {
			sh.need[p] = min(sh.need[p], 0.5)
		}
	}
}

// isBetter reports whether a trial that has failed should replace the best trial.
func (sh *Shrinker) isBetter(t *Trial) bool {
	gainsPadding := t.padding != nil && sh.wantsPadding()
	if sh.best == nil || gainsPadding {
		return true
	}
	losesPadding := t.padding == nil && sh.best.padding != nil
	if losesPadding && t.writes() > fewWrites {
		return false
	}
	// Removing one of two adjacent comparisons leaves the size as it was.
	return sh.size(t) <= sh.size(sh.best)
}

// discountRefusals lowers the probability of each write of the best trial that was refused or not
// sent. It does so only once for each write.
func (sh *Shrinker) discountRefusals(outcome api.ScriptOutcome) {
	for i, step := range slices.DeleteFunc(slices.Clone(sh.best.steps), nemesis.Step.IsFault) {
		hadNoEffect := i > outcome.Steps || step.Client.TimesAccepted() == 0
		if p := originOf(step); hadNoEffect && !p.isPadding() && sh.isAccepted(step) {
			sh.refused[p] = true
			sh.need[p] *= discount
		}
	}
}
