package runreport

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// summaryReasons is the number of lines that say why a run is not valid, and summaryRows is the
// number of operations or log lines shown around the first finding.
const (
	summaryReasons = 4
	summaryRows    = 8
)

// summary writes the most important results in about a dozen lines. If the run is not valid, it
// adds the first finding or the reasons.
func (t *textWriter) summary(r *Report, opt Options) {
	t.line(t.colorize(OutcomeOf(r), VerdictWord(r)) + "  " + render.ForTerminal(r.describeRun()))
	if fs := r.shownFailures(); len(fs) > 0 {
		t.failures(r, fs)
	} else {
		t.reasons(r)
	}
	t.fact("promises", countPromises(r.Properties))
	for _, row := range r.Properties {
		switch {
		case row.Waived != "":
			t.wrappedFact("waived", promiseName(row)+strings.TrimPrefix(withoutQuote(row.Reason), "waived"))
		case row.Checker == check.CrashStates{}.Name():
			t.wrappedFact("disks", cmp.Or(row.Summary, "crash states were not checked: "+row.Reason))
		case row.Checker == "standbys", row.Checker == "standby-reads":
			t.wrappedFact("standbys", cmp.Or(row.Summary, row.Reason))
		case row.Checker == api.SameResponses:
			t.wrappedFact("replicas", cmp.Or(row.Summary, row.Reason))
		case row.Checker == api.StateSurvives && row.Validity != check.Invalid:
			t.wrappedFact("state", cmp.Or(row.Summary, row.Reason))
		case row.Checker == api.RequestsWork:
			t.wrappedFact("requests", cmp.Or(row.Summary, row.Reason))
		case row.Checker == api.SameAsReference:
			t.wrappedFact("reference", cmp.Or(row.Summary, row.Reason))
		case row.Checker == api.StatedPromises:
			t.wrappedFact("stated", cmp.Or(row.Summary, row.Reason))
		case row.Checker == "linearizability" && r.Run.Workload == api.Workload:
			t.wrappedFact("model", row.Reason)
		case row.Checker == staleReadsChecker:
			t.fact("reads", render.ForTerminal(row.Summary))
		}
	}
	for _, f := range attachedFacts(r) {
		t.wrappedFact(f.Name, f.Value)
	}
	t.fact("faults", t.countFaults(r.Figures.Faults)+untriedFaults(r))
	f := &r.Figures
	t.fact("clients", fmt.Sprintf("%d %s, %.0f ok per second; p50 %s, p99 %s", f.Total.All(),
		render.Plural(f.Total.All(), "operation"), f.Rate, render.Duration(f.Total.P50),
		render.Duration(f.Total.P99)))
	if c := r.clientExits; c.Count > 0 {
		t.fact("crashes", fmt.Sprintf("the client program exited %d %s: %s", c.Count,
			render.Plural(c.Count, "time"), render.ForTerminal(c.Example)))
	}
	t.fact("outage", r.describeLongestOutage())
	t.wrappedFact("service", availabilitySummary(r))
	t.briefNotes(r)
	if VerdictWord(r) != "VALID" {
		t.fact("build", render.ForTerminal(runfacts.Describe(r.Run.Builds)))
		t.replay(r)
	}
	if r.Run.Dir != "" {
		t.fact("report", render.Copyable(filepath.Join(r.Run.Dir, "report.html")))
	}
	t.fact("details", render.Copyable(opt.Details))
	t.caveats(r)
	t.paragraph("  ", r.advice())
}

// staleReadsChecker is the name of the checker of reads that may be stale.
const staleReadsChecker = "reads"

// advice returns a possible cause of the findings besides a bug in the store, or "". Following the
// advice could hide a real bug, so reports show the findings first.
func (r *Report) advice() string {
	if text := r.redirectAdvice(); text != "" {
		return text
	}
	syncfsUnseen := slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.SyncfsUnseen })
	if r.Verdict == check.Invalid && syncfsUnseen {
		return "On this machine raftcheck cannot see calls of sync and syncfs; " +
			"see docs/reference/FAULTS.md. If the store relies on them, a power failure discarded " +
			"data that it had synced, and the finding is not a bug in the store."
	}
	if r.KeptReads == "" || r.Planted != "" { // the stale reads of a control are deliberate
		return strings.Join(r.UnsetKeys, " ")
	}
	advice := "pass --reads " + r.KeptReads
	if !r.Imported {
		advice += fmt.Sprintf(", or add \"reads: %s\" to the system file", r.KeptReads)
	}
	return fmt.Sprintf("Only stale reads broke promises. That is a bug if the store promises "+
		"linearizable reads. If it promises only %s reads, %s.", r.KeptReads, advice)
}

// describeLongestOutage describes the longest outage of the whole cluster. It returns "" if a
// checker found an outage. That finding may be about a much longer outage of one function or one
// node, and the two durations would seem to contradict each other.
func (r *Report) describeLongestOutage() string {
	isOutage := func(f finding) bool { return cause.IsOutage(f.Class) }
	if r.Figures.Unavailable.Length() == 0 || slices.ContainsFunc(r.findings(), isOutage) {
		return ""
	}
	return "longest: " + r.Figures.longestOutage()
}

