package webserver

import (
	"errors"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/suitereport"
	"github.com/raftcheck/raftcheck/internal/text/webpage"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// siteFiles are the files of a run, a suite or a gate that the site serves, with their types. The
// browser runs no scripts in them except in the pages of [sitePolicies].
var siteFiles = map[string]string{
	"report.html": "text/html; charset=utf-8",
	"report.json": "application/json", "verdict.json": "application/json",
	"config.json": "application/json", "schedule.json": "application/json",
	"report.txt": "text/plain; charset=utf-8", "junit.xml": "text/plain; charset=utf-8",
	"report.md":     "text/plain; charset=utf-8",
	"raftcheck.log": "text/plain; charset=utf-8", "history.jsonl": "text/plain; charset=utf-8",
	"violation.svg": "image/svg+xml", "porcupine.html": "text/html; charset=utf-8",
	"index.html": "text/html; charset=utf-8", "summary.md": "text/plain; charset=utf-8",
	suiteFile: "application/json", gateFile: "application/json",
}

// suiteFile is the file that marks the folder of a suite.
const suiteFile = "suite.json"

// sitePolicies are the content security policies of pages with scripts. A run, and its report, may
// come from another person: a page either gets an origin of its own, without access to the network
// or to other pages of the site, or may run only our script for copy buttons.
var sitePolicies = map[string]string{
	"index.html": "default-src 'none'; script-src '" + webpage.CopyHash() + "'; " +
		"style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
	"report.html": "sandbox allow-scripts allow-popups; default-src 'none'; " +
		"script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; " +
		"form-action 'none'; frame-ancestors 'none'",
	"violation.svg": "sandbox; default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
	"porcupine.html": "sandbox allow-scripts; default-src 'none'; script-src 'unsafe-inline'; " +
		"style-src 'unsafe-inline'; frame-ancestors 'none'",
}

// isSavedPlan reports whether name is a regression file that the suite in dir links to.
func (s Site) isSavedPlan(dir, name string) bool {
	f, err := s.Store.Open(path.Join(dir, suiteFile))
	if err != nil {
		return false
	}
	defer f.Close()
	result, err := suitereport.ReadSuite(f)
	return err == nil && fs.ValidPath(name) &&
		slices.ContainsFunc(result.Plans, func(p night.SavedPlan) bool { return p.Link == name })
}

// file serves a file of a run or a suite. If the request names no file, it serves the HTML report.
func (s Site) file(w http.ResponseWriter, req *http.Request) {
	name := req.PathValue("file")
	if name == "" {
		name = "report.html"
		for _, marker := range []string{suiteFile, gateFile} {
			if _, err := fs.Stat(s.Store, path.Join(req.PathValue("id"), marker)); err == nil {
				name = "index.html"
			}
		}
	}
	kind, ok := siteFiles[name]
	if dir, base := path.Split(name); dir == "nodes/" && strings.HasSuffix(base, ".log") ||
		!ok && s.isSavedPlan(req.PathValue("id"), name) {
		kind, ok = "text/plain; charset=utf-8", true
	}
	full := path.Join(req.PathValue("id"), name)
	if !ok || !fs.ValidPath(full) || strings.HasPrefix(full, ".") {
		http.NotFound(w, req)
		return
	}
	info, err := fs.Stat(s.Store, full)
	switch {
	case errors.Is(err, fs.ErrNotExist) && name == "report.html":
		s.live(w, req, req.PathValue("id"))
		return
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		s.fail(w, req, err)
		return
	case err != nil || !info.Mode().IsRegular():
		http.NotFound(w, req)
		return
	}
	w.Header().Set("Content-Type", kind)
	if policy, ok := sitePolicies[name]; ok {
		w.Header().Set("Content-Security-Policy", policy)
	}
	http.ServeFileFS(w, req, s.Store, full)
}
