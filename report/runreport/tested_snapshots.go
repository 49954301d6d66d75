package runreport

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/nodelog/logtimes"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
)

// countSnapshots counts the snapshots that nodes received, according to their traces or their
// ordinary logs. customPattern matches the system's log message for a received snapshot; if it is
// empty, the patterns of known Raft libraries are used.
//
// known is false if the count is zero but cannot be trusted, because a log is incomplete or the
// system may not log snapshots at all.
func countSnapshots(dir fs.FS, nodes []string, customPattern string) (n int, known bool) {
	if dir == nil {
		return 0, false
	}
	c := snapshotCounter{installPatterns: raftevent.InstallPatterns(customPattern),
		electionPatterns: raftevent.OfAllLibraries("become_leader"), logsSnapshots: customPattern != ""}
	for _, node := range nodes {
		c.read(dir, path.Join("nodes", node+".log"))
	}
	n = max(c.inTraces, c.inLogs) // a node may report a snapshot in both ways
	return n, n > 0 || c.logsSnapshots && !c.incomplete
}

// snapshotCounter counts received snapshots in logs.
type snapshotCounter struct {
	// installPatterns match the messages about received snapshots, and electionPatterns match the
	// messages about elections. Raft libraries log both at the same level, so an election in a log
	// shows that a snapshot would have been logged too.
	installPatterns, electionPatterns []*regexp.Regexp
	inTraces, inLogs                  int  // the snapshots found in trace events and in ordinary lines
	logsSnapshots                     bool // the logs would report a snapshot
	incomplete                        bool // a part of a log is missing
}

func (c *snapshotCounter) read(dir fs.FS, name string) {
	f, err := dir.Open(name)
	if err != nil {
		c.incomplete = true
		return
	}
	defer f.Close() //nolint:errcheck // read only
	limited := &io.LimitedReader{R: f, N: logtimes.MaxScan}
	in := bufio.NewScanner(limited)
	in.Buffer(nil, logtimes.MaxScan)
	for in.Scan() {
		c.add(in.Bytes())
	}
	c.incomplete = c.incomplete || in.Err() != nil || limited.N == 0
}

func (c *snapshotCounter) add(line []byte) {
	var event struct{ Ev, Detail string }
	if bytes.Contains(line, []byte(`"snapshot"`)) || bytes.Contains(line, []byte(`"cut"`)) {
		_ = json.Unmarshal(line, &event) // other lines are not events of a trace
	}
	matches := func(p *regexp.Regexp) bool { return p.Match(line) }
	switch {
	case event.Ev == "cut": // the log was truncated here
		c.incomplete = true
	case event.Ev == "snapshot" && event.Detail == "installed":
		c.inTraces++
	case slices.ContainsFunc(c.installPatterns, matches):
		c.inLogs++
	case !c.logsSnapshots: // snapshot events are optional, so a trace alone proves nothing
		c.logsSnapshots = event.Ev == "snapshot" || slices.ContainsFunc(c.electionPatterns, matches)
	}
}
