package suite

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/night"
)

// New failures are followed up beside the search, in turns. A turn in which a failure is shrunk
// ends when its work is done, or when its time is up and another failure waits that has had no more
// turns. Meanwhile each other failure has a turn in which it is only replayed.

const (
	// Controls and turns get usualPart times as much of the machine as the search. They get
	// urgentPart while a frequent failure awaits its first shrinking, since the search would mostly
	// find it again.
	usualPart, urgentPart = 0.5, 3
	// A failure is first shrunk for the time firstTurn, and then for turnGrowth times as long.
	firstTurn, turnGrowth = 3 * time.Minute, 3
	// maxTurns bounds the turns at once, and maxShrinking those that shrink. The trials of one turn
	// cannot fill the machine, since each depends on those before it.
	maxTurns, maxShrinking = 3, 2
	// A failure is frequent if at least frequentRuns runs have shown it, and one in frequentOneIn.
	frequentRuns, frequentOneIn = 3, 10
)

// followUps is the state of the turns of a [search].
type followUps struct {
	until       time.Time // the end of the search
	noShrinking bool
	hasNews     bool // the failures may have changed
	running     []*turn
	ended       chan *turn // has room for maxTurns
	turnsOf     map[cause.ID]turns
	// toBisect has the titles of the failures that have had a turn since the last bisection.
	toBisect []cause.ID
}

// turns counts the turns of a failure.
type turns struct {
	shrinking  int
	isReplayed bool
	areOver    bool // the latest has finished the work, or has used up the time
}

// turn is a call of [reproduce.Keep] in the background.
type turn struct {
	failure  night.Failure
	shrinks  bool
	end      time.Time // when it gives way to a rival
	hasRival atomic.Bool
	cancel   func()

	// The fields below may be read once the turn has ended.
	kept    reproduce.Kept
	err     error
	runs    []explore.Run // those that have shown some failure
	yielded bool
}

// isOver reports whether the turn must give way. It may still wait for its last runs.
func (t *turn) isOver() bool { return t.hasRival.Load() && time.Now().After(t.end) }

// advanceFollowUps records the turns that have ended, begins others, and tells the search what to
// avoid and how much time to leave. It does not wait.
func (x *search) advanceFollowUps(ctx context.Context) {
	for range len(x.ended) {
		x.endTurn(ctx, <-x.ended)
	}
	if !x.hasNews {
		return
	}
	x.hasNews = false
	x.night.openNewFailures()
	all := x.night.summary.Failures()
	waiting := x.newFailures(all)
	x.Frequent = x.needsOfFrequent(all)
	part := usualPart
	if slices.ContainsFunc(waiting,
		func(f night.Failure) bool { return isFrequent(f) && x.turnsOf[f.Title].shrinking == 0 }) {
		part = urgentPart
	}
	x.night.beside.SetPart(part)
	if x.ReservedTime = 0; len(waiting)+len(x.toBisect) > 0 {
		x.ReservedTime = x.bisectTime()
	}
	for _, f := range waiting {
		shrinks := maxShrinking > len(slices.DeleteFunc(slices.Clone(x.running),
			func(t *turn) bool { return !t.shrinks || t.isOver() }))
		needsReplay := !x.turnsOf[f.Title].isReplayed && !f.HasWorkingPlan() &&
			time.Now().Before(x.until)
		if (shrinks || needsReplay) && x.mayBegin(f) && ctx.Err() == nil {
			x.beginTurn(ctx, &turn{failure: f, shrinks: shrinks})
		}
	}
	for _, t := range x.running {
		t.hasRival.Store(slices.ContainsFunc(waiting, func(f night.Failure) bool {
			return f.Title != t.failure.Title &&
				x.turnsOf[f.Title].shrinking <= x.turnsOf[t.failure.Title].shrinking
		}))
	}
}

