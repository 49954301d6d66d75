package suite

import (
	_ "embed"
	"html/template"
	"io"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
)

//go:embed suite.html
var suiteHTML string

// suitePage is the data of the template of the suite's page.
type suitePage struct {
	*Suite
	Table  *NightTable
	Latest []Night
	Lines  []SuiteRun
	Grid   *scenarioGrid
}

// WriteHTML writes a page about all runs of the suite, with links to their own pages.
func (s *Suite) WriteHTML(w io.Writer) error {
	return render.RenderPage(w, template.FuncMap{
		"about": (*Suite).describe, "failing": (*Suite).failing, "brief": (*SuiteRun).brief,
		"pageOf": runreport.PageOf, "cells": cellsOf, "news": (*Failure).news,
		"newSymptoms": func(f *Failure) []newSymptom { return f.newSymptoms },
	}, &suitePage{s, NewNightTable(s), s.latestNights(), s.worstFirst(), gridOf(s.Scenarios)},
		NightsHTML, scenariosHTML, suiteHTML)
}

// PageOf returns the link to the page of a run, by its name.
func (p *suitePage) PageOf(run string) string {
	for _, r := range p.Runs {
		if r.Name == run {
			return runreport.PageOf(r.Link)
		}
	}
	return ""
}

// Tone returns the class of the failure in the style sheet.
func (f *Failure) Tone() string {
	switch {
	case f.State == Fixed:
		return "valid"
	case f.State == Unseen, f.Known != "":
		return "unseen"
	}
	class, _ := render.Tone(f.Outcome)
	return class
}
