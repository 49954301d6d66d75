package suitereport

import (
	_ "embed"
	"html/template"
	"io"

	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

//go:embed suite.html
var suiteHTML string

//go:embed failure.html
var failureHTML string

//go:embed coverage.html
var coverageHTML string

// suitePage is the data of the template of the suite's page.
type suitePage struct {
	*Suite
	Table        *NightTable
	LatestNights []night.Night
	Lines        []*night.Line
	Grid         *scenarioGrid
	// Verdict and NewsLine cache [Suite.Judge] and [Suite.NewsLine], which scan all runs.
	Verdict  failure.Outcome
	NewsLine string
}

// WriteHTML writes a page about all runs of the suite, with links to their own pages.
func (s *Suite) WriteHTML(w io.Writer) error {
	page := &suitePage{s, NewNightTable(s), s.latestNights(), s.linesWorstFirst(), gridOf(s.Scenarios),
		s.Judge(), s.NewsLine()}
	return render.RenderPage(w, template.FuncMap{
		"about":          (*Suite).describe,
		"headline":       (*Suite).headline,
		"names":          (*Suite).namesLine,
		"splitNote":      splitNote,
		"changes":        (*Suite).setupChanges,
		"actionable":     (*Suite).actionableFailures,
		"accepted":       (*Suite).acceptedFailures,
		"sentence":       sentence,
		"describeResult": describeResult,
		"headlineOf":     headlineOf,
		"pageOf":         failure.PageOf,
		"pageOfRun":      page.PageOf,
		"name":           (*listedFailure).DisplayName,
		"tracking":       (*listedFailure).Details,
		"state":          (*listedFailure).shownState,
		"verdictWord":    verdictWord,
		"toDo":           (*listedFailure).toDo,
		"command":        (*listedFailure).reproduceCommand,
		"bugReport":      (*listedFailure).bugReportPath,
		"newLabel":       (*listedFailure).newLabel,
		"plan":           (*listedFailure).openPlan,
		"closeCommand":   (*listedFailure).closeCommand,
		"needsLongProof": (*listedFailure).needsLongProof,
		"cells":          cellsOf,
		"testedFacts":    (*Suite).testedFacts,
		"groups":         groupTestedFacts,
		"result":         controlLabel,
		"cpuTable":       cpuTableOf,
		"runName":        page.runName,
		"exampleName":    (*listedFailure).runName,
		"listedSets": func(f *listedFailure) []night.FindingSet {
			listed, _ := f.splitFindingSets()
			return listed
		},
		"otherSets": func(f *listedFailure) []night.FindingSet {
			_, rest := f.splitFindingSets()
			return rest
		},
	}, page, NightsHTML, scenariosHTML, coverageHTML, cpuHTML, failureHTML, suiteHTML)
}

// PageOf returns the link to the page of a run, by its name.
func (p *suitePage) PageOf(run string) string {
	for _, r := range p.Runs {
		if r.Name == run {
			return failure.PageOf(r.Link)
		}
	}
	return ""
}

// runName returns the display name of a run, by its name.
func (p *suitePage) runName(name string) string {
	for i := range p.Runs {
		if p.Runs[i].Name == name {
			return night.DisplayNameOfRun(&p.Runs[i])
		}
	}
	return name
}

// Tone returns the CSS class that colours the failure.
func (f *listedFailure) Tone() string {
	switch {
	case f.State == night.Fixed:
		return "valid"
	case f.IsUnresolved():
		return "unknown"
	case f.State == night.Unseen, f.Known != "":
		return "unseen"
	}
	class, _ := render.Style(f.Outcome)
	return class
}
