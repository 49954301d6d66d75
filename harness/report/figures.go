package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/harness/stats"
)

// Figures are the statistics of a history.
type Figures struct {
	// Times is not empty if the times of the history show only the order of operations; see
	// [history.Header]. Then there are no latencies, no rate and no time without a success.
	Times string `json:"times,omitempty"`
	// Duration is the time from the start of the run to the last entry of the history.
	Duration time.Duration `json:"duration_ns"`
	// Total counts all client operations, Functions those of each function, sorted by name.
	Total     Count   `json:"total"`
	Functions []Count `json:"functions"`
	// Errors counts the most frequent errors of client operations.
	Errors []ErrorCount `json:"errors,omitempty"`
	// Rate is the number of operations a second that ended in ok, from the first invocation to the
	// last completion.
	Rate float64 `json:"ok_per_s"`
	// Unavailable is the longest time in which operations were pending and none succeeded.
	Unavailable Span `json:"unavailable"`
	// Faults counts the faults by name. Terms and LeaderChanges count the elections that were
	// observed.
	Faults        []FaultCount `json:"faults"`
	Terms         int          `json:"terms"`
	LeaderChanges int          `json:"leader_changes"`
}

// Count counts the outcomes of a function's operations, and has the latency of the successful ones.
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

// Span is a period of the run.
type Span = timeline.Stretch

// Leader is a period in which a node was leader.
type Leader = timeline.Reign

// facts returns the figures of the whole run as people read them.
func (f *Figures) facts() []fact {
	if f.Times != "" {
		return nil
	}
	outage := human(f.Unavailable.Length())
	if f.Unavailable.Length() > 0 {
		outage += ", from " + clock(f.Unavailable.From) + " s"
	}
	return []fact{{"throughput", fmt.Sprint(f.Rate) + " ok a second"},
		{"longest time without a success", outage}, {"terms with a leader seen", fmt.Sprint(f.Terms)},
		{"whole run", human(f.Duration)}}
}

func figures(h *history.History, calls []history.Call, fs []Fault) Figures {
	f := Figures{Duration: h.Ops.End(), Functions: []Count{}, Faults: countFaults(fs),
		Times: h.Header.Times}
	var total tally
	functions := map[string]*tally{}
	for _, c := range calls {
		name := h.Invocation(&c).F
		if functions[name] == nil {
			functions[name] = &tally{}
		}
		functions[name].add(&c)
		total.add(&c)
	}
	for _, name := range sortedKeys(functions) {
		if f.Times != "" {
			functions[name].took, total.took = nil, nil
		}
		f.Functions = append(f.Functions, functions[name].count(name))
	}
	f.Total = total.count("")
	if f.Times == "" {
		f.Rate = okRate(h, calls, f.Total.Ok)
		f.Unavailable = unavailable(h, calls)
	}
	return f
}

func (c *Count) add(outcome history.Type) {
	switch outcome {
	case history.Ok:
		c.Ok++
	case history.Fail:
		c.Fail++
	default:
		c.Info++
	}
}

// tally counts operations, and has the latencies of the successful ones.
type tally struct {
	Count
	took []time.Duration
}

func (t *tally) add(c *history.Call) {
	t.Count.add(c.Outcome)
	if c.Outcome == history.Ok {
		t.took = append(t.took, c.To-c.From)
	}
}

// count returns the result for a function.
func (t *tally) count(function string) Count {
	slices.Sort(t.took)
	q := func(share float64) time.Duration { return stats.Quantile(t.took, share) }
	return Count{function, t.Ok, t.Fail, t.Info, q(0.50), q(0.95), q(0.99), q(1)}
}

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

// unavailable returns the longest period without a success while there was demand. It starts with
// the last success or, if no operation was pending then, with the next invocation. It ends with the
// next success, or with the end of the last operation.
func unavailable(h *history.History, calls []history.Call) (longest Span) {
	of := func(c *history.Call) (Span, bool) {
		return Span{From: c.From, To: until(h, c)}, c.Outcome == history.Ok
	}
	for _, s := range timeline.Outages(calls, of, []Span{{To: history.Never}}, history.Never) {
		if s.Length() > longest.Length() {
			longest = s
		}
	}
	return longest
}

// Outcomes of a fault.
const (
	Installed     = "installed"
	Skipped       = "skipped"
	Indeterminate = "indeterminate"
)

