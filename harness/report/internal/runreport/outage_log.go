package runreport

import (
	"bufio"
	"cmp"
	"io"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/cause"
	"github.com/raftcheck/raftcheck/internal/collect"
	"github.com/raftcheck/raftcheck/internal/phrase"
	"github.com/raftcheck/raftcheck/internal/tail"
)

const (
	// outageLines is the number of groups of lines that a finding of an outage shows.
	outageLines = 5
	// maxLineGroups bounds the groups that are kept for the time before an outage, and during it.
	maxLineGroups = 100_000
)

// loggedLines is a group of lines that differ only in words with digits.
type loggedLines struct {
	Count   int
	Nodes   []string
	Example string
}

// addOutageLog finds what the nodes logged during the first outage and not before. Not every log
// has time stamps, so the sizes of the logs in the samples of usage say which lines these are.
func (r *Report) addOutageLog(dir fs.FS) {
	all := r.findings()
	at := slices.IndexFunc(all, func(f finding) bool { return cause.IsOutage(f.Class) })
	if at < 0 {
		return
	}
	before, during := map[string]bool{}, map[string]*loggedLines{}
	for _, u := range r.Usage {
		from, to := u.loggedBetween(all[at].Time, all[at].Until)
		scanLog(dir, u.Node, to, func(offset int64, line string) {
			shape := withDigits.ReplaceAllString(line, "#")
			switch {
			case offset < from && len(before) < maxLineGroups:
				before[shape] = true
			case offset >= from && (during[shape] != nil || len(during) < maxLineGroups):
				g := cmp.Or(during[shape], &loggedLines{Example: line})
				g.Count, g.Nodes, during[shape] = g.Count+1, collect.AppendUnique(g.Nodes, u.Node), g
			}
		})
	}
	maps.DeleteFunc(during, func(shape string, _ *loggedLines) bool { return before[shape] })
	groups := slices.SortedFunc(maps.Values(during), func(a, b *loggedLines) int {
		return cmp.Or(b.Count-a.Count, cmp.Compare(a.Example, b.Example))
	})
	r.outageOf, r.outageLog = all[at].Finding, groups[:min(len(groups), outageLines)]
}

// withDigits matches a word with a digit: a time, an address, a number or an ID.
var withDigits = regexp.MustCompile(`[\w.]*\d[\w.µ]*`)

// loggedBetween returns the part of a node's log, in bytes, that was written in a period, rounded
// outwards to the samples. An end of 0 means the end of the run.
func (u *NodeUsage) loggedBetween(begin, end time.Duration) (from, to int64) {
	for _, s := range u.samples {
		if to = s.Logged; s.Time <= begin {
			from = to
		}
		if end > 0 && s.Time >= end {
			break
		}
	}
	return from, to
}

// scanLog calls do for the lines that begin within the first size bytes of a node's log, except for
// the events of a trace. It does nothing if the middle of the log was cut out, which moves lines.
func scanLog(dir fs.FS, node string, size int64, do func(offset int64, line string)) {
	f, err := dir.Open(path.Join("nodes", node+".log"))
	if err != nil {
		return // readLogs reports the error
	}
	defer f.Close() //nolint:errcheck // read only
	if info, err := f.Stat(); err != nil || info.Size() < size {
		return
	}
	in := bufio.NewScanner(io.LimitReader(f, maxLogScan))
	in.Buffer(nil, maxLogScan)
	for offset := int64(0); offset < size && in.Scan(); offset += int64(len(in.Bytes())) + 1 {
		line := strings.TrimSpace(tail.WithoutColour(in.Text()))
		if line != "" && !strings.HasPrefix(line, `{"seq":`) {
			do(offset, strings.ToValidUTF8(phrase.Truncate(line, maxLogLine), "?"))
		}
	}
}

// loggedDuring returns the lines that the nodes logged during the outage of a finding and not
// before, the most frequent first.
func (r *Report) loggedDuring(f check.Finding) []*loggedLines {
	if f.Class == r.outageOf.Class && f.Text == r.outageOf.Text {
		return r.outageLog
	}
	return nil
}

// outageLog writes the lines of [Report.loggedDuring].
func (t *textWriter) outageLog(lines []*loggedLines) {
	if len(lines) > 0 {
		t.line("    The nodes logged these lines during the outage, and not before:")
	}
	for _, l := range lines {
		t.linef("    %5d x on %s: %s", l.Count, render.Plain(render.List(l.Nodes)),
			render.Plain(l.Example))
	}
}
