package runreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/cause"
)

// pageOutageRows bounds the rows of outages above the charts. Every key may have an outage.
const pageOutageRows = 4

// outageRows returns the outages that checkers reported, in rows without overlaps, and the number
// of outages that did not fit. Outages that broke a promise get their places first.
func (r *Report) outageRows() (rows [][]bar, omitted int) {
	bars := slices.Concat(r.foundOutages(), r.exemptOutages())
	for i := range bars {
		bars[i] = bars[i].withLabelSpace(r.Figures.Duration)
	}
	rows = pack(bars)
	rows = rows[:min(len(rows), pageOutageRows)]
	return rows, len(bars) - len(slices.Concat(rows...))
}

// foundOutages returns a bar for each finding of an outage that broke a promise or was waived.
func (r *Report) foundOutages() (bars []bar) {
	for _, f := range r.findings() {
		if !f.isOutage() || len(bars) == pageFaults {
			continue
		}
		at, _ := r.timeOf(f)
		text := "outage" + render.Prefixed(" of ", cmp.Or(f.Node, f.Key))
		if f.broken {
			bars = append(bars, newBar("outage", text, text+",", at.From, at.To))
		} else if slices.ContainsFunc(r.Properties, func(row check.Result) bool {
			return row.Checker == f.checker && row.Waived != ""
		}) {
			bars = append(bars, newBar("exempt", "waived "+text, "waived "+text+",", at.From, at.To))
		}
	}
	return bars
}

// isOutage reports whether the finding is about a known period in which clients were not served.
func (f finding) isOutage() bool { return f.Outage != nil || cause.IsOutage(f.Class) && f.Time > 0 }

// exemptOutages returns a bar for each example of an outage that is exempt or undecided.
func (r *Report) exemptOutages() (bars []bar) {
	for _, checker := range []string{check.Availability{}.Name(), check.Recovery{}.Name()} {
		var details struct {
			Examples []outage.Outage `json:"examples"`
		}
		_ = json.Unmarshal(resultOf(r, checker).Details, &details) // a run that was cut has none
		for _, o := range details.Examples {
			var names, reasons []string
			for _, e := range o.Exemptions {
				names, reasons = append(names, e.Name), append(reasons, e.Reason)
			}
			text := fmt.Sprintf("%s%s: %s", o.Verdict, o.Place(), render.List(names))
			b := newBar("exempt", text, fmt.Sprintf("outage of %s (%s),", o.Scope, text), o.Gap.From,
				min(o.Gap.To, r.Figures.Duration))
			b.Hint += ": " + strings.Join(reasons, "; ")
			bars = append(bars, b)
		}
	}
	return bars
}
