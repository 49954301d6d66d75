package webserver

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/compressed"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/report/webpage"
	"github.com/raftcheck/raftcheck/triage/night"
)

// contentTypes lists the files of a run, a suite or a release gate that may be served, with their
// content types. The browser runs no scripts in them unless [securityPolicies] allows it.
var contentTypes = map[string]string{
	"report.html": "text/html; charset=utf-8",
	"report.json": "application/json", "verdict.json": "application/json",
	"config.json": "application/json", "schedule.json": "application/json",
	"report.txt": "text/plain; charset=utf-8", "junit.xml": "text/plain; charset=utf-8",
	"report.md":     "text/plain; charset=utf-8",
	"raftcheck.log": "text/plain; charset=utf-8", "history.jsonl": "text/plain; charset=utf-8",
	"violation.svg": "image/svg+xml", "porcupine.html": "text/html; charset=utf-8",
	"index.html": "text/html; charset=utf-8", "summary.md": "text/plain; charset=utf-8",
	suiteFile: "application/json", releaseGateFile: "application/json",
}

// suiteFile is the file that marks the folder of a suite.
const suiteFile = "suite.json"

// securityPolicies overrides the default content security policy for some files. A run may come
// from another person, so its pages are not trusted. Each page is therefore either sandboxed,
// without access to the network or to the server's other pages, or restricted to raftcheck's own
// script for copy buttons.
var securityPolicies = map[string]string{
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

// serveFile serves a file of a run or a suite. If the request names no file, it serves the HTML
// report.
func (s Site) serveFile(w http.ResponseWriter, req *http.Request) {
	name := req.PathValue("file")
	if name == "" {
		name = "report.html"
		for _, marker := range []string{suiteFile, releaseGateFile} {
			if _, err := fs.Stat(s.Store, path.Join(req.PathValue("id"), marker)); err == nil {
				name = "index.html"
			}
		}
	}
	contentType, ok := contentTypes[name]
	dir, base := path.Split(name)
	isNodeLog := dir == "nodes/" && strings.HasSuffix(base, ".log")
	if isNodeLog || !ok && s.isSavedPlan(req.PathValue("id"), name) {
		contentType, ok = "text/plain; charset=utf-8", true
	}
	full := path.Join(req.PathValue("id"), name)
	if !ok || !fs.ValidPath(full) || strings.HasPrefix(full, ".") {
		http.NotFound(w, req)
		return
	}
	info, err := fs.Stat(s.Store, full)
	isCompressed := errors.Is(err, fs.ErrNotExist)
	if isCompressed {
		info, err = fs.Stat(s.Store, full+compressed.Ext)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist) && name == "report.html":
		s.serveLive(w, req, req.PathValue("id"))
		return
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		s.serveError(w, req, err)
		return
	case err != nil || !info.Mode().IsRegular():
		http.NotFound(w, req)
		return
	}
	w.Header().Set("Content-Type", contentType)
	if policy, ok := securityPolicies[name]; ok {
		w.Header().Set("Content-Security-Policy", policy)
	}
	if !isCompressed {
		http.ServeFileFS(w, req, s.Store, full)
		return
	}
	f, err := compressed.FS{FS: s.Store}.Open(full) // ServeFileFS would need to seek
	if err != nil {
		s.serveError(w, req, err)
		return
	}
	defer f.Close()
	if _, err := io.Copy(w, f); err != nil {
		panic(http.ErrAbortHandler) // so that the client does not take a part for the whole
	}
}
