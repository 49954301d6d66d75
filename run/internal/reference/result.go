package reference

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Result is what the runs of an [Analysis] prove.
type Result struct {
	// Runs is their number.
	Runs int
	// Cells has an element for each write with a response and each read of the script.
	Cells []Cell
	// Wrong has the first response to a request that differs in certain fields from all runs.
	Wrong []Wrong
	// Rest says why later differences prove nothing, or why later steps were not reached, if so.
	Rest Gap
	// Undecided names the request with the first such difference, if it may well be a bug.
	Undecided string
	// Declined has the writes that a follower refused in the history and in a reference run, although
	// the leader accepted them.
	Declined []*Step
	// Rules are those of the system file, by request.
	Rules map[string]api.Rules
}

// Cell is the result of one step. Its response is the same only if it neither differs nor has a
// reason.
type Cell struct {
	*Step
	Differs     bool
	NotCompared api.Reason
	// IsGuess says that the request was not sent, since it changed nothing and had an ID that the
	// client had guessed.
	IsGuess bool
	// Compared has the places that were compared, and Masks those that were left out. Masks is nil if
	// the responses were not even set side by side.
	Compared []api.Place
	Masks    api.Masks
}

// Wrong is a step whose response differs from Want in all reference runs.
type Wrong struct {
	*Step
	Want api.Response
	api.Unlike
}

// IDField is the difference of two responses of which only one has a new ID.
const IDField = "(ID)"

// The reasons for which steps are not compared.
const (
	RunFailed   api.Reason = "the reference run failed"
	ForeignID   api.Reason = "a request had an ID that no write had returned"
	TooManyOpen api.Reason = "too many writes had no known outcome"
	Overlapped  api.Reason = "writes overlapped"
	Diverged    api.Reason = "the nodes gave different responses"
	ByChance    api.Reason = "the reference runs differ in the outcome of a write"
	TooFewRuns  api.Reason = "too few reference runs were made"
)

// known has the differences between a script and its runs that need no explanation.
type known struct {
	masks map[string]api.Masks // by request
	wrong []Wrong
}

// compare pairs the IDs of a step with those of a reference run, and returns how the responses
// differ.
func (k known) compare(l *api.Likeness, s *Step, calm api.Result) api.Unlike {
	isConsistent := pair(l, s, s.Result, calm) || k.masks[s.Name][outcome] != ""
	// A follower that is behind may have another reason to refuse.
	if s.Kind == Lookup || s.Kind == Open || s.ViaFollower && s.Refused && calm.Refused {
		return api.Unlike{}
	}
	found := l.Compare(s.Result, calm, k.masks[s.Name], s.ViaFollower, s.Declined != nil)
	if !isConsistent && found.Fields == nil {
		return api.Unlike{Fields: []string{IDField}, A: string(s.Body), B: string(calm.Body)}
	}
	return found
}

// isNew reports whether a step differs in a field for which its request has no finding yet.
func (k known) isNew(s *Step, unlike api.Unlike) bool {
	return slices.ContainsFunc(unlike.Fields, func(field string) bool {
		return !slices.ContainsFunc(k.wrong, func(w Wrong) bool {
			return w.Name == s.Name && w.Time <= s.Time && slices.Contains(w.Fields, field)
		})
	})
}

// Result returns the result of the runs so far. There must be some.
func (a *Analysis) Result() Result {
	a.update()
	best := a.best()
	res := Result{Runs: len(a.runs), Wrong: a.known.wrong, Rules: best.Rules}
	res.Rest, res.Undecided = a.rest(best)
	for i := range a.Steps {
		s := &a.Steps[i]
		if s.Kind == Open || s.Kind == Lookup {
			continue
		}
		c := a.cell(best, i, cmp.Or(res.Rest.Reason, TooFewRuns))
		if c.NotCompared == "" && i < best.reach && a.wasAlwaysDeclined(*s) &&
			!slices.Contains(a.variation.byChance(), s.Name) {
			res.Declined = append(res.Declined, s)
		}
		res.Cells = append(res.Cells, c)
	}
	return res
}

// rest returns [Result.Rest] and [Result.Undecided].
func (a *Analysis) rest(best *comparedRun) (_ Gap, undecided string) {
	if !best.differs() && best.End == 0 {
		return a.Cut, ""
	}
	if !best.differs() {
		return a.whyEnded(best), ""
	}
	name, failed := a.Steps[best.reach].Name, a.failed()
	switch plans, doubt := a.untried(); {
	case doubt.Reason == Diverged: // a known issue may accept that difference, but not this one
		return doubt, name
	case doubt.Reason != "":
		return doubt, ""
	case len(plans) == 0:
		return Gap{ByChance, strings.Join(a.variation.byChance(), ", ")}, name
	case len(failed) > 0:
		return a.whyEnded(failed[len(failed)-1]), name
	case !slices.ContainsFunc(a.runs, func(r *comparedRun) bool { return r.IsShifted }):
		return Gap{TooFewRuns, "none had shifted clocks"}, name
	}
	return Gap{Reason: TooFewRuns}, name
}

// whyEnded says why a run has not carried out all steps.
func (a *Analysis) whyEnded(r *comparedRun) Gap {
	switch {
	case r.HasFailed:
		return Gap{RunFailed, strings.TrimPrefix(r.Why, errFailed.Error()+": ")}
	case r.Why != "":
		return Gap{ForeignID, a.Steps[len(r.steps)].Name}
	}
	return Gap{Reason: TooFewRuns}
}

// cell returns the result of step i in a run. rest is the reason of [Result.Rest].
func (a *Analysis) cell(r *comparedRun, i int, rest api.Reason) Cell {
	s := &a.Steps[i]
	switch {
	case i >= len(r.steps), a.known.isNew(s, r.steps[i]):
		return Cell{Step: s, NotCompared: rest}
	case r.Replies[s.Op] == nil:
		return Cell{Step: s, NotCompared: ForeignID, IsGuess: true}
	}
	c := Cell{Step: s, Differs: r.steps[i].Fields != nil, Masks: api.Masks{}}
	maps.Copy(c.Masks, a.known.masks[s.Name])
	maps.Copy(c.Masks, r.steps[i].Masks)
	delete(c.Masks, outcome) // the masks of the step say whether it has mattered
	c.Compared = r.likeness.Places(r.Replies[s.Op].result(s).Response, c.Masks)
	if s.Kind == Read && !c.Differs && (!s.Refused || len(c.Compared) == 0) {
		c.NotCompared = c.Masks.HideAll(c.Compared)
	}
	return c
}
