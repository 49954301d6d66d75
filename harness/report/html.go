package report

import (
	"crypto/sha256"
	_ "embed" // for the parts of the page
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"path"
	"strings"
)

// The parts of the page. Only they are inserted without escaping.
var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string
	//go:embed page.js
	pageJS string
)

// WriteHTML writes the report as one self-contained page: it loads no other file, from disk or
// network. Everything that comes from the run is escaped, and the policy of the page forbids all
// scripts but its own.
func (r *Report) WriteHTML(w io.Writer) error {
	return renderPage(w, pageHTML, newPage(r))
}

// renderPage writes a page. All templates have the same functions.
func renderPage(w io.Writer, html string, data any) error {
	t, err := template.New("page").Funcs(template.FuncMap{
		"clock": clock, "human": human, "list": list, "sentences": sentences, "word": Word,
		"name": name, "details": details, "explained": explained, "facts": facts,
		"headline": (*Report).headline, "timesNote": (*Figures).timesNote,
		"overall": (*Figures).facts, "operations": operationTable, "used": usageTable,
		"injected": faultTable, "plan": planText, "pageOf": pageOf, "brief": (*SuiteRun).brief,
		"cells": cellsOf, "failing": (*Suite).failing, "outcome": (*Report).outcome,
		"about":   func(of interface{ about() string }) string { return of.about() },
		"css":     func() template.CSS { return template.CSS(pageCSS) },
		"js":      func() template.JS { return template.JS(pageJS) },
		"hash":    scriptHash,
		"pct":     func(at float64) float64 { return at * chartHigh / 100 },
		"tone":    func(of fmt.Stringer) string { class, _ := tone(of); return class },
		"mark":    func(of fmt.Stringer) string { _, mark := tone(of); return mark },
		"verdict": func(word string) Outcome { return Outcome(strings.ToLower(word)) },
	}).Parse(nightsHTML)
	if err == nil {
		t, err = t.Parse(html)
	}
	if err != nil {
		return fmt.Errorf("parse the page: %w", err)
	}
	if err := t.Execute(w, data); err != nil {
		return fmt.Errorf("render the page: %w", err)
	}
	return nil
}

// scriptHash returns the hash by which the content security policy allows the script of the page.
func scriptHash() string {
	sum := sha256.Sum256([]byte(pageJS))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

//go:embed suite.html
var suiteHTML string

// suitePage is the data of the template of the suite's page.
type suitePage struct {
	*Suite
	Table  *nightTable
	Latest []Night
	Lines  []SuiteRun
}

// WriteHTML writes a page about all runs of the suite, with links to their own pages.
func (s *Suite) WriteHTML(w io.Writer) error {
	return renderPage(w, suiteHTML, &suitePage{s, s.nights(), s.latest(), s.worstFirst()})
}

// PageOf returns the link to the page of a run, by its name.
func (p *suitePage) PageOf(run string) string {
	for _, r := range p.Runs {
		if r.Name == run {
			return pageOf(r.Link)
		}
	}
	return ""
}

// pageOf returns the link to the page of a run, given the link to its directory.
func pageOf(link string) string {
	if link == "" {
		return ""
	}
	return path.Join(link, "report.html")
}

// Tone returns the class of the failure in the style sheet.
func (f *Failure) Tone() string {
	switch {
	case f.State == Fixed:
		return "valid"
	case f.State == Unseen, f.Known != "":
		return "unseen"
	}
	class, _ := tone(f.Outcome)
	return class
}
