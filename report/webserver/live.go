package webserver

import (
	_ "embed"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/runreport"
)

//go:embed live.html
var liveHTML string

// States of a run without a report.
const (
	stateRunning   = "RUNNING"
	stateChecking  = "JUDGING"
	stateKilled    = "KILLED"
	stateNoVerdict = "NO VERDICT"
)

// liveRun is the state of a run in progress, read from the end of its history.
type liveRun struct {
	ID    string
	State string
	Ended bool // the run will not change any more

	Elapsed         string // the time of the last operation, in seconds
	Lines           int64  // the number of lines in the history
	runreport.Count        // the operations that ended in the last Window
	Window          string // the length of the period that Count covers
	Leaders         []string
	ActiveFaults    []string
	LogLines        []string // latest lines of the harness's log
}

// historyTailBytes is how much of the end of a growing history is read, in bytes.
const historyTailBytes = 512 << 10

// runState distinguishes a run in progress from a run whose history is being checked, and from a
// run whose process is gone. complete reports that the history has ended.
func (s Site) runState(id string, complete bool) string {
	switch {
	case s.Running == nil:
		return stateNoVerdict
	case !s.Running(id):
		return stateKilled
	case complete:
		return stateChecking
	}
	return stateRunning
}

// serveLive shows a run that has no report yet.
func (s Site) serveLive(w http.ResponseWriter, req *http.Request, id string) {
	text, _, err := runreport.ReadTail(s.Store, path.Join(id, "history.jsonl"), historyTailBytes)
	if errors.Is(err, fs.ErrNotExist) {
		http.NotFound(w, req)
		return
	}
	if err != nil {
		s.serveError(w, req, err)
		return
	}
	l := &liveRun{ID: id}
	l.State = s.runState(id, l.read(text))
	l.Ended = l.State == stateKilled || l.State == stateNoVerdict
	logFile := path.Join(id, "raftcheck.log")
	if log, _, err := runreport.ReadTail(s.Store, logFile, runreport.LogTailBytes); err == nil {
		lines := strings.Split(strings.TrimSpace(log), "\n")
		l.LogLines = lines[max(0, len(lines)-12):]
	}
	s.servePage(w, req, liveHTML, l)
}

// read updates l from the end of a history, and reports whether the history is complete.
func (l *liveRun) read(text string) (complete bool) {
	var ops []history.Op
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, `{"complete"`) {
			complete = true
			continue
		}
		var op history.Op
		if strings.HasPrefix(line, `{"index"`) && json.Unmarshal([]byte(line), &op) == nil {
			ops = append(ops, op)
		}
	}
	if len(ops) == 0 {
		return complete
	}
	last := ops[len(ops)-1]
	l.Lines, l.Elapsed = last.Index+1, render.Seconds(last.Time)
	const window = 2 * time.Second
	since := max(last.Time-window, ops[0].Time)
	l.Window = render.Duration(last.Time - since)
	leaders := map[string]string{}
	for _, op := range ops {
		switch {
		case op.Process == history.Observer:
			var st timeline.Observation
			if op.Node != "" && json.Unmarshal(op.Value, &st) == nil {
				// An observation without a group, such as an exit, is about all groups of its node.
				replica := op.Node + topology.InGroup(op.Group)
				maps.DeleteFunc(leaders, func(other, _ string) bool {
					return other == replica || strings.HasPrefix(other, replica+" ")
				})
				if topology.Leads(st.Role) {
					leaders[replica] = replica + runreport.InTerm(st.Term)
				}
			}
		case op.Process.IsClient() && op.Time >= since:
			if op.Type != history.Invoke {
				runreport.CountOutcome(&l.Count, op.Type)
			}
		}
	}
	for _, node := range collect.SortedKeys(leaders) {
		l.Leaders = append(l.Leaders, leaders[node])
	}
	for _, f := range runreport.Faults(&history.History{Ops: history.List(ops...)}) {
		if !f.Healed && f.Outcome != runreport.Skipped {
			l.ActiveFaults = append(l.ActiveFaults, runreport.FaultText(f))
		}
	}
	return complete
}
