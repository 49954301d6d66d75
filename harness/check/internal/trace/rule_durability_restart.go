package trace

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

const (
	// sameWriteWithin is the time within which consecutive "saved" events count as one disk write.
	sameWriteWithin = time.Millisecond
	// maxLostWrites is the number of final disk writes that may be missing after a restart. A node
	// cannot distinguish damage to its last write from a write torn by a crash, so it may discard
	// that write. The rest is a margin, because on a busy machine one write may look like two.
	maxLostWrites = 3
)

// entriesLostAtRestart returns a finding if the node restarted with a log that lacks more than its
// last maxLostWrites writes, and nil otherwise. That happens if a node treats a damaged record as
// the end of its log, and drops all entries after it. The fault that damages the file also isolates
// the node, so no leader can have truncated the log.
func entriesLostAtRestart(node string, events []event) *Finding {
	var saved []entryID           // the last entry of each write that has not been overwritten
	var lastWriteAt time.Duration // when the last write was reported
	for i := range events {
		switch e := &events[i]; e.Ev {
		case "saved":
			saved = slices.DeleteFunc(saved, func(s entryID) bool { return s.index >= e.Index })
			if n := len(saved); n > 0 && e.Time-lastWriteAt < sameWriteWithin {
				saved = saved[:n-1]
			}
			saved, lastWriteAt = append(saved, entryID{e.Index, e.Term}), e.Time
		case "snapshot":
			if e.Detail == "installed" {
				saved = nil
			}
		case evGap:
			saved = nil
		case "start":
			n := len(saved) - 1 - maxLostWrites
			if n >= 0 && e.Index < saved[n].index && e.Term <= saved[n].term {
				return &Finding{Class: class.SavedEntriesLost, Node: node, Line: e.Line, Text: fmt.Sprintf(
					"%s restarted with a log that ended at index %d, although it had synced entries up to "+
						"index %d to disk.\n"+
						"A torn final write cannot explain the loss: the node completed %d more disk "+
						"writes after that sync.", node, e.Index, saved[n].index, maxLostWrites)}
			}
			saved = nil
		}
	}
	return nil
}
