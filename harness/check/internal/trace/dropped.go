package trace

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// declaredTraces returns the set of nodes that must have a trace because the system declares that
// it prints traces. Nodes that never reported a status, such as a node that failed to join, are
// exempt.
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
	wrongName string // the first node name in an event that differs from the log's node
	malformed string // what is wrong with the first event that has a field of the wrong type
}

// recordWrongName records an event that names a different node than the log belongs to. An ordinary
// log line may have the fields of an event by chance, so only events specific to Raft count.
func (s *skippedLines) recordWrongName(l *eventLine) {
	if s.wrongName == "" && (strings.HasPrefix(l.Ev, "become_") || l.Term > 0 &&
		slices.Contains([]string{"start", "vote_granted", "append", "commit", "apply"}, l.Ev)) {
		s.wrongName = l.Node
	}
}

// recordMalformed examines line n, which could not be parsed as an event, and records a field of
// the wrong type. Invalid JSON does not count, since a kill may cut a line short.
func (s *skippedLines) recordMalformed(n int, text []byte) {
	start := bytes.IndexByte(text, '{')
	if s.malformed != "" || start < 0 || !bytes.Contains(text, []byte(`"ev":`)) ||
		!bytes.Contains(text, []byte(`"seq":`)) {
		return
	}
	err := json.Unmarshal(text[start:], new(eventLine))
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		s.malformed = fmt.Sprintf("in line %d of its log, the field %s is a JSON %.40s, not a %v", n,
			typeErr.Field, typeErr.Value, typeErr.Type)
	}
}

// whyDropped returns a message that explains why some or all events are missing from t, and how to
// fix that. It returns "" if none are missing. declared says whether the node must have a trace.
func (s *skippedLines) whyDropped(t *nodeTrace, declared bool) string {
	switch {
	case t.eventCount == 0 && s.wrongName != "":
		return fmt.Sprintf(
			"%s calls itself %.80q in its trace, so raftcheck could not use the trace. Start the node "+
				"with the ID %[1]s.", t.node, s.wrongName)
	case s.malformed != "":
		return fmt.Sprintf(
			"%s printed a malformed trace event: %s. See docs/reference/TRACE.md for the format.",
			t.node, s.malformed)
	case t.eventCount == 0 && declared:
		return fmt.Sprintf(
			"%s printed no event, although the system declares a trace. Turn on tracing in the store, "+
				"or remove trace: true.\n"+
				"An event is a JSON line with the fields seq, node and ev; "+
				"see docs/reference/TRACE.md.", t.node)
	}
	return ""
}
