package nemesis

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// logsEvent reports whether the ordinary logs of a system report an event.
func logsEvent(s sut.System, event string) bool {
	l := capability.Of(s).LogEvents
	return raftevent.Reports(l.Library, l.Patterns, event)
}

// readLogsOf makes e look for the events in the ordinary logs of a system.
func (e *Events) readLogsOf(s sut.System) error {
	l := capability.Of(s).LogEvents
	if l.IsZero() {
		return nil
	}
	patterns, err := raftevent.Compile(l.Library, l.Patterns)
	if err != nil {
		return fmt.Errorf("the log events of %s: %w", s.Name(), err)
	}
	e.logPatterns.Store(&patterns)
	return nil
}

// feedLogged processes a line of a node's ordinary log.
func (e *Events) feedLogged(id sut.NodeID, line []byte) {
	patterns := e.logPatterns.Load()
	if patterns == nil || e.numListeners.Load() == 0 {
		return
	}
	at := time.Now()
	if names := patterns.Match(line); len(names) > 0 {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.notify(id, names, at)
	}
}
