package story

import (
	"cmp"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Shrinker looks for the smallest part of a story that still fails, with several trials at once.
//
// It uses probabilistic delta debugging. Each part of the story has a probability that the failure
// needs it. A trial leaves out the parts with the highest expected gain, and their probabilities
// rise if the trial passes. So a trial that passes by chance costs time, but decides nothing. A
// trial that fails by chance is undone when its story no longer fails.
//
// A failure that needs a snapshot needs a number of writes, whichever they are, and often depends
// on the entry at which the snapshot is taken. So the shrinker prefers a story with padding: a
// repeated write, during which the nodes take their snapshots.
type Shrinker struct {
	*original
	progress
	earlier []progress // the progress before each change of the best trial
	running []*Trial
	begun   int // the number of trials, without repeats
}

// progress is what a [Shrinker] has learned.
type progress struct {
	best   *Trial // the smallest trial that has failed, or nil
	need   probabilities
	needed parts // the parts whose probability has ever reached likely
	// passes counts the trials that have passed since best failed, and passedRepeats the repeats of
	// best among them. isConfirmed says that a repeat has failed.
	passes, passedRepeats int
	isConfirmed           bool
}

// Trial is a story to run. Pass its result to [Shrinker.Record].
type Trial struct {
	Story
	// removed is what it lacks of the original story, and edit what it lacks of the best trial.
	removed, edit parts
	padding       *paddingPlan // nil for none
	addsPadding   bool         // the best trial had no padding
	repeats       *Trial       // the best trial, if this trial only repeats it
}

const (
	// The search gives up if the first maxMisses trials do not fail.
	maxMisses = 12
	// After suspiciousPasses, the best trial is repeated. It is undone if maxRepeats repeats pass.
	suspiciousPasses, maxRepeats = 6, 3
	// fewWrites is the number of writes that cause no snapshot. Such a story may lose its padding.
	fewWrites = 12
)

// NewShrinker returns a shrinker of s, whose requests d describes.
func NewShrinker(s Story, d *api.Description) *Shrinker {
	o := newOriginal(s, d)
	return &Shrinker{original: o, progress: progress{need: o.priors(), needed: parts{}}}
}

// Best returns the smallest story that has failed, or nil.
func (sh *Shrinker) Best() Story {
	if sh.best == nil {
		return nil
	}
	return sh.best.Merged()
}

// Needs returns the sorted names of the writes of [Shrinker.Best], or nil if it is not yet known
// that the failure needs them all. It leaves out padding, and the writes that supply IDs to other
// writes.
func (sh *Shrinker) Needs() (names []string) {
	for _, e := range sh.best.Story {
		if !e.IsWrite() || len(e.As) > 0 || e.Times >= api.ManyWrites {
			continue
		}
		if !sh.needed[e.origin] {
			return nil
		}
		names = append(names, e.Send)
	}
	return collect.Distinct(names)
}

// Next returns the next trial, or nil if there is none until a running trial has ended. The search
// is over when Next returns nil and no trial is running.
func (sh *Shrinker) Next() *Trial {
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
		return &Trial{Story: sh.best.Story, repeats: sh.best}
	case len(edit) == 0:
		return nil
	}
	return sh.complete(&Trial{edit: edit, removed: sh.best.removed.with(edit),
		padding: sh.best.padding})
}

// firstTrial returns a trial for the time before any trial has failed, or nil.
func (sh *Shrinker) firstTrial() *Trial {
	switch {
	case sh.begun == maxMisses:
		return nil
	case sh.begun%4 == 0: // padding makes up for the refused writes
		return sh.complete(&Trial{removed: sh.entriesThat(wasRefused)})
	case sh.begun%4 == 1: // faults take the most time
		return sh.complete(&Trial{removed: sh.entriesThat(isFault)})
	}
	return sh.complete(&Trial{})
}

// complete sets the story of t. Every second trial gets new padding, until one of them fails.
func (sh *Shrinker) complete(t *Trial) *Trial {
	if sh.begun%2 == 0 && sh.wantsPadding() {
		t.padding = sh.planPadding(sh.current().Story, sh.begun/2)
		t.addsPadding = true
	}
	t.Story = sh.without(t.removed, t.padding)
	sh.begun++
	return t
}

// needsRepeat reports whether the best trial may have failed by chance, and can be undone.
func (sh *Shrinker) needsRepeat() bool {
	isRunning := slices.ContainsFunc(sh.running, func(t *Trial) bool { return t.repeats == sh.best })
	return len(sh.earlier) > 1 && !sh.isConfirmed && !isRunning
}

// current returns the best trial, or else the whole story.
func (sh *Shrinker) current() *Trial { return cmp.Or(sh.best, &Trial{Story: sh.entries}) }

func (sh *Shrinker) wantsPadding() bool {
	t := sh.current()
	return t.padding == nil && t.Writes() > fewWrites && len(sh.paddings) > 0
}

// Record records whether a trial has shown the failure, and what became of its steps.
func (sh *Shrinker) Record(t *Trial, failed bool, outcome api.ScriptOutcome) {
	sh.running = slices.DeleteFunc(sh.running, func(other *Trial) bool { return other == t })
	switch {
	case t.repeats != nil:
		sh.recordRepeat(t.repeats, failed)
	case !failed:
		sh.recordPass(t)
	case sh.isBetter(t):
		sh.setBest(t)
		sh.discountRefusals(outcome)
	default:
		sh.need.discount(t.edit)
	}
}

func (sh *Shrinker) recordPass(t *Trial) {
	sh.passes++
	sh.need.recordPass(t, sh.current())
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
	if sh.passedRepeats == maxRepeats {
		last := len(sh.earlier) - 1
		sh.progress, sh.earlier = sh.earlier[last], sh.earlier[:last]
		sh.recordPass(repeated)
	}
}

func (sh *Shrinker) setBest(t *Trial) {
	hasFewerWrites := t.Writes() < sh.current().Writes()
	sh.earlier = append(sh.earlier, sh.progress)
	sh.progress = progress{best: t, need: maps.Clone(sh.need), needed: maps.Clone(sh.needed)}
	sh.need.discount(t.edit)
	for p := range sh.need {
		// A write may have been needed only to undo a write that is now gone.
		if hasFewerWrites && sh.entries[p.entry].IsWrite() {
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
	if losesPadding && t.Writes() > fewWrites {
		return false
	}
	// Removing one of two adjacent comparisons leaves the size as it was.
	return sh.size(t.Story) <= sh.size(sh.best.Story)
}

// discountRefusals lowers the probabilities of the writes of the best trial that were refused or
// not sent, unless that has happened before.
func (sh *Shrinker) discountRefusals(outcome api.ScriptOutcome) {
	steps := slices.DeleteFunc(slices.Clone(sh.best.Story), isFault)
	for i, step := range steps {
		hadNoEffect := i > outcome.Steps || slices.Contains(outcome.Refused, i) ||
			slices.Contains(outcome.Skipped, i)
		isOwnWrite := step.IsWrite() && !step.origin.isPadding()
		if e := &sh.entries[step.origin.entry]; hadNoEffect && isOwnWrite && !e.wasRefused {
			e.wasRefused = true
			sh.need[step.origin] *= discount
		}
	}
}
