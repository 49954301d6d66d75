package harness

import (
	"cmp"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

const (
	// alarmInterval is the shortest time between two recorded alarms of one [alarmSource]. It
	// bounds what a node that prints alarms in a loop adds to the history.
	alarmInterval = time.Second
	// Once there are maxAlarmSources sources, new messages of a node and pattern share one source.
	maxAlarmSources = 64
	// maxWaitingAlarms bounds the alarms that are queued for the history; further alarms are dropped.
	// The queue fills up only during a long boot. Dropping alarms is harmless then: no fault is active
	// that could explain them, so the first alarm already fails the run.
	maxWaitingAlarms = 1024
)

// timedAlarm is a log line that reports a bug, with the time at which it was read. Checkers need
// the time to decide whether a fault explains the line.
type timedAlarm struct {
	Pattern string `json:"pattern"`
	Line    string `json:"line"`
	// Lines and Amends are as in [logalarm.Alarm].
	Lines  []string `json:"lines,omitempty"`
	Amends bool     `json:"amends,omitempty"`
	// File is the log file that has the line, or "" for the node's output.
	File string `json:"file,omitempty"`
	node sut.NodeID
	at   time.Time
}

// alarmSource is the key by which alarms are rate-limited: a node, the name of a pattern, and a
// message without the words that vary.
type alarmSource struct {
	node             sut.NodeID
	pattern, message string
}

// alarmStream is the output of a node, or one of its log files.
type alarmStream struct {
	*logalarm.Stream
	streamID
	isLatestRecorded bool // its latest alarm went into the history
}

type streamID struct {
	node sut.NodeID
	file string
}

// alarmReader finds the timed alarms in the output of nodes (see [logalarm.Kind.Timed]), and all
// alarms in their log files, which a run does not keep.
type alarmReader struct {
	patterns *logalarm.Set
	forward  func(sut.NodeID, []byte) // also receives each line; may be nil
	found    chan timedAlarm          // the watcher receives from it

	mu      sync.Mutex // guards the fields below
	streams map[streamID]*alarmStream
	// lastRecorded is the time of the latest recorded alarm of each source; see alarmInterval.
	lastRecorded map[alarmSource]time.Time
	crashes      map[sut.NodeID]int // alarms of the kind [logalarm.Crash] so far
}

func newAlarmReader(patterns *logalarm.Set, forward func(sut.NodeID, []byte)) *alarmReader {
	return &alarmReader{
		patterns: patterns, forward: forward, crashes: map[sut.NodeID]int{},
		streams: map[streamID]*alarmStream{},
		found:   make(chan timedAlarm, maxWaitingAlarms), lastRecorded: map[alarmSource]time.Time{},
	}
}

// read processes a line of a node. It does not block.
func (r *alarmReader) read(id sut.NodeID, line []byte) {
	if r.forward != nil {
		r.forward(id, line)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.stream(streamID{node: id})
	for _, alarm := range s.Next(line) {
		// Only timed alarms go into the history. The checkers read the others from the log.
		switch {
		case alarm.Amends && alarm.Lines == nil: // the second line of an alarm; read from the log too
		case alarm.Kind == logalarm.Crash:
			r.crashes[id]++
		case alarm.Kind.Timed():
			r.record(s, alarm)
		}
	}
}

// readFile implements [cluster.Spec.FileLines].
func (r *alarmReader) readFile(id sut.NodeID, path string, line []byte) (isAlarm bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.stream(streamID{id, path})
	alarms := s.Next(line)
	for _, alarm := range alarms {
		if isSecondLine := alarm.Amends && alarm.Lines == nil; !isSecondLine || s.isLatestRecorded {
			r.record(s, alarm)
		}
	}
	return len(alarms) > 0
}

func (r *alarmReader) stream(id streamID) *alarmStream {
	if r.streams[id] == nil {
		r.streams[id] = &alarmStream{Stream: r.patterns.Stream(), streamID: id}
	}
	return r.streams[id]
}

// record queues an alarm for the history, unless a similar alarm has just been queued.
func (r *alarmReader) record(s *alarmStream, alarm logalarm.Alarm) {
	now := time.Now()
	source := alarmSource{s.node, alarm.Name, cause.Stable(alarm.String())}
	if _, seen := r.lastRecorded[source]; !seen && len(r.lastRecorded) >= maxAlarmSources {
		source.message = ""
	}
	// More lines of a recorded alarm are recorded too, whatever the rate limit says.
	amendsRecorded := alarm.Amends && s.isLatestRecorded
	if !amendsRecorded {
		s.isLatestRecorded = false
		if now.Sub(r.lastRecorded[source]) < alarmInterval {
			return
		}
	}
	timed := timedAlarm{Pattern: alarm.Name, Line: alarm.String(), Lines: alarm.Lines,
		Amends: amendsRecorded, File: s.file, node: s.node, at: now}
	select {
	case r.found <- timed:
		r.lastRecorded[source] = now
		s.isLatestRecorded = true
	default: // see maxWaitingAlarms
	}
}

// endProcess is called when the process of a node has exited. It resets the node's rate limit, so
// that the first alarms of the next process are recorded, and returns the number of crash reports
// that the node has printed so far.
func (r *alarmReader) endProcess(id sut.NodeID) (crashes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.lastRecorded, func(s alarmSource, _ time.Time) bool { return s.node == id })
	return r.crashes[id]
}

// recordChildWatch records whether the agents were able to detect crashes of the nodes' child
// processes. It records nothing for a runtime without processes.
func (r *run) recordChildWatch(in *interpreter) error {
	var watch childcrash.Watch
	for _, n := range cluster.AllNodes(r.cluster) {
		host, ok := r.cluster.Host(n.ID).(cluster.Pod)
		if !ok {
			return nil
		}
		watch.Unwatched = cmp.Or(watch.Unwatched, host.WhyChildrenUnwatched())
	}
	return in.observe(childcrash.Observation, "", watch)
}

// recordLogFiles records the files to which the nodes have logged.
func (r *run) recordLogFiles(in *interpreter) (err error) {
	for _, n := range cluster.AllNodes(r.cluster) {
		if host, ok := r.cluster.Host(n.ID).(cluster.Pod); ok {
			if files := host.LogFiles(); len(files) > 0 {
				value := map[string]any{"log_files": files}
				err = errors.Join(err, in.observe(logalarm.LogFiles, string(n.ID), value))
			}
		}
	}
	return err
}

// recordWorkingDisks records the running processes that no disk fault has hit, so that no such
// fault can exempt their alarms. For a process that has exited, the exit has that information.
func (r *run) recordWorkingDisks(in *interpreter) (err error) {
	for _, n := range cluster.AllNodes(r.cluster) {
		if host, ok := r.cluster.Host(n.ID).(cluster.Pod); ok && host.DiskWorked() {
			err = errors.Join(err, in.observe(timeline.DiskWorked, string(n.ID), struct{}{}))
		}
	}
	return err
}
