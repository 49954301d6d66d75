package compare

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// overviewRow is the result of one part of the comparison, on the first screen of the page.
type overviewRow struct {
	Part  string
	Badge badge
	Text  string
}

// Indexes into [page.Overview]. [comparison.page] fills these rows for a comparison without a
// search. After a search, [gateResult.page] overwrites them with its own results.
const failuresRow, filesRow, upgradesRow = 0, 1, 2

// worst returns the badge that needs the most attention. There must be at least one badge.
func worst(badges []badge) badge {
	order := []string{red, amber, grey, green}
	return slices.MinFunc(badges, func(a, b badge) int {
		return slices.Index(order, a.Tone) - slices.Index(order, b.Tone)
	})
}

// describeFailures names the failures that have the worst badge, and counts the other failures.
func (row *overviewRow) describeFailures(failures []failureChange) {
	var badges []badge
	for _, f := range failures {
		badges = append(badges, f.badge())
	}
	row.Badge = worst(badges)
	var names []string
	for _, f := range failures {
		if f.badge() == row.Badge {
			names = append(names, f.DisplayName)
		}
	}
	if others := len(failures) - len(names); others > 0 {
		names = append(names, "see below for "+phrase.Count(others, "other failure"))
	}
	row.Text = strings.Join(names, "; ")
}

// failuresOverview returns the row for the failures of NEW. If there are none, the row shows
// runsText, which says how many runs were made.
func (r *comparison) failuresOverview(enoughRuns bool, runsText string) overviewRow {
	row := overviewRow{"Failures", badge{green, "none in NEW"}, runsText}
	if failures := r.failuresOfNew(); len(failures) > 0 {
		row.describeFailures(failures)
	} else if !enoughRuns {
		row.Badge = badge{amber, "too few runs"}
		row.Text = "no new failure so far; " + runsText
	}
	return row
}

func (r *gateResult) searchOverview() overviewRow {
	row := r.failuresOverview(r.searchPart.Outcome == report.RunValid, r.searchPart.Text)
	switch {
	case row.Badge.Tone != green:
	case len(r.Known) > 0:
		row.Badge = badge{grey, "known issues"}
	default:
		row.Badge.Text = "none in the search" // a regression file may have failed
	}
	return row
}

func (row *overviewRow) describeFiles(files []fileRow) {
	if len(files) == 0 {
		row.Text = "no file was given with --regressions"
		return
	}
	var badges []badge
	passed := 0
	for _, f := range files {
		badges = append(badges, f.Badge)
		if f.Badge.Tone == green {
			passed++
		}
	}
	row.Badge = worst(badges)
	row.Text = fmt.Sprintf("%d of %s passed", passed, phrase.Count(len(files), "file"))
}

func (row *overviewRow) describeUpgrades(r *gateResult) {
	u := r.Upgrades
	failures := slices.DeleteFunc(slices.Clone(r.Failures),
		func(f failureChange) bool { return !f.inUpgrade })
	runsText := phrase.Count(u.Runs, "run") + " with an upgrade from OLD to NEW"
	switch {
	case len(failures) > 0:
		row.describeFailures(failures)
		row.Text = "seen in runs with an upgrade from OLD to NEW: " + row.Text
	case u.Skipped != "":
		row.Text = u.Skipped
	case u.Runs == 0:
		row.Text = "the comparison ended before an upgrade was finished"
	case r.upgradePart.Outcome != report.RunValid:
		row.Badge, row.Text = badge{amber, "undecided"}, r.upgradePart.Text
	case u.passed < u.Decided:
		row.Badge.Text = "no new failure"
		row.Text = fmt.Sprintf("%d of %s showed a known issue or a failure of OLD, which may hide "+
			"other failures", u.Decided-u.passed, runsText)
	default:
		row.Badge, row.Text = badge{green, "passed"}, fmt.Sprintf("%d of %s passed", u.passed, runsText)
	}
}

// summariesWithTone returns the title and the summary of each metric whose badge has the given
// tone.
func (s metricSection) summariesWithTone(tone string) (all []string) {
	for _, m := range s.Metrics {
		if m.Badge.Tone == tone {
			all = append(all, m.Title+": "+m.Summary)
		}
	}
	return all
}

// notMeasuredText says why a comparison that rejects NEW lacks some metrics.
const notMeasuredText = "NEW was rejected before this was measured"

func (r *comparison) speedOverview(s metricSection) overviewRow {
	switch {
	case s.summariesWithTone(red) != nil:
		return overviewRow{s.Title, badge{red, "slower"}, strings.Join(s.summariesWithTone(red), "; ")}
	case len(s.Metrics) == 0 && r.Verdict == worse:
		return overviewRow{s.Title, badge{grey, notCompared}, notMeasuredText}
	case s.summariesWithTone(amber) != nil || s.summariesWithTone(green) == nil:
		return overviewRow{s.Title, badge{amber, "undecided"}, r.whySpeedIsUndecided()}
	}
	return overviewRow{s.Title, badge{green, "passed"},
		"by throughput and median latency, NEW was " + r.speedText() + " of runs " + r.faultsText()}
}

func (r *comparison) failoverOverview(s metricSection) overviewRow {
	switch f := r.Failover; {
	case f.Verdict == worse:
		return overviewRow{s.Title, badge{red, "slower"}, strings.Join(s.summariesWithTone(red), "; ")}
	case f.Verdict == tooFew && f.Pairs == 0 && r.Verdict == worse:
		return overviewRow{s.Title, badge{grey, notCompared}, notMeasuredText}
	case f.Verdict == tooFew:
		return overviewRow{s.Title, badge{amber, "undecided"}, f.whyUndecided}
	case s.summariesWithTone(green) == nil:
		return overviewRow{s.Title, badge{grey, notCompared}, "see below for the reasons"}
	case len(s.Skipped) > 0:
		return overviewRow{s.Title, badge{grey, "partly compared"}, fmt.Sprintf("%s; %s not compared",
			strings.Join(s.summariesWithTone(green), "; "), phrase.Count(len(s.Skipped), "other fault"))}
	}
	return overviewRow{s.Title, badge{green, "passed"}, strings.Join(s.summariesWithTone(green), "; ")}
}
