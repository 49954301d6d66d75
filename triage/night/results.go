// Package night evaluates a night, which is one execution of a suite. From tonight's runs and the
// records of earlier nights, it computes the failures, their states (such as new or fixed) and a
// verdict. It does not depend on reports or commands.
//
// Each night passes on a summary of its runs, see [Night], a [FailureRecord] for each failure, and
// a [SavedPlan] for each open failure. All are stored in suite.json. The plans are also stored
// separately as [OpenFailures], so that they survive if suite.json is damaged or replaced by
// another suite.
package night

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Results are the runs of one night, with what the night knows of earlier nights. They are a part
// of suite.json.
type Results struct {
	// File is the suite file, or [ExploreFile].
	File string `json:"file"`
	// Branch is the branch of the store's repository, or "" if it is not known.
	Branch string        `json:"branch,omitempty"`
	Began  time.Time     `json:"began"`
	Took   time.Duration `json:"took_ns"`
	// Shard is the shard that ran, such as "1/3". Missing names the missing shards of a merged suite.
	Shard   string   `json:"shard,omitempty"`
	Missing []string `json:"missing,omitempty"`
	// Runs are in the order in which they were planned.
	Runs []Run `json:"runs"`
	// Lost says that the open failures of earlier nights could not be read, and how to recover.
	Lost string `json:"lost,omitempty"`
	// Nights summarizes the earlier nights, the latest first.
	Nights []Night `json:"nights,omitempty"`
	// Plans are the saved plans of the failures that were not fixed when the night began.
	Plans []SavedPlan `json:"plans,omitempty"`
	// Commits are the commits that introduced failures, as far as they are known.
	Commits []Commit `json:"commits,omitempty"`
	// Owners say who is responsible for which failures; the first match counts.
	Owners []Owner `json:"owners,omitempty"`
	// Known says how often each known issue of the suite occurred.
	Known []KnownIssue `json:"known_issues,omitempty"`
	// Controls has the latest result of each control, which may be from an earlier night.
	Controls []Control `json:"controls,omitempty"`
}

// runs returns a pointer to each of s.Runs.
func (s *Results) runs() []*Run {
	all := make([]*Run, len(s.Runs))
	for i := range all {
		all[i] = &s.Runs[i]
	}
	return all
}

// ExploreFile takes the place of the suite file in the results of raftcheck explore.
const ExploreFile = "explore"

// OffersFile is the file in the directory of a night that has its [Results.Offers].
const OffersFile = "known-issues.yaml"

// KnownIssue summarizes how often a known issue occurred in a suite.
type KnownIssue struct {
	Name string `json:"name"`
	// Ended is the last day on which the issue exempted failures. It is zero unless the issue has
	// expired.
	Ended time.Time `json:"ended,omitzero"`
	// Possible counts the runs in which the issue could have occurred, and Seen counts the runs in
	// which it did occur.
	Possible int `json:"possible"`
	Seen     int `json:"seen"`
}

// shards returns the number of shards of the suite; 1 for a whole suite.
func (s *Results) shards() int {
	n := 1
	_, _ = fmt.Sscanf(s.Shard, "%d/%d", new(int), &n) // a whole suite has no Shard
	return max(n, 1)
}

// Tally counts the runs by outcome.
func (s *Results) Tally() failure.Tally {
	t := failure.Tally{}
	for _, r := range s.runs() {
		t[r.Outcome]++
	}
	return t
}

// Counts has the outcomes of a night's runs, as its progress and its reports count them. Controls,
// and the runs that measure, shrink or bisect a new failure, are not included.
type Counts struct {
	// Runs come from the search, the matrix and regression files. Replays repeat saved plans, which
	// were chosen because they fail.
	Runs, Replays failure.Tally
}

// Counts counts the runs and the replays.
func (s *Results) Counts() Counts {
	c := Counts{failure.Tally{}, failure.Tally{}}
	for _, r := range s.runs() {
		if r.PlanOf.IsZero() {
			c.Runs[r.Outcome]++
		} else {
			c.Replays[r.Outcome]++
		}
	}
	return c
}

// Made returns the number of runs and replays that took place.
func (c Counts) Made() int { return c.Runs.Made() + c.Replays.Made() }

// String returns a text such as "8 runs and 3 replays (1 more had no verdict)".
func (c Counts) String() string {
	text := phrase.Count(c.Runs.Decided(), "run")
	if n := c.Replays.Decided(); n > 0 {
		text += " and " + phrase.Count(n, "replay")
	}
	if n := c.Made() - c.Runs.Decided() - c.Replays.Decided(); n > 0 {
		text += fmt.Sprintf(" (%d more had no verdict)", n)
	}
	return text
}

// Found returns the failures that broke a promise tonight, and are not known issues.
func (s *Results) Found() []Failure {
	return slices.DeleteFunc(s.Failures(), func(f Failure) bool {
		return len(f.Runs) == 0 || f.Outcome != failure.Invalid || f.Known != ""
	})
}

// Offers returns the YAML list items that would declare the open failures known issues.
func (s *Results) Offers() (entries []string) {
	for _, f := range s.Failures() {
		if p := f.details.Plan; p != nil && p.Entry != "" && f.Known == "" && f.State != Fixed {
			entries = append(entries, p.Entry)
		}
	}
	return entries
}

// Searches reports whether the suite has a search or repeats saved plans.
func (s *Results) Searches() bool {
	return slices.ContainsFunc(s.runs(), func(r *Run) bool { return r.Search || !r.PlanOf.IsZero() })
}

// HandOn returns what the next night starts from: the summaries of tonight and of earlier nights,
// the records of their failures, and the commits and plans of the failures that are not fixed.
func (s *Results) HandOn() (next Results) {
	for _, f := range s.Failures() {
		if f.Commit != "" && f.State != Fixed {
			next.Commits = append(next.Commits, Commit{f.System, f.Title, f.Commit})
		}
	}
	tonight := s.Tonight()
	next.Nights, next.Plans = s.Nights, s.plansToCarry(&tonight)
	if s.Tally().Made() > 0 {
		tonight.GreenRequests = s.nextGreenRequests()
		next.Nights = slices.Concat([]Night{tonight}, s.Nights)
		next.Nights[0].Records = recordsAfter(next.Nights, s.trackedPlans(), s.matrixRoundOf)
		if len(next.Nights) > 1 {
			next.Nights[1].Records, next.Nights[1].GreenRequests = nil, nil
		}
	}
	next.Nights = next.Nights[:min(len(next.Nights), NightsKept)]
	return next
}

// Judge returns the outcome of the night: the worst outcome of its lines, ignoring known issues.
// Runs that were not made leave the night unknown, or [failure.CutShort] if only the budget was the
// reason. The night is also unknown if it has an [Uncertainty], or an open failure that is not
// proven fixed.
func (s *Results) Judge() failure.Outcome {
	count, cut, lines := failure.Tally{}, 0, 0
	for _, l := range s.Lines() {
		if l.IsInconclusive() {
			continue
		}
		lines++
		count[l.Outcome]++
		if l.Outcome == failure.NotRun && l.OutOfBudget {
			cut++
		}
	}
	switch worst := count.Worst(); {
	case worst == failure.Invalid, worst == failure.Failed:
		return worst
	case worst == failure.Unknown, count[failure.NotRun] > cut, len(s.Missing) > 0, cut == lines,
		len(s.Doubts()) > 0:
		return failure.Unknown
	case cut > 0:
		return failure.CutShort
	}
	return failure.Valid
}