// Fault is a fault of the run, with its nodes and its time.
type Fault struct {
	// Name is the name of the fault, Target the role that it was aimed at, Nodes the nodes that it
	// hit.
	Name   string   `json:"fault"`
	Target string   `json:"target,omitempty"`
	Nodes  []string `json:"nodes"`
	// Event is the event at which it began, if it waited for one.
	Event string `json:"event,omitempty"`
	// Outcome is installed, skipped or indeterminate. Reason explains the latter two.
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"`
	// From is the start of the injection, To the time at which the heal was confirmed, or the end of
	// the history if Healed is false.
	From   time.Duration `json:"from_ns"`
	To     time.Duration `json:"to_ns"`
	Healed bool          `json:"healed"`
	// HealFailed says why it could not be healed, or not at the first attempt.
	HealFailed string `json:"heal_failed,omitempty"`
	// Op is the index in the history of the line that reports the outcome.
	Op int64 `json:"op"`
}

// overtime returns how long a run went on after its time limit because faults began only then.
func overtime(h *history.History, faults []Fault, limit time.Duration) time.Duration {
	began, ended := timeline.Phase(h, "work"), timeline.Phase(h, "heal")
	late := func(f Fault) bool { return f.From-began > limit }
	if limit == 0 || ended == history.Never || !slices.ContainsFunc(faults, late) {
		return 0
	}
	return ended - began - limit
}

// FaultCount counts the outcomes of the faults with one name.
type FaultCount struct {
	Name          string `json:"fault"`
	Installed     int    `json:"installed"`
	Skipped       int    `json:"skipped"`
	Indeterminate int    `json:"indeterminate"`
	// Total is how long faults with this name were in force; overlaps count twice.
	Total time.Duration `json:"total_ns"`
}

func countFaults(fs []Fault) []FaultCount {
	counts := []FaultCount{}
	for _, f := range fs {
		c := entry(&counts, FaultCount{Name: f.Name}, func(c FaultCount) bool { return c.Name == f.Name })
		switch f.Outcome {
		case Installed:
			c.Installed++
			c.Total += f.To - f.From
		case Skipped:
			c.Skipped++
		default:
			c.Indeterminate++
			c.Total += f.To - f.From
		}
	}
	slices.SortFunc(counts, func(a, b FaultCount) int { return strings.Compare(a.Name, b.Name) })
	return counts
}

// faultValue is the value that the nemesis records in the history; see its Value.
type faultValue struct {
	Step    int      `json:"step"`
	Action  string   `json:"action"`
	Target  string   `json:"target"`
	Outcome string   `json:"outcome"`
	Reason  string   `json:"reason"`
	Nodes   []string `json:"nodes"`
	// Evidence has another form for each fault.
	Evidence json.RawMessage `json:"evidence"`
}

// event returns the event at which the fault began, or "".
func (v faultValue) event() string {
	var e struct{ Event string }
	_ = json.Unmarshal(v.Evidence, &e) // evidence of another form names none
	return e.Event
}

// healAll is the name of the operation with which the nemesis heals all faults.
const healAll = "heal"

// faults pairs injections with their heals, in order of injection. An injection without an outcome
// is indeterminate, and a fault that was never healed lasts until the end of the history.
func faults(h *history.History) []Fault {
	var fs []Fault
	steps := map[int]int{} // position in fs of each step
	for op := range h.Ops.Others() {
		var v faultValue
		if op.Process != history.Nemesis || len(op.Value) > 0 && json.Unmarshal(op.Value, &v) != nil {
			continue
		}
		if h.Header.Imported && v.Action == "" {
			continue // the nemesis of another tool does not say whether a fault begins or ends
		}
		at, known := steps[v.Step]
		ends := op.Type != history.Invoke
		if op.F == healAll || v.Action == "heal" {
			for i := range fs {
				if ends && (op.F == healAll || known && i == at) {
					fs[i].heal(v, op.Time)
				}
			}
			continue
		}
		if !ends || !known { // a part of a history may have only the outcome
			at = len(fs)
			steps[v.Step] = at
			fs = append(fs, Fault{
				Name: op.F, Target: v.Target, Nodes: []string{}, Outcome: Indeterminate,
				Reason: "the history does not tell", From: op.Time, To: h.Ops.End(), Op: op.Index,
			})
		}
		if f := &fs[at]; ends {
			f.Outcome, f.Reason = cmp.Or(v.Outcome, Indeterminate), cmp.Or(v.Reason, op.Error)
			f.Nodes, f.Event, f.Op = nonNil(v.Nodes), v.event(), op.Index
			if f.Outcome == Skipped {
				f.To = op.Time
			}
		}
	}
	return fs
}

// heal records that f was healed, or why not.
func (f *Fault) heal(v faultValue, at time.Duration) {
	switch {
	case f.Healed || f.Outcome == Skipped:
	case v.Outcome == "healed":
		f.Healed, f.To = true, at
	case v.Reason != "":
		f.HealFailed = v.Reason
	}
}
