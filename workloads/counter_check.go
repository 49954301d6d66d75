package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// counterChecker checks counters that are incremented by one. Every answered operation returns a
// value, and a read of v belongs between the increment to v and the increment to v+1. So there is
// only one possible order, except among reads of the same value, and the history is linearizable if
// and only if
//
//  1. no two increments returned the same value, and none returned a value below 1;
//  2. no operation that returned a smaller value (or a read of the value that an increment
//     returned) begins after an operation that returned the larger one has ended; and
//  3. each value between 1 and the largest one seen that no answered increment returned can be
//     assigned to an increment without a response, a different increment for each value, that had
//     begun before that value or a larger one was seen.
//
// An increment without a response may take effect at any later time, so there is no other
// constraint on it. The check is exact; the tests compare it with trying every order.
var counterChecker = opcheck.Checker{ID: "counter", Evidence: check.FinalReads,
	Property: "every increment is applied once, and counters never lie", Evaluate: checkCounters}

// observation is an operation and the value that it returned.
type observation struct {
	*opcheck.Operation
	value       int64
	isIncrement bool // true for an increment, false for a read
}

// counter holds the operations on one counter.
type counter struct {
	observed      []observation
	indeterminate []*opcheck.Operation // increments without a response
	refused       []*opcheck.Operation // increments that failed
}

// counterStats are the details of the result.
type counterStats struct {
	Operations    int            `json:"operations"`
	Counters      int            `json:"counters"`
	Increments    int            `json:"increments"`
	Indeterminate int            `json:"indeterminate"`
	Applied       int            `json:"indeterminate_applied"`
	Retries       int            `json:"sent_again"`
	LateRetries   int            `json:"sent_again_late,omitempty"`
	Classes       map[string]int `json:"violations,omitempty"`
}

func checkCounters(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	stats := counterStats{Classes: ev.Classes}
	var counters opcheck.ByKey[counter]
	for c := range ev.All() {
		if err := counters.Of(c.Begin.Key).add(ev, c, &stats); err != nil {
			return "", c.Errorf("%w", err)
		}
	}
	for _, ctr := range counters.All {
		ctr.check(ev, &stats)
	}
	slices.SortStableFunc(ev.Result.Findings, func(a, b check.Finding) int {
		return cmp.Compare(a.Time, b.Time)
	})
	stats.Operations, stats.Counters = len(ev.Calls), len(counters.All)
	ev.Result.Summary = fmt.Sprintf("%s on %s; %s, %d retried, %d without a response (%d of those "+
		"were seen to take effect)", phrase.Count(stats.Operations, "operation"),
		phrase.Count(stats.Counters, "counter"), phrase.Count(stats.Increments, "increment"),
		stats.Retries,
		stats.Indeterminate, stats.Applied)
	ev.Result.Details = payload.JSON(stats)
	if stats.Increments == 0 {
		untested = ev.Untested(errNoIncrement)
	}
	return untested, nil
}

// add records an operation, and reports the violations that its response shows on its own.
func (ctr *counter) add(ev *opcheck.Evaluation, c *opcheck.Operation, stats *counterStats) error {
	obs := observation{Operation: c, isIncrement: c.Begin.F != "read"}
	switch {
	case c.Begin.F == "add-again":
		if c.Outcome != history.Ok {
			return nil
		}
		stats.LateRetries++
		return checkLateRetry(ev, c)
	case c.Begin.F != "read" && c.Begin.F != "add" && c.Begin.F != "add-once":
		return fmt.Errorf("a counter has no function %q", c.Begin.F)
	case c.Outcome != history.Ok && !obs.isIncrement:
		return nil
	case c.Outcome == history.Fail:
		ctr.refused = append(ctr.refused, c)
		return nil
	case c.Outcome == history.Info:
		ctr.indeterminate = append(ctr.indeterminate, c)
		stats.Indeterminate++
		return nil
	}
	var response addOnceResult
	into := any(&response.Value)
	if c.Begin.F == "add-once" {
		into = &response
		stats.Retries++
	}
	if json.Unmarshal(c.Response, into) != nil {
		ev.ReportWrong(class.Garbage, c, nil, "a number", "%s returned %s instead of a number.",
			obs.subject(),
			opcheck.Short(c.Response))
		return nil //nolint:nilerr // it is a finding
	}
	if response.Again != nil {
		ev.ReportWrong(class.AppliedTwice, c, nil, fmt.Sprint(response.Value, " both times"),
			"%s returned %d, but a retry of the same request returned %d instead of %[2]d again.",
			obs.subject(), response.Value, *response.Again)
	}
	if response.Garbage != "" {
		ev.ReportWrong(class.Garbage, c, nil, fmt.Sprint(response.Value, " both times"),
			"%s returned %d, but a retry of the same request got an unreadable response.\n  %.100q",
			obs.subject(), response.Value, response.Garbage)
	}
	if obs.isIncrement {
		stats.Increments++
	}
	obs.value = response.Value
	ctr.observed = append(ctr.observed, obs)
	return nil
}

