package suitereport

import (
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// listedFailure is a failure, with the methods that describe it in reports.
type listedFailure struct {
	night.Failure
	// Others are listed below it, since they probably have the same cause; see [byBug].
	Others []listedFailure
}

// byBug returns one entry for each [night.Bug] among the failures.
func byBug(failures []listedFailure) (entries []listedFailure) {
	var all []night.Failure
	for _, f := range failures {
		all = append(all, f.Failure)
	}
	for _, b := range night.Bugs(all) {
		entry := listedFailure{Failure: b.Failure}
		for _, f := range b.Others {
			entry.Others = append(entry.Others, listedFailure{Failure: f})
		}
		entries = append(entries, entry)
	}
	return entries
}

// otherNames names f.Others in a sentence, or returns "".
func (f *listedFailure) otherNames() string {
	var names []string
	for _, other := range f.Others {
		names = append(names, other.DisplayName())
	}
	return render.Prefixed("Probably the same bug: ", strings.Join(names, "; "))
}

// maxStoryLines bounds the stories that a summary shows.
const maxStoryLines = 20

// Story returns the lines of the failure's story, if that is short and has failed in a replay.
func (f *listedFailure) Story() (lines []string) {
	p := f.openPlan()
	if p == nil || p.ReplaysFailed == 0 || strings.Count(p.Story, "\n") > maxStoryLines {
		return nil
	}
	for line := range strings.Lines(p.Story) {
		lines = append(lines, render.OneLine(strings.TrimSpace(line)))
	}
	return lines
}

// listedFailures returns the [night.Results.Failures].
func (s *Suite) listedFailures() (all []listedFailure) {
	for _, f := range s.Failures() {
		all = append(all, listedFailure{Failure: f})
	}
	return all
}

// section is a section of the summary: failures with the same state.
type section struct {
	Title    string
	Failures []listedFailure
}

// sections sorts the failures into the sections of the summary.
func (s *Suite) sections() []section {
	lastNightSuffix := ""
	if len(s.Nights) > 0 {
		lastNightSuffix = " (" + s.Nights[0].Began.UTC().Format("2006-01-02 15:04") + " UTC)"
	}
	const (
		firstNight = iota
		newFailure
		returned
		newSymptom
		stillFailing
		fixed
		notSeen
		unresolved
		harnessFailure
	)
	all := []section{
		firstNight:     {Title: "Failing; no earlier night to compare with"},
		newFailure:     {Title: "New since last night" + lastNightSuffix},
		returned:       {Title: "Back again after a fix"},
		newSymptom:     {Title: "Still failing, with a new finding"},
		stillFailing:   {Title: "Still failing"},
		fixed:          {Title: "Fixed"},
		notSeen:        {Title: "Not seen tonight, possibly by chance"},
		unresolved:     {Title: "Not seen tonight, but not shown to be fixed"},
		harnessFailure: {Title: "Runs that raftcheck could not complete"},
	}
	byState := map[night.State]int{"": firstNight, night.New: newFailure, backAgain: returned,
		night.Still: stillFailing, night.Fixed: fixed, night.Unseen: notSeen}
	for _, f := range s.listedFailures() {
		sectionIndex := byState[f.shownState()]
		switch {
		case f.Outcome == failure.Failed:
			sectionIndex = harnessFailure
		case f.IsUnresolved():
			sectionIndex = unresolved
		case len(f.Details().NewSymptoms) > 0:
			sectionIndex = newSymptom
		}
		all[sectionIndex].Failures = append(all[sectionIndex].Failures, f)
	}
	return slices.DeleteFunc(all, func(c section) bool { return len(c.Failures) == 0 })
}

// openFailures returns the failures that occurred tonight, and the earlier failures whose fix still
// needs proof, the worst first.
func (s *Suite) openFailures() []listedFailure {
	return slices.DeleteFunc(s.listedFailures(), func(f listedFailure) bool {
		return len(f.Runs) == 0 && !f.IsUnresolved()
	})
}

// ID returns the anchor of the failure on the page of the suite.
func (f *listedFailure) ID() string {
	h := fnv.New32a()
	_, _ = io.WriteString(h, f.System+"\n"+f.Title.String()+"\n"+string(f.Outcome)) // it never fails
	return fmt.Sprintf("f%08x", h.Sum32())
}

// Page returns the link to the finding on the page of the failure's example run.
func (f *listedFailure) Page() string { return failure.PageOfProblem(&f.Problem, f.Link) }

// reproduceCommand returns the command that reproduces the failure, with its label. Its value may
// be empty.
func (f *listedFailure) reproduceCommand() render.Fact {
	if p := f.Details().Plan; f.IsUnresolved() && p.File != "" && p.Blocked == "" {
		command := "raftcheck replay " + shell.Quote(p.File)
		for _, arg := range p.ReplayFlags {
			command += " " + shell.Quote(arg)
		}
		return render.Fact{"replay", command}
	}
	if f.Replay != "" && f.Outcome == failure.Invalid { // the run may have other failures too
		return render.Fact{"replay", f.Replay + " " + failure.Flag(f.Problem.Failure())}
	}
	return commandOf(f.Replay, f.Repeat)
}

// commandOf returns the command that replays a run, or else the command that makes a similar run.
func commandOf(replay, rerun string) render.Fact {
	if replay == "" {
		return render.Fact{"rerun", rerun}
	}
	return render.Fact{"replay", replay}
}

// bugReportPath returns the path of the Markdown bug report in dir, the directory of the failure's
// example run. It returns "" unless the failure is a new violation that no known issue explains. On
// the first night every failure counts as new.
func (f *listedFailure) bugReportPath(dir string) string {
	isNew := f.State == night.New || f.State == ""
	if f.Outcome != failure.Invalid || f.Known != "" || !isNew {
		return ""
	}
	return failure.BugReportOf(dir)
}

// NewsLine counts the new, remaining and fixed failures in one line.
func (s *Suite) NewsLine() string {
	if len(s.Nights) == 0 {
		return ""
	}
	count, withNewSymptom, known := map[night.State]int{}, 0, 0
	for _, f := range s.listedFailures() {
		count[f.shownState()]++
		if len(f.Details().NewSymptoms) > 0 {
			withNewSymptom++
		}
		if f.Known != "" {
			known++
		}
	}
	text := fmt.Sprintf("%d new since last night, %d still failing", count[night.New],
		count[night.Still])
	if withNewSymptom > 0 {
		text += fmt.Sprintf(" (%d with a new finding)", withNewSymptom)
	}
	if n := count[backAgain]; n > 0 {
		text += fmt.Sprintf(", %d %s", n, backAgain)
	}
	text += fmt.Sprintf(", %d fixed", count[night.Fixed])
	if n := count[night.Unseen]; n > 0 {
		text += fmt.Sprintf(", %d not seen", n)
	}
	return text + render.FormatNonZero(known, "; %d of these known")
}

// Facts says how often the failure occurred, since which night, build and commit, what may
// cause it, who is responsible for it, and which of its symptoms are new.
func (f *listedFailure) Facts() string {
	var newSymptoms []string
	for _, symptom := range f.Details().NewSymptoms {
		newSymptoms = append(newSymptoms, symptom.Example.Name)
	}
	return f.describeOccurrences() + render.Prefixed("; first bad commit ", f.Commit) +
		render.Prefixed("; in some runs it follows from: ", f.Details().PossibleCause) +
		render.Prefixed("; probably the same as: ", f.Details().ProbablySameAs) +
		render.Prefixed("; owner: ", f.Owner) +
		render.Prefixed("; new "+render.Plural(len(newSymptoms), "finding")+": ",
			strings.Join(newSymptoms, ", "))
}

// backAgain is how reports show the state [night.New] of a failure that had been fixed.
const backAgain night.State = "back again"

func (f *listedFailure) shownState() night.State {
	if f.State == night.New && !f.Last.IsZero() {
		return backAgain
	}
	return f.State
}

// qualifiedName returns the display name, and what is special about the failure tonight.
func (f *listedFailure) qualifiedName() string {
	switch {
	case f.IsUnresolved():
		return f.DisplayName() + " (not seen tonight, but may not be fixed)"
	case f.newLabel() != "":
		return f.DisplayName() + " (" + f.newLabel() + ")"
	}
	return f.DisplayName()
}

// newLabel returns a label if the failure or one of its symptoms is new tonight, and otherwise "".
func (f *listedFailure) newLabel() string {
	switch {
	case f.State == night.New:
		return string(f.shownState())
	case len(f.Details().NewSymptoms) > 0:
		return "new finding"
	}
	return ""
}

// describeOccurrences says in how many of tonight's runs the failure occurred, and when it was
// first or last seen.
func (f *listedFailure) describeOccurrences() string {
	day := func(t time.Time) string { return t.UTC().Format(time.DateOnly) }
	inBuild := func(build string) string { return render.Prefixed(" in build ", build) }
	runs, tonight := phrase.Count(f.Ran, "run"), &f.Details().Nights[0]
	switch {
	case f.Details().Plan != nil && len(f.Runs) == 0:
		return f.describeAbsence()
	case f.State == night.Unseen && f.Ran == 0:
		return "no run tonight could have shown it; last seen on " + day(f.Last)
	case f.State == night.Fixed:
		return fmt.Sprintf("absent from %s%s; last seen on %s%s", runs, inBuild(f.Build), day(f.Last),
			inBuild(f.LastBuild))
	case f.State == night.Unseen && !tonight.HasMatrix:
		return runs + " did not show the failure, but it has no saved plan, " +
			"and a search can miss it; last seen on " + day(f.Last)
	case f.State == night.Unseen && f.Details().Proof.VoidPasses() > 0:
		return "absent from " + runs + ", though the build is the same; last seen on " + day(f.Last)
	case f.State == night.Unseen && f.Details().Proof.Needed == 0:
		return "absent from " + runs + ", but its rate is not known; last seen on " + day(f.Last)
	case f.State == night.Unseen:
		return fmt.Sprintf("absent from %s, which happens by chance in %.0f %% of such nights; "+
			"last seen on %s", runs, max(100*f.Chance, 1), day(f.Last))
	}
	text := "seen in " + describeRates(tonight)
	switch {
	case f.shownState() == backAgain:
		text += "; back again" + inBuild(f.SinceBuild) + ", last seen on " + day(f.Last)
	case f.State != night.New && !f.First.IsZero():
		text += "; first seen on " + day(f.First) + inBuild(f.SinceBuild)
	default:
		text += render.Prefixed("; first seen", inBuild(f.SinceBuild))
	}
	if f.SameBuild {
		text += "; that build did not show it on an earlier night"
	} else if f.SinceBuild != "" && f.GoodBuild == "" {
		text += "; older builds may have the bug too"
	}
	if f.Details().GoodBuildFailed {
		return text + "; last good build for this failure: " + f.GoodBuild
	}
	return text + render.Prefixed("; last good build ", f.GoodBuild)
}

// describeRates says in how many runs of a night a failure occurred.
func describeRates(n *night.NightRates) string {
	inRuns, inReplays := n.Runs, n.Replays
	runs := fmt.Sprintf("%d of %s", inRuns.Failed, phrase.Count(inRuns.Runs, "run"))
	if n.HasMatrix {
		runs += " of the affected combinations"
	} else if n.HasOtherGroups {
		runs += " of its search"
	}
	replays := fmt.Sprintf("%d of %s", inReplays.Failed, phrase.Count(inReplays.Runs, "replay"))
	switch {
	case inReplays.Runs == 0:
		return runs
	case inRuns.Runs == 0:
		return replays
	}
	return fmt.Sprintf("%s (and in %s)", runs, replays)
}

// Label returns the outcome of the failure as tables show it.
func (f *listedFailure) Label() string {
	switch {
	case f.IsUnresolved():
		return failure.Unknown.String()
	case f.State == night.Fixed || f.State == night.Unseen:
		return string(f.State)
	case f.Known != "":
		return failure.Known.String()
	}
	return f.Outcome.String()
}

// Examples returns the names of up to five runs that showed the failure, in addition to its example
// run. Further runs, and runs whose directories were deleted, are counted in a final "and N more".
func (f *listedFailure) Examples() []string {
	savedRuns := len(f.Runs) - f.Details().Removed
	if savedRuns < 2 {
		return nil
	}
	rest := f.Runs[1:]
	limit := min(savedRuns-1, 5)
	if len(rest) <= limit {
		return rest
	}
	return append(rest[:limit:limit], fmt.Sprintf("and %d more", len(rest)-limit))
}
