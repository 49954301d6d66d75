package workloads

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Membership is the register workload for runs in which members change, one at a time or all at
// once; use it with --faults membership. In addition it reports how each kind of change affects
// availability and latency.
type Membership struct{ Register }

// Name implements [Workload].
func (Membership) Name() string { return "membership" }

// Doc implements [Workload].
func (Membership) Doc() string {
	return "the register during membership changes (--faults membership), and the cost of each change"
}

// Traits returns the [Traits] of the workload. Runs without membership changes use [Register]
// instead, which has the same operations but no checker that needs such a change.
func (m Membership) Traits() Traits {
	t := m.Register.Traits()
	t.WithoutMemberChanges = m.Register
	return t
}

// Checkers implements [Workload].
func (m Membership) Checkers() []check.Checker {
	return append(m.Register.Checkers(), changeCostChecker)
}

// changeCostChecker reports the cost of membership changes. It is Unknown if there was no change,
// or if no operation succeeded around a change. It is never Invalid: the availability checker
// decides which outage is too long.
var changeCostChecker = opcheck.Checker{ID: "rotation", Evidence: check.AnyWrite,
	Property: "work goes on while members change",
	Evaluate: measureChanges}

// changeCost is what one kind of membership change costs. It covers the operations that began in
// the window of a change: from its start until its end, but for at least a second.
type changeCost struct {
	Change string `json:"change"`
	Times  int    `json:"times"`
	Ok     int    `json:"ok"`
	NotOk  int    `json:"fail_or_info"`
	// Gap is the longest time without a success that began or ended in such a window.
	Gap time.Duration `json:"longest_gap_ns"`
	P50 time.Duration `json:"p50_ns"`
	P99 time.Duration `json:"p99_ns"`
}

func isMembershipFault(name string) bool { return strings.HasPrefix(name, "membership-") }

func measureChanges(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	windows := map[string][]window{}
	for _, f := range ev.History.Faults() {
		if isMembershipFault(f.Name) && f.Installed {
			windows[f.Name] = append(windows[f.Name],
				window{f.Asked, max(f.From, f.Asked+time.Second)})
		}
	}
	if len(windows) == 0 {
		untested = ev.Untested(noMemberChange(ev.History.Header.Faults))
	}
	var costs []changeCost
	var summaries []string
	for _, name := range slices.Sorted(maps.Keys(windows)) {
		c := costOf(name, windows[name], ev.Calls)
		costs = append(costs, c)
		summaries = append(summaries, fmt.Sprintf("%s %s: longest outage %.3f s, p99 %.1f ms",
			name, phrase.Count(c.Times, "time"), c.Gap.Seconds(), float64(c.P99)/1e6))
		if c.Ok == 0 {
			untested = ev.Untested(noSuccessDuring(name))
		}
	}
	rest := costOf("at other times", windowsWithoutChange(windows, ev.Calls), ev.Calls)
	if rest.Ok > 0 {
		costs = append(costs, rest)
		summaries = append(summaries, fmt.Sprintf("at other times: p99 %.1f ms", float64(rest.P99)/1e6))
	}
	ev.Result.Summary, ev.Result.Details = strings.Join(summaries, "; "),
		payload.JSON(map[string]any{"changes": costs})
	return untested, nil
}

// window is a time interval that includes both ends.
type window struct{ from, to time.Duration }

// costOf measures the operations that began in the given windows.
func costOf(name string, windows []window, calls []history.Call) changeCost {
	c := changeCost{Change: name, Times: len(windows)}
	inside := func(at time.Duration) bool {
		return slices.ContainsFunc(windows, func(w window) bool { return w.from <= at && at <= w.to })
	}
	var ends, latencies []time.Duration
	for _, call := range calls {
		if call.Outcome == history.Ok {
			ends = append(ends, call.To)
		}
		if !inside(call.From) {
			continue
		}
		if call.Outcome != history.Ok {
			c.NotOk++
			continue
		}
		c.Ok++
		latencies = append(latencies, call.To-call.From)
	}
	slices.Sort(ends)
	for i := 1; i < len(ends); i++ {
		if inside(ends[i-1]) || inside(ends[i]) {
			c.Gap = max(c.Gap, ends[i]-ends[i-1])
		}
	}
	slices.Sort(latencies)
	c.P50, c.P99 = stats.Quantile(latencies, 0.5), stats.Quantile(latencies, 0.99)
	return c
}

// windowsWithoutChange returns the intervals in which no member was changed.
func windowsWithoutChange(windows map[string][]window, calls []history.Call) (free []window) {
	var all []window
	for _, w := range windows {
		all = append(all, w...)
	}
	slices.SortFunc(all, func(a, b window) int { return cmp.Compare(a.from, b.from) })
	var end, freeFrom time.Duration
	for _, c := range calls {
		end = max(end, c.From)
	}
	for _, w := range all {
		if w.from > freeFrom {
			free = append(free, window{freeFrom, w.from - 1})
		}
		freeFrom = max(freeFrom, w.to+1)
	}
	return append(free, window{freeFrom, max(freeFrom, end)})
}
