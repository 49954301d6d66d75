package webserver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
)

// siteIndex caches the reports of the runs in the list until they change. A store of many failed
// runs has gigabytes of evidence, and the list needs a few lines of each run.
type siteIndex struct {
	runs sync.Map // values of type [cachedReport], by the name of the file
}

// cachedReport is the beginning of a report, with the size and time of the file when it was read.
type cachedReport struct {
	at   time.Time
	size int64
	rep  *runreport.Report
}

// read returns the beginning of a report, up to its figures. Callers share the result and must not
// change it.
func (x *siteIndex) read(dir fs.FS, name string) (*runreport.Report, error) {
	info, err := fs.Stat(dir, name)
	if err != nil {
		return nil, err
	}
	last, _ := x.runs.Load(name)
	if old, ok := last.(cachedReport); ok && old.at.Equal(info.ModTime()) && old.size == info.Size() {
		return old.rep, nil
	}
	f, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	rep, err := readHead(f)
	if err != nil {
		return nil, err
	}
	x.runs.Store(name, cachedReport{info.ModTime(), info.Size(), rep})
	return rep, nil
}

// readHead reads a report up to its figures, since all large parts come after them. If the keys
// have another order, it reads the whole report.
func readHead(r io.Reader) (*runreport.Report, error) {
	rep := &runreport.Report{}
	into := map[string]any{
		"schema": &rep.Schema, "verdict": &rep.Verdict, "why": &rep.Why, "failure": &rep.Failure,
		"interrupted": &rep.Interrupted, "complete": &rep.Complete, "run": &rep.Run,
		"properties": &rep.Properties, "missing": &rep.Missing, "figures": &rep.Figures,
	}
	dec := json.NewDecoder(r)
	if t, err := dec.Token(); err != nil || t != json.Delim('{') {
		return nil, fmt.Errorf("not a report: %w", cmp.Or(err, io.ErrUnexpectedEOF))
	}
	needed := map[string]bool{"verdict": true, "run": true, "properties": true, "figures": true}
	for len(needed) > 0 && dec.More() {
		key, err := dec.Token()
		if err != nil {
			return nil, err
		}
		name, _ := key.(string) // a key of an object is a string
		target, ok := into[name]
		if !ok {
			target = new(json.RawMessage)
		}
		if err := dec.Decode(target); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		delete(needed, name)
	}
	// The list shows neither the plan nor the evidence, only the headline and the names of failures.
	rep.Headline = runreport.InvalidHeadline(rep) // earlier releases did not store it
	rep.Run.Plan = nil
	named := map[string]bool{} // the checkers whose messages are a part of such names
	for _, p := range runreport.ProblemsOf(rep) {
		named[p.Checker] = named[p.Checker] || p.Message != ""
	}
	for i := range rep.Properties {
		row := &rep.Properties[i]
		all, seen := row.Findings, map[string]bool{}
		row.Findings, row.Details = nil, nil
		for _, f := range all {
			if named[row.Checker] {
				f.Ops, f.Source = nil, nil
				row.Findings = append(row.Findings, f)
			} else if !seen[f.Class] {
				row.Findings = append(row.Findings, check.Finding{Class: f.Class})
			}
			seen[f.Class] = true
		}
	}
	return rep, nil
}
