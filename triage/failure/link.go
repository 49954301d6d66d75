package failure

import (
	"path"
	"regexp"
)

// PageOf returns the link to the page of a run, given the link to its directory.
func PageOf(link string) string {
	if link == "" {
		return ""
	}
	return path.Join(link, "report.html")
}

// PageOfProblem returns the link to the finding in the page of a run, given the link to its
// directory.
func PageOfProblem(p *Problem, dir string) string {
	page := PageOf(dir)
	if page == "" || p.Outcome != Invalid {
		return page
	}
	return page + "#" + Anchor(p.Checker, p.Class)
}

// Anchor names the first finding of a class in the page of a run.
func Anchor(checker, class string) string {
	return nonAlphanumeric.ReplaceAllString(checker+" "+class, "-")
}

var nonAlphanumeric = regexp.MustCompile("[^a-zA-Z0-9]")

// BugReportOf returns the link to the Markdown report of a run, given the link to its directory.
func BugReportOf(link string) string {
	if link == "" {
		return ""
	}
	return path.Join(link, "report.md")
}
