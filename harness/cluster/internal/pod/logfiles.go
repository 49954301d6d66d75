package pod

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

const (
	// logFileInterval is the time between two reads of a running node's log files.
	logFileInterval = 200 * time.Millisecond
	// A node that has had no log file in its first bootReads reads gets only one in rareReadsOneIn.
	bootReads, rareReadsOneIn = 10, 5
	// maxExcerptBytes is the size after which no more text around alarms is saved.
	maxExcerptBytes = 1 << 20
	// maxLogFileNames bounds the names that [Pod.LogFiles] returns.
	maxLogFileNames = 20
)

// logFiles is what a pod has read from the files to which its node logs. Their lines stay out of
// the node's log, where they would repeat its output, and break up its stack traces.
type logFiles struct {
	mu       sync.Mutex        // held during a read; guards the fields below
	missed   map[string]string // see [Pod.LogFiles]
	excerpts []byte            // the text that was read together with an alarm
}

// exist reports whether the node has had a log file.
func (l *logFiles) exist() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.missed) > 0
}

// followLogFiles reads the log files until an incarnation or the agent's connection has ended.
func (p *Pod) followLogFiles(inc *incarnation) {
	for tick, n := time.Tick(logFileInterval), 0; ; n++ {
		select {
		case <-inc.ended:
			return
		case <-p.Agent.Done():
			return
		case <-tick:
			if n < bootReads || n%rareReadsOneIn == 0 || p.logFiles.exist() {
				p.readLogFiles()
			}
		}
	}
}

// readLogFiles passes the new lines of the node's log files to the harness.
func (p *Pod) readLogFiles() {
	spec, l := &p.set.spec, &p.logFiles
	if spec.FileLines == nil || p.Log == nil || p.Log.isDiverted() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), exitCallTimeout)
	defer cancel()
	var texts []wire.LogText
	if err := p.Agent.Call(ctx, wire.OpReadLogs, nil, &texts); err != nil {
		for path := range l.missed {
			l.missed[path] = "the agent did not respond"
		}
	}
	for _, t := range texts {
		if spec.Hide != nil {
			t.Path, t.Text = string(spec.Hide([]byte(t.Path))), spec.Hide(t.Text)
			t.Missed = string(spec.Hide([]byte(t.Missed)))
		}
		l.note(t)
		hasAlarm := false
		for line := range bytes.Lines(t.Text) {
			hasAlarm = spec.FileLines(p.ID(), t.Path, bytes.TrimRight(line, "\n")) || hasAlarm
		}
		if hasAlarm && spec.LogDir != "" && len(l.excerpts) < maxExcerptBytes {
			l.excerpts = fmt.Appendf(l.excerpts, "==> %s <==\n%s\n", t.Path, t.Text)
			_ = p.Save(spec.LogDir, ".alarms.txt", l.excerpts) // the history has the alarm in any case
		}
	}
}

// note records the name of a file, and why lines were missed. The caller holds mu.
func (l *logFiles) note(t wire.LogText) {
	if l.missed == nil {
		l.missed = map[string]string{}
	}
	limit := maxLogFileNames
	if t.Missed != "" {
		limit *= 2 // so that complete files never crowd out an incomplete one
	}
	if why, known := l.missed[t.Path]; why == "" && (known || len(l.missed) < limit) {
		l.missed[t.Path] = t.Missed
	}
}

// LogFiles implements [cluster.Pod].
func (p *Pod) LogFiles() map[string]string {
	if p.isAlive() {
		p.readLogFiles()
	}
	p.logFiles.mu.Lock()
	defer p.logFiles.mu.Unlock()
	return maps.Clone(p.logFiles.missed)
}
