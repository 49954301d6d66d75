package story

import (
	"cmp"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Shrinker looks for the smallest part of a story that still fails, with several trials at once.
//
// It uses probabilistic delta debugging. Each [part] of the story has a probability that the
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

// Trial is a story to run. Pass its result to [Shrinker.Record].
type Trial struct {
	Story
	// removed has the parts cut from the original story, and edit those cut from the best trial.
	removed, edit parts
	padding       *paddingPlan // nil for none
	addsPadding   bool         // the best trial had no padding
	repeats       *Trial       // the best trial, if this trial only repeats it
}

const (
	// The search gives up if the first maxMisses trials do not fail.
	maxMisses = 12
	// The best trial is repeated once suspiciousPasses other trials have passed. It is undone if
	// maxRepeats repeats pass.
	suspiciousPasses, maxRepeats = 6, 3
	// Up to fewWrites writes are too few to cause a snapshot. Such a story may lose its padding.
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

// Needs returns the sorted names of the writes in [Shrinker.Best], except for padding and for
// writes that supply IDs to others. It returns nil unless the failure likely needs each of them.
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

// firstTrial returns the next trial while none has failed yet, or nil after maxMisses trials.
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

// complete sets the story of t. While padding is wanted, every second trial tries new padding.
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
	return len(sh.earlier) > 1 && !sh.isConfirmed && !isRunning // the first failure is never undone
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
		t.Story = t.WithAccepted(outcome.Writes)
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

// discountRefusals lowers the probability of each write of the best trial that was refused or not
// sent. It does so only once for each write.
func (sh *Shrinker) discountRefusals(outcome api.ScriptOutcome) {
	steps := slices.DeleteFunc(slices.Clone(sh.best.Story), isFault)
	for i, step := range steps {
		hadNoEffect := i > outcome.Steps || step.TimesAccepted() == 0
		isOwnWrite := step.IsWrite() && !step.origin.isPadding()
		if e := &sh.entries[step.origin.entry]; hadNoEffect && isOwnWrite && !e.wasRefused {
			e.wasRefused = true
			sh.need[step.origin] *= discount
		}
	}
}