// checkLateRetry checks that an increment that was sent again much later returned the same count as
// the first time.
func checkLateRetry(ev *opcheck.Evaluation, c *opcheck.Operation) error {
	var first addOnceResult
	if err := json.Unmarshal(c.Begin.Value, &first); err != nil {
		return err
	}
	if got := string(c.Response); got != strconv.FormatInt(first.Value, 10) {
		ev.ReportWrong(class.AppliedTwice, c, nil, fmt.Sprint(first.Value),
			"An increment%s returned %d, but "+
				"a much later retry of the same request returned %s instead of %[2]d again.", c.KeyPhrase("of"),
			first.Value, opcheck.Short(got))
	}
	return nil
}

// check checks one counter, see [counterChecker].
func (ctr *counter) check(ev *opcheck.Evaluation, stats *counterStats) {
	// This is the only possible order; at equal values the increment comes first.
	slices.SortStableFunc(ctr.observed, func(a, b observation) int {
		return cmp.Or(cmp.Compare(a.value, b.value), cmp.Compare(incrementsFirst(a), incrementsFirst(b)),
			cmp.Compare(a.To, b.To))
	})
	incrementByValue := map[int64]*opcheck.Operation{} // by value, the increment that returned it
	// of the previous observations, the last to begin
	var lastBegun *observation
	for i := range ctr.observed {
		obs := &ctr.observed[i]
		if obs.value < 0 || obs.isIncrement && obs.value < 1 {
			ev.ReportWrong(class.PhantomValue, obs.Operation, nil, obs.expectedAfter(0),
				"%s returned %d, although the counter starts at 0 and each increment adds 1.", obs.subject(),
				obs.value)
			continue
		}
		if other := incrementByValue[obs.value]; obs.isIncrement && other != nil {
			ev.ReportWrong(class.AppliedOver, obs.Operation, []*opcheck.Operation{obs.Operation, other},
				fmt.Sprint("a value other than ", obs.value),
				"Two increments%s both returned %d instead of different counts, so an increment was lost.",
				obs.KeyPhrase("of"),
				obs.value)
		} else if obs.isIncrement {
			incrementByValue[obs.value] = obs.Operation
		}
		if lastBegun != nil && obs.To < lastBegun.From {
			ev.ReportWrong(class.OutOfOrder, lastBegun.Operation,
				[]*opcheck.Operation{lastBegun.Operation, obs.Operation},
				lastBegun.expectedAfter(obs.value),
				"%s returned %d, although %s had reported a count of %d before this request began.",
				lastBegun.subject(), lastBegun.value, obs.Server(), obs.value)
		}
		if lastBegun == nil || obs.From > lastBegun.From {
			lastBegun = obs
		}
	}
	ctr.assignGaps(incrementByValue, ev, stats)
}

// incrementsFirst sorts increments before reads.
func incrementsFirst(obs observation) int {
	if obs.isIncrement {
		return 0
	}
	return 1
}

// subject names the operation at the beginning of a sentence.
func (obs *observation) subject() string {
	if obs.isIncrement {
		return "An increment" + obs.KeyPhrase("of")
	}
	return "A read" + obs.KeyPhrase("of")
}

// expectedAfter says what the operation must return once the counter has reached count.
func (obs *observation) expectedAfter(count int64) string {
	if obs.isIncrement {
		count++
	}
	return fmt.Sprint(count, " or more")
}

