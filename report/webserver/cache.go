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
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// reportCache caches an abridged report of each run until the report's file changes. The full
// reports of many failed runs can take gigabytes, and the list needs only a few fields of each.
type reportCache struct {
	reports sync.Map // values of type [cachedReport], by the name of the file
}

// cachedReport is the beginning of a report, with the size and time of the file when it was read.
type cachedReport struct {
	modTime time.Time
	size    int64
	report  *runreport.Report
}

// read returns the abridged report in the named file; see [readHead]. Callers share the result and
// must not modify it.
func (c *reportCache) read(dir fs.FS, name string) (*runreport.Report, error) {
	info, err := fs.Stat(dir, name)
	if err != nil {
		return nil, err
	}
	entry, _ := c.reports.Load(name)
	cached, ok := entry.(cachedReport)
	if ok && cached.modTime.Equal(info.ModTime()) && cached.size == info.Size() {
		return cached.report, nil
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
	c.reports.Store(name, cachedReport{info.ModTime(), info.Size(), rep})
	return rep, nil
}

// readHead decodes the fields of report.json that the list needs, and stops as soon as it has them.
// raftcheck writes all large fields after the key "figures", so they are normally never read.
func readHead(r io.Reader) (*runreport.Report, error) {
	rep := &runreport.Report{}
	targets := map[string]any{
		"schema": &rep.Schema, "verdict": &rep.Verdict, "why": &rep.Why, "failure": &rep.Failure,
		"interrupted": &rep.Interrupted, "complete": &rep.Complete, "run": &rep.Run,
		"properties": &rep.Properties, "missing": &rep.Missing, "figures": &rep.Figures,
	}
	dec := json.NewDecoder(r)
	if t, err := dec.Token(); err != nil || t != json.Delim('{') {
		return nil, fmt.Errorf("not a report: %w", cmp.Or(err, io.ErrUnexpectedEOF))
	}
	missingKeys := map[string]bool{"verdict": true, "run": true, "properties": true, "figures": true}
	for len(missingKeys) > 0 && dec.More() {
		key, err := dec.Token()
		if err != nil {
			return nil, err
		}
		name, _ := key.(string) // a key of an object is a string
		target, ok := targets[name]
		if !ok {
			target = new(json.RawMessage)
		}
		err = dec.Decode(target)
		if err := cmp.Or(fileformat.Check(rep.Schema, runreport.Schema), err); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		delete(missingKeys, name)
	}
	if rep.Schema < runreport.Schema {
		rep.Upgrade()
	}
	rep.ReadEvidence()
	// The list shows neither the plan nor the evidence, only the headline and the names of failures.
	rep.Headline = runreport.InvalidHeadline(rep) // earlier releases did not store it
	rep.Run.Plan = nil
	// The name of a failure may include a message from its findings. Keep the findings of such
	// checkers, and only the distinct classes of the other checkers.
	needsMessages := map[string]bool{}
	for _, p := range rep.Evidence.Problems {
		needsMessages[p.Checker] = needsMessages[p.Checker] || p.Message != ""
	}
	for i := range rep.Properties {
		row := &rep.Properties[i]
		all, seenClasses := row.Findings, map[string]bool{}
		row.Findings, row.Details = nil, nil
		for _, f := range all {
			if needsMessages[row.Checker] {
				f.Ops, f.Source = nil, nil
				row.Findings = append(row.Findings, f)
			} else if !seenClasses[f.Class] {
				row.Findings = append(row.Findings, check.Finding{Class: f.Class})
			}
			seenClasses[f.Class] = true
		}
	}
	return rep, nil
}
