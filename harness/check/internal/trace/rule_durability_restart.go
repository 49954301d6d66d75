package trace

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

const (
	// oneWrite is the time within which a node reports everything that one write saved. Two writes are
	// further apart.
	oneWrite = time.Millisecond
	// lastWrites is the number of writes that may be missing when a node starts: the node cannot
	// distinguish damage to the last write from a write that a crash cut short, and on a busy machine
	// one write may look like two.
	lastWrites = 3
)

// entriesLostAtRestart finds a start with a log that lacks more than the last writes. A node that
// mistakes a damaged record for the end of its log loses all entries after it. The fault that
// damages the file also cuts the node off, so no other node can have caused the loss.
func entriesLostAtRestart(node string, events []event) *Finding {
	var saved []entryID      // the end of the log after each write, without discarded ones
	var latest time.Duration // when the last write was reported
	for i := range events {
		switch e := &events[i]; e.Ev {
		case "saved":
			saved = slices.DeleteFunc(saved, func(s entryID) bool { return s.index >= e.Index })
			if n := len(saved); n > 0 && e.Time-latest < oneWrite {
				saved = saved[:n-1]
			}
			saved, latest = append(saved, entryID{e.Index, e.Term}), e.Time
		case "snapshot":
			if e.Detail == "installed" {
				saved = nil
			}
		case evGap:
			saved = nil
		case "start":
			n := len(saved) - 1 - lastWrites
			if n >= 0 && e.Index < saved[n].index && e.Term <= saved[n].term {
				return &Finding{Class: class.SavedEntriesLost, Node: node, Text: fmt.Sprintf(
					"%s restarted with a log that ended at index %d, although it had synced entries up to "+
						"index %d to disk.\n"+
						"A torn final write cannot explain the loss: the node completed %d more disk "+
						"writes after that sync.", node, e.Index, saved[n].index, lastWrites)}
			}
			saved = nil
		}
	}
	return nil
}