// factIndent is the width of a fact's label, in columns.
const factIndent = 12

// fact writes a labelled line, unless s is empty.
func (t *textWriter) fact(label, s string) {
	if s != "" {
		t.linef("  %-*s%s", factIndent-2, label, s)
	}
}

// wrappedFact writes a fact that may need several lines.
func (t *textWriter) wrappedFact(label, text string) {
	for _, line := range phrase.Wrap(render.ForTerminal(text), t.proseWidth-factIndent) {
		t.fact(label, render.EscapeCICommands(line))
		label = ""
	}
}

// failures writes the first failure with its evidence, and the headlines of the other failures.
func (t *textWriter) failures(r *Report, all []shownFailure) {
	f := all[0].finding
	t.finding(r, f)
	if cause.IsOutage(f.Class) { // logs explain an outage better than failed operations do
		t.mergedLog(r.mergedLog, summaryRows)
	} else if excerpt := r.excerptOf(f); excerpt != nil {
		t.timeline(excerpt, f, r, summaryRows)
	}
	t.line("")
	for _, fact := range all[0].facts() {
		t.wrappedFact(fact.Name, fact.Value)
	}
	for _, other := range all[1:] {
		t.wrappedFact("also", other.Title+". "+other.Summary())
		for _, fact := range other.facts() {
			t.wrappedFact("", fact.Name+": "+fact.Value)
		}
		if other.Known == "" {
			t.fact("", render.Copyable(other.Replay))
		}
	}
	t.wrappedFact("broken", brokenPromises(r))
}

// reasons says why a run is not valid, between empty lines.
func (t *textWriter) reasons(r *Report) {
	t.line("")
	why := VerdictReasons(r)
	if OutcomeOf(r) == failure.Valid || len(why) == 0 {
		return
	}
	for _, reason := range truncateList(why, summaryReasons) {
		t.linesWithQuotes("  ", strings.Split(reason, "\n"))
	}
	t.line("")
}

// countPromises counts the promises by verdict, the worst first.
func countPromises(rows []check.Result) string {
	words := []struct {
		validity check.Validity
		waived   bool
		word     string
	}{
		{check.Invalid, false, "BROKEN"},
		{check.Unknown, false, "undecided"},
		{check.Valid, false, "kept"},
		{check.NotObservable, true, "waived"},
		{check.NotObservable, false, "not observable"},
	}
	var parts []string
	for _, w := range words {
		n := 0
		for _, row := range rows {
			if waived := row.Waived != ""; row.Validity == w.validity && waived == w.waived {
				n++
			}
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, w.word))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "none was checked")
}

// countFaults summarizes the faults in one line, the most frequent first. If there are too many
// kinds for a line, it counts faults with a common prefix together, as in "disk-*".
func (t *textWriter) countFaults(counts []FaultCount) string {
	skipped := 0
	for _, c := range counts {
		skipped += c.Skipped
	}
	suffix := ""
	if skipped > 0 {
		suffix = fmt.Sprintf("; %d skipped", skipped)
	}
	fullName := func(name string) string { return name }
	line := cmp.Or(countInstalled(counts, fullName), "none") + suffix
	if len(line) <= t.proseWidth-factIndent {
		return line
	}
	families := map[string]int{}
	for _, c := range counts {
		family, _, _ := strings.Cut(c.Name, "-")
		families[family]++
	}
	return countInstalled(counts, func(name string) string {
		if family, _, _ := strings.Cut(name, "-"); families[family] > 1 {
			return family + "-*"
		}
		return name
	}) + suffix
}

// untriedFaults says how many kinds of fault the run was meant to inject but never tried. It
// returns "" if the run tried every kind.
func untriedFaults(r *Report) string {
	missing := slices.DeleteFunc(slices.Clone(r.Run.Faults), func(name string) bool {
		return slices.ContainsFunc(r.Figures.Faults, func(c FaultCount) bool { return c.Name == name })
	})
	switch len(missing) {
	case 0:
		return ""
	case 1:
		return "; no time to inject " + render.ForTerminal(missing[0])
	}
	return fmt.Sprintf("; no time to inject %d other faults", len(missing))
}

// countInstalled counts the faults that took effect, grouped by the result of name.
func countInstalled(counts []FaultCount, name func(string) string) string {
	byGroup := map[string]int{}
	for _, c := range counts {
		if n := c.Installed + c.Indeterminate; n > 0 {
			byGroup[name(c.Name)] += n
		}
	}
	names := collect.SortedKeys(byGroup)
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(byGroup[b], byGroup[a]) })
	for i, name := range names {
		names[i] = render.ForTerminal(name)
		if byGroup[name] > 1 {
			names[i] += fmt.Sprintf(" x%d", byGroup[name])
		}
	}
	return render.List(names)
}
