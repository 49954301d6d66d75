package harness

import (
	"cmp"
	"maps"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/alarm"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/observe/childcrash"
)

const (
	// alarmInterval is the shortest time between two recorded alarms of one node and pattern. It
	// bounds what a node that prints alarms in a loop adds to the history.
	alarmInterval = time.Second
	// maxWaitingAlarms bounds the alarms that wait for the history. The bound is reached only during a
	// long boot, and then no fault excuses the first alarm.
	maxWaitingAlarms = 1024
)

// timedAlarm is a line of a node's log that a fault may excuse, with the time when it was read.
type timedAlarm struct {
	Pattern string `json:"pattern"`
	Line    string `json:"line"`
	node    sut.NodeID
	at      time.Time
}

// alarmSource is a node together with the name of a pattern.
type alarmSource struct {
	node    sut.NodeID
	pattern string
}

// alarmReader finds the timed alarms in what nodes write; see [alarm.Kind.Timed].
type alarmReader struct {
	patterns *alarm.Set
	next     func(sut.NodeID, []byte) // also receives each line; may be nil
	found    chan timedAlarm          // the watcher receives from it

	mu      sync.Mutex // guards the fields below
	streams map[sut.NodeID]*alarm.Stream
	last    map[alarmSource]time.Time
	crashes map[sut.NodeID]int // alarms of the kind [alarm.Crash] so far
}

func newAlarmReader(patterns *alarm.Set, next func(sut.NodeID, []byte)) *alarmReader {
	return &alarmReader{
		patterns: patterns, next: next, crashes: map[sut.NodeID]int{},
		streams: map[sut.NodeID]*alarm.Stream{},
		found:   make(chan timedAlarm, maxWaitingAlarms), last: map[alarmSource]time.Time{},
	}
}

// read processes a line of a node. It does not block.
func (r *alarmReader) read(id sut.NodeID, line []byte) {
	if r.next != nil {
		r.next(id, line)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.streams[id] == nil {
		r.streams[id] = r.patterns.Stream()
	}
	a := r.streams[id].Next(line)
	if a.Pattern == nil || a.Kind == alarm.Certain {
		return
	}
	if a.Kind == alarm.Crash {
		r.crashes[id]++
		return
	}
	now, source := time.Now(), alarmSource{id, a.Name}
	if now.Sub(r.last[source]) < alarmInterval {
		return
	}
	select {
	case r.found <- timedAlarm{a.Name, alarm.Quote(a.Text), id, now}:
		r.last[source] = now
	default:
	}
}

// endProcess returns how many crashes a node has printed so far. The first alarms of its next
// process are recorded however soon they follow.
func (r *alarmReader) endProcess(id sut.NodeID) (crashes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.last, func(s alarmSource, _ time.Time) bool { return s.node == id })
	return r.crashes[id]
}

// recordChildWatch writes to the history whether the agents have watched child processes so far. It
// writes nothing for a runtime without processes.
func (r *run) recordChildWatch(in *interpreter) error {
	var watch childcrash.Watch
	for _, n := range r.allNodes() {
		host, ok := r.cluster.Host(n.ID).(interface{ WhyChildrenUnwatched() string })
		if !ok {
			return nil
		}
		watch.Unwatched = cmp.Or(watch.Unwatched, host.WhyChildrenUnwatched())
	}
	return in.observe(childcrash.Observation, "", watch)
}
