package runreport

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
)

// Figures holds the metrics of a run: operation counts, latencies, throughput and faults.
type Figures struct {
	// Times is empty if the history has real timestamps. Otherwise its timestamps give only the order
	// of operations (see [history.Header]), and the latencies, Rate and Unavailable are zero.
	Times string `json:"times,omitempty"`
	// Duration is the time from the start of the run to the last entry of the history.
	Duration time.Duration `json:"duration_ns"`
	// Total counts all client operations, and Functions counts the operations of each function,
	// sorted by name.
	Total     Count   `json:"total"`
	Functions []Count `json:"functions"`
	// Errors counts the most frequent errors of client operations.
	Errors []ErrorCount `json:"errors,omitempty"`
	// Rate is the number of operations per second that ended in ok, from the first invocation to the
	// last completion.
	Rate float64 `json:"ok_per_s"`
	// Unavailable is the longest outage: an interval in which clients sent requests, but all reads or
	// all writes were unsuccessful. UnavailableFor is "reads" or "writes", or empty for both.
	Unavailable    timeline.Interval `json:"unavailable"`
	UnavailableFor string            `json:"unavailable_for,omitempty"`
	// Faults counts the faults by name. Terms and LeaderChanges count the elections that were
	// observed.
	Faults        []FaultCount `json:"faults"`
	Terms         int          `json:"terms"`
	LeaderChanges int          `json:"leader_changes"`

	// began is the time of the first operation of an imported history, whose clock need not start at
	// zero. It is zero for raftcheck's own runs.
	began            time.Duration
	longestExempt    outage.Outage
	unavailableGroup string // the Raft group that had the outage Unavailable, if any
}

// Count counts the outcomes of a function's operations, and has the latency of the successful
// operations.
type Count struct {
	Function string `json:"function,omitempty"`
	Ok       int    `json:"ok"`
	Fail     int    `json:"fail"`
	Info     int    `json:"info"`
	// The quantiles are of the latency of successful operations; zero if there are none.
	P50 time.Duration `json:"p50_ns"`
	P95 time.Duration `json:"p95_ns"`
	P99 time.Duration `json:"p99_ns"`
	Max time.Duration `json:"max_ns"`
}

// All returns the number of operations.
func (c Count) All() int { return c.Ok + c.Fail + c.Info }

// OverallFacts returns the metrics of the whole run, formatted for people.
func OverallFacts(f *Figures) []render.Fact {
	if f.Times != "" {
		return nil
	}
	return []render.Fact{{"throughput", fmt.Sprint(f.Rate) + " ok per second"},
		{"longest outage", f.longestOutage()}, {"terms with an observed leader", fmt.Sprint(f.Terms)},
		{"whole run", render.Duration(f.measuredDuration())}}
}

// longestOutage describes [Figures.Unavailable], or an exempt outage of one function if that was
// longer.
func (f *Figures) longestOutage() string {
	longest, without, group := f.Unavailable, f.UnavailableFor, f.unavailableGroup
	if o := f.longestExempt; o.Gap.Length() > longest.Length() {
		longest, without, group = o.Gap, "a successful "+cmp.Or(o.F, "request"), o.Group
	}
	text := render.Duration(longest.Length())
	if longest.Length() == 0 {
		return text
	}
	return text + render.Prefixed(" without ", without) + topology.InGroup(group) + ", from " +
		render.Seconds(longest.From) + " s"
}

func computeMetrics(
	h *history.History, calls []history.Call, requests servicelevel.Requests, fs []Fault,
) Figures {
	f := Figures{Duration: h.Ops.End(), Functions: []Count{}, Faults: countFaults(fs),
		Times: h.Header.Times}
	if h.Header.Imported && len(calls) > 0 {
		f.began = calls[0].From
	}
	var total opCounter
	functions := map[string]*opCounter{}
	for _, c := range calls {
		name := h.Invocation(&c).F
		if functions[name] == nil {
			functions[name] = &opCounter{}
		}
		functions[name].add(&c)
		if name == timeline.Watch {
			// A watch lasts as long as the client listens, so its duration is not a latency.
			CountOutcome(&total.Count, c.Outcome)
		} else {
			total.add(&c)
		}
	}
	for _, name := range collect.SortedKeys(functions) {
		if f.Times != "" {
			functions[name].latencies, total.latencies = nil, nil
		}
		f.Functions = append(f.Functions, functions[name].result(name))
	}
	f.Total = total.result("")
	if f.Times == "" {
		f.Rate = okRate(h, calls, f.Total.Ok)
		f.addLongestOutage(h, requests)
		for _, view := range timeline.ByGroup(h) {
			f.addLongestOutage(view, servicelevel.Of(view))
		}
	}
	return f
}

// addLongestOutage records the longest outage of the cluster, or of the Raft group of which h is a
// view, unless f has a longer outage.
func (f *Figures) addLongestOutage(h *history.History, requests servicelevel.Requests) {
	longest, scope := requests.ForCluster(h).LongestOutage()
	if longest.Length() > f.Unavailable.Length() {
		f.Unavailable, f.UnavailableFor = longest, string(scope.Access)
		f.unavailableGroup = timeline.GroupOf(h)
	}
}

// CountOutcome adds an operation with that outcome to c.
func CountOutcome(c *Count, outcome history.Type) {
	switch outcome {
	case history.Ok:
		c.Ok++
	case history.Fail:
		c.Fail++
	default:
		c.Info++
	}
}

// opCounter counts operations, and has the latencies of the successful operations.
type opCounter struct {
	Count
	latencies []time.Duration
}

func (oc *opCounter) add(c *history.Call) {
	CountOutcome(&oc.Count, c.Outcome)
	if c.Outcome == history.Ok {
		oc.latencies = append(oc.latencies, c.To-c.From)
	}
}

// result returns the counts and the latency quantiles, labelled with function.
func (oc *opCounter) result(function string) Count {
	slices.Sort(oc.latencies)
	q := func(share float64) time.Duration { return stats.Quantile(oc.latencies, share) }
	return Count{function, oc.Ok, oc.Fail, oc.Info, q(0.50), q(0.95), q(0.99), q(1)}
}

// okRate returns the successful operations per second, rounded to two decimals; see [Figures.Rate].
func okRate(h *history.History, calls []history.Call, ok int) float64 {
	if len(calls) == 0 {
		return 0
	}
	from, to := calls[0].From, time.Duration(0)
	for _, c := range calls {
		from = min(from, c.From)
		if c.Done >= 0 {
			to = max(to, h.Ended(&c))
		}
	}
	if to <= from {
		return 0
	}
	return math.Round(float64(ok)/(to-from).Seconds()*100) / 100
}
