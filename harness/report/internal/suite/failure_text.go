package suite

import (
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/internal/failure"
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
	all := []section{{Title: "Failing; no earlier night is known"},
		{Title: "New since last night" + last}, {Title: "Still failing, with a new symptom"},
		{Title: "Still failing"}, {Title: "Fixed"}, {Title: "Not seen tonight, which may be chance"},
		{Title: "Not seen tonight, but not shown to be fixed"},
		{Title: "Runs that raftcheck could not complete"}}
	for _, f := range s.Sum() {
		at := map[State]int{"": 0, New: 1, Still: 3, Fixed: 4, Unseen: 5}[f.State]
		switch {
		case f.Outcome == failure.Failed:
			at = 7
		case f.isUnresolved():
			at = 6
		case len(f.newSymptoms) > 0:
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

// Name returns the system and the title.
func (f *Failure) Name() string {
	if f.System == "" {
		return f.Title
	}
	return f.System + ": " + f.Title
}

// Page returns the link to the finding in the run that is the easiest to understand.
func (f *Failure) Page() string { return runreport.ProblemLink(&f.Problem, f.Link) }

// NewsLine counts the new, remaining and fixed failures in one line.
func (s *Suite) NewsLine() string {
	if len(s.Nights) == 0 {
		return ""
	}
	count, changed := map[State]int{}, 0
	for _, f := range s.Sum() {
		count[f.State]++
		changed += min(len(f.newSymptoms), 1)
	}
	text := fmt.Sprintf("%d new since last night, %d still failing", count[New], count[Still])
	if changed > 0 {
		text += fmt.Sprintf(" (%d with a new symptom)", changed)
	}
	text += fmt.Sprintf(", %d fixed", count[Fixed])
	if n := count[Unseen]; n > 0 {
		text += fmt.Sprintf(", %d not seen", n)
	}
	return text
}

// Facts says how often the failure occurred, since which night, build and commit, who is
// responsible for it, and which of its symptoms are new.
func (f *Failure) Facts() string {
	var fresh []string
	for _, symptom := range f.newSymptoms {
		fresh = append(fresh, symptom.Name)
	}
	return f.describeOccurrences() + render.Prefixed("; first bad commit ", f.Commit) +
		render.Prefixed("; for ", f.Owner) +
		render.Prefixed("; new "+render.Plural(len(fresh), "symptom")+": ", strings.Join(fresh, ", "))
}

// news returns the words that mark a failure as news, or "".
func (f *Failure) news() string {
	switch {
	case f.State == New:
		return string(New)
	case len(f.newSymptoms) > 0:
		return "new symptom"
	}
	return ""
}

func (f *Failure) describeOccurrences() string {
	day := func(t time.Time) string { return t.UTC().Format(time.DateOnly) }
	in := func(build string) string { return render.Prefixed(" in build ", build) }
	switch {
	case f.plan != nil && len(f.Runs) == 0:
		return f.describeAbsence()
	case f.State == Unseen && f.Ran == 0:
		return "none of its runs was made; it last showed on " + day(f.Last)
	case f.State == Fixed:
		return fmt.Sprintf("%d %s without it%s; it last showed on %s%s", f.Ran,
			render.Plural(f.Ran, "run"),
			in(f.Build), day(f.Last), in(f.LastBuild))
	case f.State == Unseen && len(f.nights) > 0 && f.nights[0].grid().ran == 0:
		return countOf(f.Ran, "run") + " without it, but a search may miss it, and it has no saved " +
			"plan; it last showed on " + day(f.Last)
	case f.State == Unseen && f.Chance < chanceLimit:
		return fmt.Sprintf("%d %s without it, though the build is the same; it last showed on %s", f.Ran,
			render.Plural(f.Ran, "run"), day(f.Last))
	case f.State == Unseen:
		return fmt.Sprintf("%d %s without it, which happens by chance in %.0f %% of such nights; "+
			"it last showed on %s", f.Ran, render.Plural(f.Ran, "run"), 100*f.Chance, day(f.Last))
	}
	text := fmt.Sprintf("%d of %d %s", f.Shown, f.Ran, render.Plural(f.Ran, "run"))
	if len(f.nights) > 0 { // a failure that was read from a file has none
		text = f.nights[0].describe()
	}
	var since []string
	switch {
	case f.State == New && !f.Last.IsZero():
		text += ", back again: it last showed on " + day(f.Last)
	case f.State != New && !f.First.IsZero():
		since = append(since, day(f.First))
	}
	if f.SinceBuild != "" && f.GoodBuild != "" {
		since = append(since, "build "+f.SinceBuild)
	}
	text += render.Prefixed(", since ", strings.Join(since, " and "))
	if f.SameBuild {
		text += "; build " + f.SinceBuild + " did not show it before"
	} else if f.SinceBuild != "" && f.GoodBuild == "" {
		text += "; first seen in build " + f.SinceBuild + ", but it may be older"
	}
	if f.goodBuildFailed {
		return text + "; last good build for this failure: " + f.GoodBuild
	}
	return text + render.Prefixed("; last good build ", f.GoodBuild)
}

// Label returns the outcome of the failure as tables show it.
func (f *Failure) Label() string {
	switch {
	case f.isUnresolved():
		return failure.Unknown.String()
	case f.State == Fixed || f.State == Unseen:
		return string(f.State)
	case f.Known != "":
		return failure.Known.String()
	}
	return f.Outcome.String()
}

// Examples returns the other runs in which the failure occurred, up to a limit. It names only runs
// that were kept.
func (f *Failure) Examples() []string {
	kept := len(f.Runs) - f.removed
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
