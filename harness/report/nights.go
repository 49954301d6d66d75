package report

import (
	"cmp"
	_ "embed" // for the table
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/stats"
)

// nightsHTML is the template "nights" with its style sheet "nightsCSS", which the page of a suite
// and the site share.
//
//go:embed nights.html
var nightsHTML string

// nightTable shows what failed on which night, and how fast each system was. The earliest night is
// on the left.
type nightTable struct {
	Days     []string
	Failures []failureRow
	Systems  []systemRow
}

// failureRow is a failure with a cell for each night.
type failureRow struct {
	Failure
	Chip  string
	Cells []nightCell
}

// nightCell tells of a failure, or of a combination of system, workload and faults, on one night.
// Link leads to a run.
type nightCell struct{ Tone, Sign, Hint, Link string }

// systemRow has the figures of a system on each night.
type systemRow struct {
	System string
	Trends []trend
}

// nightsShown is the number of nights in tables, including tonight.
const nightsShown = 8

// latest returns the latest nights, tonight last.
func (s *Suite) latest() []Night {
	nights := append([]Night{s.night()}, s.Nights...)
	nights = nights[:min(len(nights), nightsShown)]
	slices.Reverse(nights)
	return nights
}

// nights returns the table of the latest nights.
func (s *Suite) nights() *nightTable {
	nights := s.latest()
	t := &nightTable{}
	var systems []string
	for _, n := range nights {
		t.Days = append(t.Days, n.Began.UTC().Format("Jan 2"))
		for _, g := range n.Groups {
			systems = append(systems, g.System)
		}
	}
	for _, f := range s.Sum() {
		row := failureRow{Failure: f, Chip: cmp.Or(string(f.State), f.Label())}
		if f.Known != "" {
			row.Chip = f.Label()
		}
		for i, n := range nights {
			row.Cells = append(row.Cells, f.cell(&f.nights[len(nights)-1-i], n.Began))
		}
		t.Failures = append(t.Failures, row)
	}
	for _, system := range distinct(systems) {
		if trends := trendsOf(system, nights); trends != nil {
			t.Systems = append(t.Systems, systemRow{system, trends})
		}
	}
	return t
}

func (f *Failure) cell(n *sighting, began time.Time) nightCell {
	day := began.UTC().Format(time.DateOnly)
	switch {
	case n.shown > 0:
		class, _ := tone(f.Outcome)
		return nightCell{class, fmt.Sprintf("%d/%d", n.shown, n.ran),
			fmt.Sprintf("%s: in %d of %d runs", day, n.shown, n.ran), n.link}
	case n.there():
		return nightCell{"unknown", "?", day + ": its signs occurred with those of another failure",
			n.link}
	case n.ran > 0:
		return nightCell{"valid", "✓", fmt.Sprintf("%s: in none of %d runs", day, n.ran), ""}
	}
	return nightCell{"none", "·", day + ": no run could show it", ""}
}

// cellsOf returns the worst outcome of a combination on each night.
func cellsOf(nights []Night, group string) (all []nightCell) {
	for i := range nights {
		day := nights[i].Began.UTC().Format(time.DateOnly)
		g := nights[i].group(group)
		if g == nil {
			all = append(all, nightCell{"none", "–", day + ": not part of the suite", ""})
			continue
		}
		runs := 0
		for _, n := range g.Runs {
			runs += n
		}
		class, sign := tone(g.Worst())
		all = append(all, nightCell{class, sign, fmt.Sprintf("%s: %s, %d %s", day, g.Worst(), runs,
			plural(runs, "run")), ""})
	}
	return all
}

// trend shows a figure night by night.
type trend struct {
	Name string
	Bars []trendBar
	Last string // the figure of the last night
	Step string // the largest change from one night to the next; empty if there was none
}

// trendBar is one night of a trend. High is the height of the bar, in percent of the highest.
type trendBar struct {
	Class string
	High  int
	Hint  string
}

