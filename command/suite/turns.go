package suite

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/night"
)

// New failures are followed up beside the search, in turns. A turn in which a failure is shrunk
// ends when its work is done, or when its time is up and another failure waits that has had no more
// turns. Meanwhile each other failure has a turn in which it is only replayed.

const (
	// Turns get usualPart times as much of the machine as the search. They get urgentPart while a
	// frequent failure awaits its first shrinking, since the search would mostly find it again.
	// Controls get usualPart times as much as both.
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
	replays     int // see [ExploreOptions]
	noShrinking bool
	mix         *campaign.Mix // of the search and the turns
	hasNews     bool          // the failures may have changed
	running     []*turn       // the one that has waited longest for a run comes first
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

// turn is a follow-up in progress.
type turn struct {
	*reproduce.Keeper
	failure  night.Failure
	shrinks  bool
	end      time.Time // when it gives way to a rival
	hasRival bool
	gaveWay  bool
}

// isDue reports whether the turn must give way. It may still have a few runs.
func (t *turn) isDue() bool { return !t.shrinks || t.hasRival && time.Now().After(t.end) }

// nextOfTurns returns the next run of any turn, or nil. It ends the turns that have done their
// work, and begins others.
func (x *search) nextOfTurns(ctx context.Context) *campaign.Job {
	for i := 0; i < len(x.running); i++ {
		t := x.running[i]
		if t.gaveWay = t.gaveWay || t.isDue(); t.gaveWay {
			t.WrapUp()
		}
		if job := t.Next(); job != nil {
			x.running = append(slices.Delete(x.running, i, i+1), t)
			return job
		}
		if t.IsOver() {
			x.endTurn(ctx, t)
			x.advanceFollowUps(ctx)
			i-- // the next turn has moved up
		}
	}
	return nil
}

// advanceFollowUps begins turns, and tells the search what to avoid and how much time to leave.
func (x *search) advanceFollowUps(ctx context.Context) {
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
	x.mix.SetPart(part)
	if x.ReservedTime = 0; len(waiting)+len(x.toBisect) > 0 {
		x.ReservedTime = x.bisectTime()
	}
	for _, f := range waiting {
		shrinks := maxShrinking > len(slices.DeleteFunc(slices.Clone(x.running), (*turn).isDue))
		needsReplay := !x.turnsOf[f.Title].isReplayed && !f.HasWorkingPlan() &&
			time.Now().Before(x.Campaign.Until)
		if (shrinks || needsReplay) && x.mayBegin(f) && ctx.Err() == nil {
			x.beginTurn(ctx, &turn{failure: f, shrinks: shrinks})
		}
	}
	for _, t := range x.running {
		t.hasRival = slices.ContainsFunc(waiting, func(f night.Failure) bool {
			return f.Title != t.failure.Title &&
				x.turnsOf[f.Title].shrinking <= x.turnsOf[t.failure.Title].shrinking
		})
	}
}

// mayBegin reports whether a failure may have a turn now. Failures of the same read take turns,
// since shrinking renames them.
func (x *search) mayBegin(f night.Failure) bool {
	hasTurn := slices.ContainsFunc(x.running,
		func(t *turn) bool { return t.failure.Title.General() == f.Title.General() })
	return len(x.running) < maxTurns && !hasTurn
}

func isFrequent(f night.Failure) bool {
	return f.Shown >= frequentRuns && f.Shown*frequentOneIn >= f.Ran &&
		!f.Details().Nights[0].IsOnlyInReplays()
}

// needsOfFrequent returns [explore.Search.Frequent], given the failures of the night. A plan that
// no replay has confirmed says nothing about what its failure needs.
func (x *search) needsOfFrequent(all []night.Failure) (needs []explore.Needs) {
	for _, f := range all {
		p := f.Details().Plan
		if f.System == x.System && isFrequent(f) && p != nil && p.ReplaysFailed > 0 {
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
	return x.Campaign.Until.Sub(x.began) / 3
}

// beginTurn begins the follow-up of a turn.
func (x *search) beginTurn(ctx context.Context, t *turn) {
	length := firstTurn
	for range x.turnsOf[t.failure.Title].shrinking {
		length *= turnGrowth
	}
	f, opts := &t.failure, x.followUpOptions(&t.failure)
	t.end = time.Now().Add(length)
	if until := x.Campaign.Until; !x.noShrinking {
		opts.Until = until.Add(-min(x.bisectTime(), time.Until(until)/2))
	}
	var err error
	if t.Keeper, err = reproduce.Keep(ctx, x.env, f.Dir, opts); err != nil {
		x.night.noteUnsavedPlan(ctx, *f, err)
		x.turnsOf[f.Title], x.hasNews = turns{isReplayed: true, areOver: true}, true
		return
	}
	x.running = append(x.running, t)
	if t.IsOver() {
		return
	}
	work := "replaying"
	if t.shrinks {
		work += fmt.Sprint(" and shrinking for up to ", time.Until(opts.Until).Round(time.Second))
	}
	fmt.Fprintf(x.env.Stderr, "%s: %s\n", work, render.Printable(f.DisplayName()))
}

// endTurn ends a turn that has no run in progress, and records its result.
func (x *search) endTurn(ctx context.Context, t *turn) {
	x.running, x.hasNews = slices.DeleteFunc(x.running, func(o *turn) bool { return o == t }), true
	// If the failure gets a new name, the runs that keep the old name are another failure.
	count := x.turnsOf[t.failure.Title]
	delete(x.turnsOf, t.failure.Title)
	kept, err := t.Write(x.night.planPath(t.failure))
	if err != nil {
		x.night.noteUnsavedPlan(ctx, t.failure, err)
	} else {
		kept.Failed = x.improvePlan(ctx, &t.failure, kept)
	}
	x.adoptOrRemove(kept.Failed)
	x.night.saveProgress()
	if t.shrinks {
		count.shrinking++
	}
	count.isReplayed, count.areOver = true, t.shrinks && !t.gaveWay || !kept.Unfinished
	x.turnsOf[t.failure.Title] = count
	x.toBisect = append(x.toBisect, t.failure.Title)
}

// endTurns ends all turns once their campaign has returned.
func (x *search) endTurns(ctx context.Context) {
	for len(x.running) > 0 {
		x.endTurn(ctx, x.running[0])
	}
}

// finishFollowUps makes the remaining turns once the search has stopped, and looks for the commits
// that introduced the failures. It reports whether any failure has had a turn since the last call.
func (x *search) finishFollowUps(ctx context.Context) bool {
	x.hasNews = true
	for x.advanceFollowUps(ctx); len(x.running) > 0 || x.hasNews; x.advanceFollowUps(ctx) {
		err := x.Campaign.Run(ctx, func() (*campaign.Job, error) { return x.nextOfTurns(ctx), nil })
		if x.endTurns(ctx); err != nil {
			x.night.addNote("the replays of %s ended early: %v", x.System, err)
			break
		}
	}
	all := slices.DeleteFunc(x.night.summary.Failures(), func(f night.Failure) bool {
		return f.System != x.System || !slices.Contains(x.toBisect, f.Title)
	})
	x.toBisect = nil
	x.night.bisectNewFailures(ctx, all, x.Campaign.Until)
	return len(all) > 0 && ctx.Err() == nil
}