// assignGaps accounts for the counts that no acknowledged increment returned. Each such count must
// come from an increment without a response, so the smallest count is assigned to the increment
// that began first, and so on. incrementByValue holds the acknowledged increments.
func (ctr *counter) assignGaps(
	incrementByValue map[int64]*opcheck.Operation, ev *opcheck.Evaluation, stats *counterStats,
) {
	slices.SortFunc(ctr.indeterminate,
		func(a, b *opcheck.Operation) int { return cmp.Compare(a.From, b.From) })
	assigned := 0
	// A sighting is the first time at which a value or a larger value was seen, and the operation that
	// saw it.
	type sighting struct {
		at time.Duration
		by *observation
	}
	sightings := make([]sighting, len(ctr.observed))
	for i := len(ctr.observed) - 1; i >= 0; i-- {
		sightings[i] = sighting{ctr.observed[i].To, &ctr.observed[i]}
		if i+1 < len(ctr.observed) && sightings[i+1].at < sightings[i].at {
			sightings[i] = sightings[i+1]
		}
	}
	value := int64(0)
	for i := range ctr.observed {
		for ; value < ctr.observed[i].value; value++ {
			if incrementByValue[value+1] != nil {
				continue
			}
			obs := sightings[i]
			if assigned == len(ctr.indeterminate) || ctr.indeterminate[assigned].From > obs.at {
				ctr.reportExcess(ev, i, value+1, obs.by)
				return
			}
			assigned++
		}
	}
	stats.Applied += assigned
}

// maxSuspects is the number of increments that a finding of an excess cites.
const maxSuspects = 3

// reportExcess reports a count, unexplained, that no remaining increment can have produced. witness
// is the first observation of that value or a larger one. k.observed[:next] are the observations of
// lower values. An increment that was in progress must have been applied twice, or applied despite
// being refused. The finding cites the slowest of these increments, since a request that is sent
// again takes longer.
func (ctr *counter) reportExcess(
	ev *opcheck.Evaluation, next int, unexplained int64, witness *observation,
) {
	lowerUntil := time.Duration(0) // the counter was lower until then, at least
	for _, obs := range ctr.observed[:next] {
		lowerUntil = max(lowerUntil, obs.From)
	}
	suspects := slices.Concat(ctr.indeterminate, ctr.refused)
	for _, obs := range ctr.observed {
		if obs.isIncrement {
			suspects = append(suspects, obs.Operation)
		}
	}
	endOf := func(c *opcheck.Operation) time.Duration { return ev.History.Ended(&c.Call) }
	suspects = slices.DeleteFunc(suspects, func(c *opcheck.Operation) bool {
		return c.From > witness.To || endOf(c) < lowerUntil && c.Outcome != history.Info
	})
	slices.SortStableFunc(suspects, func(a, b *opcheck.Operation) int {
		return cmp.Or(cmp.Compare(min(endOf(b), lowerUntil), min(endOf(a), lowerUntil)),
			cmp.Compare(endOf(b)-b.From, endOf(a)-a.From))
	})
	text := fmt.Sprintf("%s returned %d, although no increment accounts for the step from %d to "+
		"%d.\nThe counter reached %d, which is %d more than the increments can explain.",
		witness.subject(),
		witness.value, unexplained-1, unexplained, ctr.observed[next].value,
		ctr.observed[next].value-unexplained+1)
	if len(suspects) > 0 {
		text += fmt.Sprintf("\nProbably an increment was applied twice, or a rejected increment was "+
			"applied. The store was handling %s around that time.", phrase.Count(len(suspects),
			"increment"))
	}
	if len(suspects) > maxSuspects {
		text += fmt.Sprintf(" The %d slowest are listed.", maxSuspects)
	}
	proof := suspects[:min(len(suspects), maxSuspects)]
	if !slices.Contains(proof, witness.Operation) {
		proof = append(proof, witness.Operation)
	}
	expected := "" // unknown if other operations returned values in between
	if witness.value == ctr.observed[next].value {
		expected = fmt.Sprint("less than ", witness.value)
	}
	ev.ReportWrong(class.AppliedTwiceOrFromNowhere, witness.Operation, proof, expected, "%s", text)
}
