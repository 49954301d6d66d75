package apicheck

import (
	"cmp"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// table has a row for each read with its arguments at each checkpoint, and in each row a cell for
// each node.
type table struct {
	*recording
	in            *check.Input
	timeline      func() *timeline.Timeline
	writes, reads []request
	changed       map[string]bool // by name, the reads that a write has changed
	// forwarded says, by name, why the responses of followers may be those of the leader, or has "".
	forwarded map[string]api.Reason
	// lasting has, by read, the [api.Comparisons.OfNodes] that have lasted once.
	lasting map[string][]string
}

// row is one read at one checkpoint. A read that the checkpoint did not send has a row without
// arguments and replies.
type row struct {
	*api.Reading
	api.Comparisons
	at    *checkpoint
	index int64 // of its reading in the history
	// doubt says why the replies prove nothing, whether or not they agree.
	doubt api.Reason
	// isLasting says that a difference has lasted for long enough to be a finding.
	isLasting bool
	// alone has the followers that gave their response again while they were cut off.
	alone []string
	cells []cell
}

// cell is the result of one node. It is the same only if it neither differs nor has a reason.
type cell struct {
	differs     bool
	notCompared api.Reason
	// between and across say that an equal response came from the state of another node, and from
	// before a fault.
	between, across bool
}

// The reasons that follow from the rest of the run.
const (
	unsettled     api.Reason = "the nodes had not applied the same entries"
	notSent       api.Reason = "it was not sent"
	unstable      api.Reason = "the responses did not settle"
	machineBusy   api.Reason = "the machine was busy"
	drifts        api.Reason = "the state also changes by itself"
	neverChanged  api.Reason = "no write changed its response"
	alwaysRefused api.Reason = "it was always refused"
	notAnswered   api.Reason = "the node does not answer it"
	onlyOne       api.Reason = "only one node answers it"
)

// newTable returns the table of a run.
func newTable(in *check.Input) (*table, error) {
	rec, err := readRecording(in.History)
	if err != nil {
		return nil, err
	}
	t := &table{recording: rec, in: in, lasting: map[string][]string{}}
	t.timeline = sync.OnceValue(func() *timeline.Timeline { return timeline.New(in.History) })
	t.writes, t.reads = readRequests(in)
	t.changed = t.changedReads()
	t.findForwarded()
	t.markUnreadPages()
	for _, c := range t.checkpoints {
		t.addMissingRows(c)
		explainChange := sync.OnceValue(func() api.Reason { return t.explainChange(c) })
		for _, r := range c.rows {
			if r.Across.Differs() && explainChange() != "" {
				r.Across = api.Comparison{NotCompared: explainChange()}
			}
			t.judge(r)
		}
	}
	for _, r := range t.rows() {
		for _, node := range collect.Distinct(
			append(nodesOf(r.Replies), in.Promises.Kinds.Serving(in.Promises.Members)...)) {
			r.cells = append(r.cells, t.cellOf(r, node))
		}
	}
	return t, nil
}

// rows returns the rows of all checkpoints.
func (t *table) rows() (all []*row) {
	for _, c := range t.checkpoints {
		all = append(all, c.rows...)
	}
	return all
}

// addMissingRows adds a row for each read that a checkpoint did not send.
func (t *table) addMissingRows(c *checkpoint) {
	for _, name := range t.in.Promises.APIReads {
		if !slices.ContainsFunc(c.rows, func(r *row) bool { return r.Name == name }) {
			r := &row{Reading: &api.Reading{Request: api.Request{Name: name}}, at: c, doubt: notSent}
			if c.Unsettled {
				r.doubt = unsettled
			}
			c.rows = append(c.rows, r)
		}
	}
}

// judge decides whether the replies of a row prove anything. It needs the earlier rows judged.
func (t *table) judge(r *row) {
	c := r.at
	isNew := !collect.ContainsAll(t.lasting[r.Name], r.Fields())
	isLong := r.IsRepeat || r.Unchanged >= timing.StallLimit(t.in.Promises.RecoveryLimit)
	switch {
	case r.doubt != "":
	case r.Unchanged == 0, isNew && !isLong:
		r.doubt = unstable
	case isNew && t.in.HadBusyMachine(c.ended-r.Unchanged, c.ended):
		r.doubt = machineBusy
	case isNew:
		r.isLasting = true
		t.lasting[r.Name] = append(t.lasting[r.Name], r.OfNodes()...)
	}
	if r.doubt == "" && r.Between.Differs() { // a follower that forwards cannot differ
		t.forwarded[r.Name] = ""
	}
}

// cellOf returns the result of a node in a row.
func (t *table) cellOf(r *row, node string) cell {
	responders := nodesOf(r.Responses())
	switch {
	case r.doubt != "":
		return cell{notCompared: r.doubt}
	case len(r.Fields()) > 0 && slices.Contains(nodesOf(r.Replies), node):
		return cell{differs: true}
	case len(responders) > 0 && !slices.Contains(responders, node):
		return cell{notCompared: notAnswered}
	}
	if why := cmp.Or(r.Between.NotCompared, r.Across.NotCompared, t.whyEmpty(r.Name)); why != "" {
		return cell{notCompared: why}
	}
	isAlone := t.forwarded[r.Name] == "" || slices.Contains(r.alone, node)
	same := cell{between: isAlone && len(responders) > 1}
	if r.Previous != nil && len(r.at.faults) > 0 && (isAlone || node == r.source()) {
		before := r.at.previous.Leader
		same.across = true
		same.between = same.between || node == r.at.Leader && before != "" && before != node
	}
	switch {
	case same.between || same.across:
		return same
	case len(responders) == 1:
		return cell{notCompared: onlyOne}
	}
	return cell{notCompared: cmp.Or(t.forwarded[r.Name], mayForward)}
}

// source returns the node whose state a response shows even if all other nodes forward the read.
func (r *row) source() string {
	responders := nodesOf(r.Responses())
	return responders[max(slices.Index(responders, r.at.Leader), 0)]
}

// whyEmpty says why it means nothing that the responses to a read agree, or returns "".
func (t *table) whyEmpty(name string) api.Reason {
	switch isChanged, wasAccepted := t.changed[name]; {
	case !wasAccepted:
		return alwaysRefused
	case !isChanged:
		return neverChanged
	}
	return ""
}

// tally adds up the table and the writes.
func (t *table) tally() (sum api.Tally) {
	for _, name := range t.in.Promises.APIWrites {
		count := api.WriteTally{Name: name}
		for _, w := range named(name, t.writes) {
			if count.Sent++; w.accepted() {
				count.Accepted++
			}
		}
		sum.Writes = append(sum.Writes, count)
	}
	for _, name := range t.in.Promises.APIReads {
		count := api.ReadTally{Name: name, NotCompared: map[string]int{}, Calm: t.calmReads(name),
			Gap: t.gapOf(name)}
		for _, r := range t.rows() {
			if r.Name == name {
				r.addTo(&count)
			}
		}
		sum.Reads = append(sum.Reads, count)
	}
	return sum
}

// shownFields returns [api.ReadTally.Fields]. Later responses may have a field only by the bug.
func (t *table) shownFields(name string) (fields []string) {
	for _, r := range t.rows() {
		if r.Name != name || r.doubt != "" {
			continue
		}
		if !r.Across.Differs() {
			fields = collect.Distinct(append(fields, t.comparer.CommonFields(r.Responses())...))
		}
		if len(r.Fields()) > 0 {
			break
		}
	}
	return fields
}

// gapOf returns [api.ReadTally.Gap]. It is no gap that a read had nothing to show or to lose.
func (t *table) gapOf(name string) api.Reason {
	faults := t.in.History.Faults()
	for _, r := range t.rows() {
		if r.Name != name || len(faults) > 0 && r.at.Began < faults[0].Asked {
			continue
		}
		switch why := cmp.Or(r.doubt, r.Between.NotCompared); why {
		case "", notSent, api.NoResponse, api.NewRead, api.MayBeAdded:
		default:
			return why
		}
	}
	return ""
}

func (r *row) addTo(count *api.ReadTally) {
	for _, c := range r.cells {
		switch {
		case c.differs:
			count.Different++
		case c.notCompared != "":
			count.NotCompared[string(c.notCompared)]++
		default:
			count.Same++
		}
	}
	if r.doubt != "" || r.Between.NotCompared != "" {
		return
	}
	count.Rules = r.Rules
	count.Nodes = max(count.Nodes, len(nodesOf(r.Responses())))
	count.Across = count.Across || r.isComparedAcross()
	count.Accepted = count.Accepted ||
		slices.ContainsFunc(r.Responses(), func(reply api.Reply) bool { return !reply.Refused })
}

// isComparedAcross reports whether the row was set beside that from before a fault.
func (r *row) isComparedAcross() bool {
	return r.doubt == "" && r.Previous != nil && r.Across.NotCompared == "" && len(r.at.faults) > 0
}