// stepLimit is the relative change from one night to the next that counts as a step.
const stepLimit = 0.2

// trendsOf returns the throughput and the latency of a system. They are the medians of the
// combinations that ran on every night that tested the system, so that like is compared with like.
func trendsOf(system string, nights []Night) []trend {
	ran := map[string]int{}
	var tested []Night
	for _, n := range nights {
		any := false
		for _, g := range n.Groups {
			if g.System == system && g.Rate > 0 {
				ran[g.Group]++
				any = true
			}
		}
		if any {
			tested = append(tested, n)
		}
	}
	var days []string
	var rates, p99s []float64
	for _, n := range tested {
		var rate, p99 []float64
		for _, g := range n.Groups {
			if ran[g.Group] == len(tested) {
				rate, p99 = append(rate, g.Rate), append(p99, g.P99.Seconds())
			}
		}
		days = append(days, n.Began.UTC().Format(time.DateOnly))
		rates, p99s = append(rates, stats.Median(rate)), append(p99s, stats.Median(p99))
	}
	if len(tested) < 2 || rates[0] == 0 {
		return nil
	}
	return []trend{
		drawTrend("ok/s", +1, days, rates, func(x float64) string { return fmt.Sprintf("%.1f", x) }),
		drawTrend("p99", -1, days, p99s, func(x float64) string {
			return human(time.Duration(x * float64(time.Second)))
		}),
	}
}

// drawTrend returns the bars of a figure. better is the sign of a change for the better.
func drawTrend(
	name string, better float64, days []string, values []float64, show func(float64) string,
) trend {
	t := trend{Name: name, Last: show(values[len(values)-1])}
	most, step := slices.Max(values), stepLimit
	for i, x := range values {
		b := trendBar{Hint: days[i] + ": " + show(x)}
		if most > 0 {
			b.High = max(int(100*x/most), 2)
		}
		if i > 0 && values[i-1] > 0 {
			change := x/values[i-1] - 1
			if change*better >= stepLimit {
				b.Class = "better"
			} else if -change*better >= stepLimit {
				b.Class = "worse"
			}
			if max(change, -change) > step {
				step = max(change, -change)
				t.Step = fmt.Sprintf("%+.0f %% on %s", 100*change, days[i])
			}
		}
		t.Bars = append(t.Bars, b)
	}
	return t
}

// daysOf returns the runs of a store as if those of each day (UTC) were a suite: the latest day,
// which remembers the days before it. It returns nil if all runs are of one day.
func daysOf(runs []siteRun) *Suite {
	of := map[time.Time][]SuiteRun{}
	for _, r := range runs {
		if r.Run.Started.IsZero() {
			continue
		}
		day := r.Run.Started.UTC().Truncate(24 * time.Hour)
		of[day] = append(of[day], r.row())
	}
	if len(of) < 2 {
		return nil
	}
	s := &Suite{}
	for day, rows := range of {
		s.Nights = append(s.Nights, nightOf(day, rows))
	}
	slices.SortFunc(s.Nights, func(a, b Night) int { return b.Began.Compare(a.Began) })
	s.Began, s.Nights = s.Nights[0].Began, s.Nights[1:min(len(s.Nights), nightsKept)]
	s.Runs = of[s.Began]
	return s
}

// row returns the run as the row of a suite.
func (r *siteRun) row() SuiteRun {
	row := SuiteRun{Name: r.ID, System: r.Run.System, Workload: r.Run.Workload,
		FaultSet: list(r.Run.Faults), Link: path.Join("/run", r.ID)}
	row.Group = row.System + " " + row.Workload + " " + row.FaultSet
	row.Outcome = map[string]Outcome{"VALID": RunValid, "INVALID": RunInvalid, "UNKNOWN": RunUnknown,
		"HARNESS FAILURE": RunFailed}[r.Headline]
	if row.Outcome != NotRun {
		row.Tell(r.Report)
	}
	return row
}
