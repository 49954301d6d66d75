package suitereport

import (
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// section is a section of the summary: failures with the same state.
type section struct {
	Title    string
	Failures []Failure
}

// sections sorts the failures into the sections of the summary.
func (s *Suite) sections() []section {
	last := ""
	if len(s.Nights) > 0 {
		last = " (" + s.Nights[0].Began.UTC().Format("2006-01-02 15:04") + " UTC)"
	}
	all := []section{{Title: "Failing; no earlier night to compare with"},
		{Title: "New since last night" + last}, {Title: "Still failing, with a new symptom"},
		{Title: "Still failing"}, {Title: "Fixed"}, {Title: "Not seen tonight, possibly by chance"},
		{Title: "Not seen tonight, but not shown to be fixed"},
		{Title: "Runs that raftcheck could not complete"}}
	for _, f := range s.Sum() {
		at := map[night.State]int{"": 0, night.New: 1, night.Still: 3, night.Fixed: 4,
			night.Unseen: 5}[f.State]
		switch {
		case f.Outcome == failure.Failed:
			at = 7
		case f.isUnresolved():
			at = 6
		case len(f.tracked().NewSymptoms) > 0:
			at = 2
		}
		all[at].Failures = append(all[at].Failures, f)
	}
	return slices.DeleteFunc(all, func(c section) bool { return len(c.Failures) == 0 })
}

// failing returns the failures that occurred tonight or leave the night unknown, the worst first.
func (s *Suite) failing() []Failure {
	return slices.DeleteFunc(s.Sum(), func(f Failure) bool {
		return len(f.Runs) == 0 && !f.isUnresolved()
	})
}

// ID returns the anchor of the failure on the page of the suite.
func (f *Failure) ID() string {
	h := fnv.New32a()
	_, _ = io.WriteString(h, f.System+"\n"+f.Title+"\n"+string(f.Outcome)) // it never fails
	return fmt.Sprintf("f%08x", h.Sum32())
}

// Page returns the link to the finding in the run that is the easiest to understand.
func (f *Failure) Page() string { return failure.PageOfProblem(&f.Problem, f.Link) }

// command returns the command that reproduces the failure, with its label. Its value may be empty.
func (f *Failure) command() render.Fact {
	if p := f.tracked().Plan; f.isUnresolved() && p.File != "" && p.Blocked == "" {
		return render.Fact{"replay", "raftcheck replay " + shell.Quote(p.File)}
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

// bugReport returns the path of the Markdown report of a new failure, given the path of the
// directory of its example. Without earlier nights every failure is new. It returns "" for any
// other failure.
func (f *Failure) bugReport(dir string) string {
	if f.Outcome != failure.Invalid || f.Known != "" || f.State != night.New && f.State != "" {
		return ""
	}
	return failure.BugReportOf(dir)
}

// NewsLine counts the new, remaining and fixed failures in one line.
func (s *Suite) NewsLine() string {
	if len(s.Nights) == 0 {
		return ""
	}
	count, changed := map[night.State]int{}, 0
	for _, f := range s.Sum() {
		count[f.State]++
		changed += min(len(f.tracked().NewSymptoms), 1)
	}
	text := fmt.Sprintf("%d new since last night, %d still failing", count[night.New],
		count[night.Still])
	if changed > 0 {
		text += fmt.Sprintf(" (%d with a new symptom)", changed)
	}
	text += fmt.Sprintf(", %d fixed", count[night.Fixed])
	if n := count[night.Unseen]; n > 0 {
		text += fmt.Sprintf(", %d not seen", n)
	}
	return text
}

// Facts says how often the failure occurred, since which night, build and commit, who is
// responsible for it, and which of its symptoms are new.
func (f *Failure) Facts() string {
	var fresh []string
	for _, symptom := range f.tracked().NewSymptoms {
		fresh = append(fresh, symptom.Example.Name)
	}
	return f.describeOccurrences() + render.Prefixed("; first bad commit ", f.Commit) +
		render.Prefixed("; owner: ", f.Owner) +
		render.Prefixed("; new "+render.Plural(len(fresh), "symptom")+": ", strings.Join(fresh, ", "))
}

// news returns the words that mark a failure as news, or "".
func (f *Failure) news() string {
	switch {
	case f.State == night.New:
		return string(night.New)
	case len(f.tracked().NewSymptoms) > 0:
		return "new symptom"
	}
	return ""
}

func (f *Failure) describeOccurrences() string {
	day := func(t time.Time) string { return t.UTC().Format(time.DateOnly) }
	in := func(build string) string { return render.Prefixed(" in build ", build) }
	switch {
	case f.tracked().Plan != nil && len(f.Runs) == 0:
		return f.describeAbsence()
	case f.State == night.Unseen && f.Ran == 0:
		return "no run tonight could have shown it; last seen on " + day(f.Last)
	case f.State == night.Fixed:
		return fmt.Sprintf("absent from %d %s%s; last seen on %s%s", f.Ran,
			render.Plural(f.Ran, "run"),
			in(f.Build), day(f.Last), in(f.LastBuild))
	case f.State == night.Unseen && len(f.tracked().Nights) > 0 &&
		f.tracked().Nights[0].Grid().Ran == 0:
		return phrase.Count(f.Ran, "run") + " did not show the failure, but it has no saved plan, " +
			"and a search can miss it; last seen on " + day(f.Last)
	case f.State == night.Unseen && f.Chance < night.ChanceLimit:
		return fmt.Sprintf("absent from %d %s, though the build is the same; last seen on %s", f.Ran,
			render.Plural(f.Ran, "run"), day(f.Last))
	case f.State == night.Unseen:
		return fmt.Sprintf("absent from %d %s, which happens by chance in %.0f %% of such nights; "+
			"last seen on %s", f.Ran, render.Plural(f.Ran, "run"), 100*f.Chance, day(f.Last))
	}
	text := fmt.Sprintf("%d of %s", f.Shown, phrase.Count(f.Ran, "run"))
	if len(f.tracked().Nights) > 0 { // a failure that was read from a file has none
		text = f.tracked().Nights[0].Describe()
	}
	text = "seen in " + text
	switch {
	case f.State == night.New && !f.Last.IsZero():
		text += "; back again" + in(f.SinceBuild) + ", last seen on " + day(f.Last)
	case f.State != night.New && !f.First.IsZero():
		text += "; first seen on " + day(f.First) + in(f.SinceBuild)
	default:
		text += render.Prefixed("; first seen", in(f.SinceBuild))
	}
	if f.SameBuild {
		text += "; that build did not show it on an earlier night"
	} else if f.SinceBuild != "" && f.GoodBuild == "" {
		text += "; older builds may have the bug too"
	}
	if f.tracked().GoodBuildFailed {
		return text + "; last good build for this failure: " + f.GoodBuild
	}
	return text + render.Prefixed("; last good build ", f.GoodBuild)
}

// Label returns the outcome of the failure as tables show it.
func (f *Failure) Label() string {
	switch {
	case f.isUnresolved():
		return failure.Unknown.String()
	case f.State == night.Fixed || f.State == night.Unseen:
		return string(f.State)
	case f.Known != "":
		return failure.Known.String()
	}
	return f.Outcome.String()
}

// Examples returns the other runs in which the failure occurred, up to a limit. It names only runs
// that were kept.
func (f *Failure) Examples() []string {
	kept := len(f.Runs) - f.tracked().Removed
	if kept < 2 {
		return nil
	}
	rest := f.Runs[1:]
	most := min(kept-1, 5)
	if len(rest) <= most {
		return rest
	}
	return append(rest[:most:most], fmt.Sprintf("and %d more", len(rest)-most))
}
