package trace

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

// declaredTraces returns the set of nodes that must have a trace. A node that was to join, but
// never answered, need not have one.
func declaredTraces(h *history.History) map[string]bool {
	if !h.Header.Traced {
		return nil
	}
	nodes := map[string]bool{}
	for _, o := range timeline.Observed(h, "status", "final_status") {
		nodes[o.Op.Node] = true
	}
	return nodes
}

// skippedLines describes the lines of a node's log that look like events, but cannot be used.
type skippedLines struct {
	name      string // the first name in an event that is not the name of the node
	malformed string // what is wrong with the first event that has a field of the wrong type
}

// noteName notes an event with another name than that of the node. An ordinary log may have the
// fields of an event by chance, so only events that are peculiar to Raft count.
func (s *skippedLines) noteName(l *eventLine) {
	if s.name == "" && (strings.HasPrefix(l.Ev, "become_") || l.Term > 0 &&
		slices.Contains([]string{"start", "vote_granted", "append", "commit", "apply"}, l.Ev)) {
		s.name = l.Node
	}
}

// noteMalformed notes line n, which is not an event. Broken JSON does not count, since a kill may
// cut a line short.
func (s *skippedLines) noteMalformed(n int, text []byte) {
	start := bytes.IndexByte(text, '{')
	if s.malformed != "" || start < 0 || !bytes.Contains(text, []byte(`"ev":`)) ||
		!bytes.Contains(text, []byte(`"seq":`)) {
		return
	}
	err := json.Unmarshal(text[start:], new(eventLine))
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		s.malformed = fmt.Sprintf("in line %d of its log, the field %s is a JSON %.40s, not a %v", n,
			wrong.Field, wrong.Value, wrong.Type)
	}
}

// cause says why the trace t lacks what its node printed or was declared to print, and what to
// change. It returns "" if nothing was dropped.
func (s *skippedLines) cause(t *nodeTrace, declared bool) string {
	switch {
	case t.lines == 0 && s.name != "":
		return fmt.Sprintf(
			"%s calls itself %.80q in its trace, so raftcheck could not use the trace. Start the node "+
				"with the ID %[1]s.", t.node, s.name)
	case s.malformed != "":
		return fmt.Sprintf(
			"%s printed a malformed trace event: %s. See docs/TRACE.md for the format.",
			t.node, s.malformed)
	case t.lines == 0 && declared:
		return fmt.Sprintf(
			"%s printed no event, although the system declares a trace. Turn on tracing in the store, "+
				"or remove trace: true.\n"+
				"An event is a JSON line with the fields seq, node and ev; see docs/TRACE.md.", t.node)
	}
	return ""
}
