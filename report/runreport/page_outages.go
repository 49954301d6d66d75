package runreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
)

// maxOutageRows limits the rows of outages above the charts. Without a limit, there could be a row
// for every key.
const maxOutageRows = 4

// outageLanes are outages in rows without overlaps.
type outageLanes struct {
	Name    string
	Rows    [][]bar
	Omitted int // the number of outages that are not drawn
	Note    string
}

// newOutageLanes packs bars into at most [maxOutageRows] rows. If not all bars fit, bars that come
// earlier in the slice have priority.
func (r *Report) newOutageLanes(name string, bars []bar) outageLanes {
	for i := range bars {
		bars[i] = bars[i].withLabelSpace(r.Figures.Duration)
	}
	rows := packIntoRows(bars[:min(len(bars), maxPageFaults)])
	rows = rows[:min(len(rows), maxOutageRows)]
	return outageLanes{Name: name, Rows: rows, Omitted: len(bars) - len(slices.Concat(rows...))}
}

// clusterOutageLanes returns the outages that are findings, and the exempt outages of the whole
// cluster. An outage is exempt if it does not count against the store, for example because a fault
// left no majority.
func (r *Report) clusterOutageLanes() outageLanes {
	exempt := r.exemptOutageBars()
	lanes := r.newOutageLanes("outages", slices.Concat(r.findingOutageBars(), exempt))
	lanes.Omitted += max(r.countUnprovedOutages()-len(exempt), 0)
	return lanes
}

// countUnprovedOutages returns the total number of exempt and undecided outages of the cluster.
// [Report.unprovedOutages] returns only examples.
func (r *Report) countUnprovedOutages() (total int) {
	for _, n := range serviceFacts(r).Exemptions {
		total += n
	}
	return total
}

// findingOutageBars returns a bar for each finding of an outage that broke a promise or was waived.
func (r *Report) findingOutageBars() (bars []bar) {
	for _, f := range r.chartedFindings() {
		if !f.isOutage() || !f.breaksPromise && resultOf(r, f.checker).Waived == "" {
			continue
		}
		at, _ := r.timeOf(f)
		class, text := "outage", "outage"+render.Prefixed(" of ", cmp.Or(f.Node, f.Key))
		text += topology.InGroup(f.Group)
		if !f.breaksPromise {
			class, text = "exempt", "waived "+text
		}
		b := newBar(class, text, text+",", at.From, at.To)
		b.affects = f.affects
		bars = append(bars, b)
	}
	return bars
}

// chartedFindings returns the findings, without the outages of nodes and keys that only repeat an
// outage of the cluster.
func (r *Report) chartedFindings() []finding {
	all := r.findings()
	return slices.DeleteFunc(slices.Clone(all), func(f finding) bool {
		return !f.IsIndependent() &&
			slices.ContainsFunc(all, func(whole finding) bool { return r.repeatsOutage(f, whole) })
	})
}

// repeatsOutage reports whether part is an outage of a node or a key, and whole is an outage of the
// cluster that includes it. The outage of a key ends only with the next request for that key, so
// the times may differ by up to the limit, or a second if that is more.
func (r *Report) repeatsOutage(part, whole finding) bool {
	p, w := part.Outage, whole.Outage
	isPartial := p != nil && p.Scope != cause.ClusterScope
	isClusterWide := w != nil && w.Scope == cause.ClusterScope
	if !isPartial || !isClusterWide || part.Group != whole.Group || !whole.breaksPromise {
		return false
	}
	hasOtherFunctions := len(p.Functions) == 0 && len(w.Functions) > 0 ||
		slices.ContainsFunc(p.Functions, func(f string) bool { return !whole.affects(f) })
	at, _ := r.timeOf(part)
	slack := max(p.Limit, time.Second)
	return !hasOtherFunctions && at.From >= w.From-slack && at.To-slack <= w.To
}

// affects reports whether the outage of the finding includes a function.
func (f finding) affects(function string) bool {
	if f.Outage == nil || len(f.Outage.Functions) == 0 {
		return function != timeline.Watch
	}
	return slices.Contains(f.Outage.Functions, function)
}

// isOutage reports whether the finding is about a known period in which clients were not served.
func (f finding) isOutage() bool { return f.Outage != nil || cause.IsOutage(f.Class) && f.Time > 0 }

// unprovedOutages returns the examples of exempt and undecided outages that a checker gives.
func (r *Report) unprovedOutages(checker check.Checker) []outage.Outage {
	var details struct {
		Examples []outage.Outage `json:"examples"`
	}
	// A run that ended early has no details, and therefore no examples.
	_ = json.Unmarshal(resultOf(r, checker.Name()).Details, &details)
	return slices.DeleteFunc(details.Examples, func(o outage.Outage) bool {
		return len(o.Exemptions) == 0
	})
}

// exemptOutageBars returns a bar for each outage of the cluster that is exempt or undecided.
func (r *Report) exemptOutageBars() (bars []bar) {
	for _, o := range r.unprovedOutages(check.Availability{}) {
		var names, reasons []string
		for _, e := range o.Exemptions {
			names = collect.AppendUnique(names, e.Name)
			reasons = append(reasons, e.Reason)
		}
		text := fmt.Sprintf("%s%s: %s", o.Verdict, topology.InGroup(o.Group), render.List(names))
		b := newBar("exempt", text, fmt.Sprintf("outage of %s (%s),", o.Scope, text), o.Gap.From,
			o.Gap.To)
		b.Hint += ": " + strings.Join(reasons, "; ")
		b.affects = func(f string) bool {
			isRead := (&history.Op{F: f}).OnlyReads()
			matchesAccess := o.Access == "" || isRead == (o.Access == servicelevel.Reads)
			return matchesAccess && (o.F == "" || o.F == f)
		}
		bars = append(bars, b)
	}
	return bars
}

// partialOutageBars returns bars for the exempt outages of nodes and keys. Outages that overlap
// and have the same exemption share a bar.
func (r *Report) partialOutageBars() (bars []bar) {
	type group struct {
		timeline.Interval
		exemption string
		places    []string
	}
	var groups []group
	all := r.unprovedOutages(check.Recovery{})
	slices.SortStableFunc(all, func(a, b outage.Outage) int {
		return cmp.Compare(a.Gap.From, b.Gap.From)
	})
	for _, o := range all {
		name := fmt.Sprintf("%s: %s", o.Verdict, o.Decisive().Name)
		g := collect.FindOrAdd(&groups, group{Interval: o.Gap, exemption: name}, func(g group) bool {
			return g.exemption == name && o.Gap.From <= g.To
		})
		g.To = max(g.To, o.Gap.To)
		g.places = append(g.places, cmp.Or(o.Node, o.Key, "cluster"))
	}
	for _, g := range groups {
		text := fmt.Sprintf("%s (%s)", g.exemption, render.List(collect.Distinct(g.places)))
		bars = append(bars, newBar("exempt", text, text+",", g.From, g.To))
	}
	return bars
}
