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

	"github.com/raftcheck/raftcheck/internal/observe/logevent"
)

// countSnapshots counts the snapshots that nodes received, according to their traces or their
// ordinary logs. own is the system's pattern for that message, or "". A count of zero is known only
// if all logs are whole, and would have reported a snapshot.
func countSnapshots(dir fs.FS, nodes []string, own string) (n int, known bool) {
	if dir == nil {
		return 0, false
	}
	c := snapshotCounter{installing: logevent.OfAllLibraries(logevent.Installing),
		elected: logevent.OfAllLibraries("become_leader")}
	if pattern, err := regexp.Compile(own); err == nil && own != "" {
		c.installing, c.reports = []*regexp.Regexp{pattern}, true
	}
	for _, node := range nodes {
		c.read(dir, path.Join("nodes", node+".log"))
	}
	n = max(c.traced, c.logged) // a node may report a snapshot in both ways
	return n, n > 0 || c.reports && !c.partial
}

// snapshotCounter counts received snapshots in logs.
type snapshotCounter struct {
	// A library that logs its elections also logs received snapshots, at the same level.
	installing, elected []*regexp.Regexp
	traced, logged      int
	reports             bool // the logs would report a snapshot
	partial             bool // a part of a log is missing
}

func (c *snapshotCounter) read(dir fs.FS, name string) {
	f, err := dir.Open(name)
	if err != nil {
		c.partial = true
		return
	}
	defer f.Close() //nolint:errcheck // read only
	limited := &io.LimitedReader{R: f, N: maxLogScan}
	in := bufio.NewScanner(limited)
	in.Buffer(nil, maxLogScan)
	for in.Scan() {
		c.add(in.Bytes())
	}
	c.partial = c.partial || in.Err() != nil || limited.N == 0
}

func (c *snapshotCounter) add(line []byte) {
	var event struct{ Ev, Detail string }
	if bytes.Contains(line, []byte(`"snapshot"`)) || bytes.Contains(line, []byte(`"cut"`)) {
		_ = json.Unmarshal(line, &event) // other lines are not events of a trace
	}
	matches := func(p *regexp.Regexp) bool { return p.Match(line) }
	switch {
	case event.Ev == "cut":
		c.partial = true
	case event.Ev == "snapshot" && event.Detail == "installed":
		c.traced++
	case slices.ContainsFunc(c.installing, matches):
		c.logged++
	case !c.reports: // not every trace has the event snapshot
		c.reports = event.Ev == "snapshot" || slices.ContainsFunc(c.elected, matches)
	}
}