// mayBegin reports whether a failure may have a turn now. Failures of the same read take turns,
// since shrinking renames them. The search makes its own replays first, as long as it runs.
func (x *search) mayBegin(f night.Failure) bool {
	hasTurn := slices.ContainsFunc(x.running,
		func(t *turn) bool { return t.failure.Title.General() == f.Title.General() })
	awaitsReplays := slices.ContainsFunc(x.Failures, func(found *explore.FoundFailure) bool {
		return found.Name() == f.Failure() && found.Replays.Len() < x.Replays
	})
	return len(x.running) < maxTurns && !hasTurn && (!awaitsReplays || x.Poll == nil)
}

func isFrequent(f night.Failure) bool {
	return f.Shown >= frequentRuns && f.Shown*frequentOneIn >= f.Ran &&
		!f.Details().Nights[0].IsOnlyInReplays()
}

// needsOfFrequent returns [explore.Search.Frequent], given the failures of the night.
func (x *search) needsOfFrequent(all []night.Failure) (needs []explore.Needs) {
	for _, f := range all {
		if p := f.Details().Plan; f.System == x.System && isFrequent(f) && p != nil {
			needs = append(needs, explore.Needs{Writes: p.Writes.Names(), Faults: p.Faults})
		}
	}
	return needs
}

// bisectTime returns the time at the end of the search that is for bisecting new failures.
func (x *search) bisectTime() time.Duration {
	if x.night.opts.Bisect.Good == "" {
		return 0
	}
	return x.until.Sub(x.began) / 3
}

// beginTurn starts the work of a turn.
func (x *search) beginTurn(ctx context.Context, t *turn) {
	ctx, t.cancel = context.WithCancel(ctx)
	length := firstTurn
	for range x.turnsOf[t.failure.Title].shrinking {
		length *= turnGrowth
	}
	opts := x.followUpOptions(&t.failure)
	t.end = time.Now().Add(length)
	if !x.noShrinking {
		opts.Until = x.until.Add(-min(x.bisectTime(), time.Until(x.until)/2))
	}
	opts.Made = func(r explore.Run) { t.runs = append(t.runs, r) }
	opts.Yield = func() bool {
		t.yielded = t.yielded || !t.shrinks || t.isOver()
		return t.yielded
	}
	x.running = append(x.running, t)
	go func() {
		t.kept, t.err = reproduce.Keep(ctx, x.env, t.failure.Dir, opts)
		x.ended <- t
	}()
}

// endTurn records the result of a turn that has ended.
func (x *search) endTurn(ctx context.Context, t *turn) {
	t.cancel()
	x.running, x.hasNews = slices.DeleteFunc(x.running, func(o *turn) bool { return o == t }), true
	// If the failure gets a new name, the runs that keep the old name are another failure.
	count := x.turnsOf[t.failure.Title]
	delete(x.turnsOf, t.failure.Title)
	x.improvePlan(ctx, t)
	if t.shrinks {
		count.shrinking++
	}
	count.isReplayed, count.areOver = true, !t.yielded || !t.kept.Unfinished
	x.turnsOf[t.failure.Title] = count
	x.toBisect = append(x.toBisect, t.failure.Title)
}

// abandonFollowUps interrupts the turns in progress.
func (x *search) abandonFollowUps(ctx context.Context) {
	for _, t := range x.running {
		t.cancel()
	}
	for len(x.running) > 0 {
		x.endTurn(ctx, <-x.ended)
	}
}

// finishFollowUps makes the remaining turns once the search has stopped, and looks for the commits
// that introduced the failures. It reports whether any failure has had a turn since the last call.
func (x *search) finishFollowUps(ctx context.Context) bool {
	x.Poll, x.hasNews = nil, true
	for x.advanceFollowUps(ctx); len(x.running) > 0; x.advanceFollowUps(ctx) {
		x.endTurn(ctx, <-x.ended)
	}
	all := slices.DeleteFunc(x.night.summary.Failures(), func(f night.Failure) bool {
		return f.System != x.System || !slices.Contains(x.toBisect, f.Title)
	})
	x.toBisect = nil
	x.night.bisectNewFailures(ctx, all, x.until)
	return len(all) > 0 && ctx.Err() == nil
}
