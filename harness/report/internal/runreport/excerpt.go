package runreport

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const (
	// maxMoments is the number of findings that are shown with the operations around them.
	maxMoments = 5
	// momentCalls is the maximum number of operations in a moment.
	momentCalls = 150
	// momentPad is the minimum time that is shown before and after the evidence.
	momentPad = 250 * time.Millisecond
	// focusPad is the minimum time before and after the evidence in the initial view.
	focusPad = 15 * time.Millisecond
	// textLimit is the maximum length of an operation's values and of its error, in characters, and
	// evidenceLimit is that of an operation that proves a finding.
	textLimit, evidenceLimit = 60, 200
)

// Moment is an excerpt of a history: the operations around a violation.
type Moment struct {
	// Checker and Finding identify the finding that it shows: a row of the property table, and the
	// position among its findings.
	Checker string `json:"checker"`
	Finding int    `json:"finding"`
	// Key is the key of the violation; empty if it is not about one key.
	Key string `json:"key,omitempty"`
	// From and To bound the time that is shown.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Calls are the operations that overlap with this time, in order of invocation. If there are too
	// many, some are left out, first the operations on other keys; Cut is the number left out.
	Calls []Call `json:"calls"`
	Cut   int    `json:"cut,omitempty"`
}

// Call is an operation of a client: its invocation and its completion.
type Call struct {
	// Index is the index of the invocation in the history. Done is the index of the completion, or -1
	// if the operation never completed.
	Index   int64           `json:"index"`
	Done    int64           `json:"done"`
	Process history.Process `json:"process"`
	// Node served the operation. Asked is the node that the client asked first, if that was another
	// node, and Redirects describes the refusals that the client followed.
	Node      string `json:"node,omitempty"`
	Asked     string `json:"asked,omitempty"`
	Redirects string `json:"redirects,omitempty"`
	Key       string `json:"key,omitempty"`
	// Text is a short form of the operation: "read = 3", "write 4".
	Text    string        `json:"text"`
	Outcome history.Type  `json:"outcome"`
	Error   string        `json:"error,omitempty"`
	From    time.Duration `json:"from_ns"`
	To      time.Duration `json:"to_ns"`
	// Evidence reports that the finding names this operation.
	Evidence bool `json:"evidence,omitempty"`
}

// Evidence returns the time of the first and the last invocation that prove the finding; it returns
// From and To if no operation does.
func (m *Moment) Evidence() (from, to time.Duration) {
	proof := m.proof()
	if len(proof) == 0 {
		return m.From, m.To
	}
	return proof[0].From, proof[len(proof)-1].From
}

// proof returns the operations that prove the finding, in order of invocation.
func (m *Moment) proof() []Call {
	return slices.DeleteFunc(slices.Clone(m.Calls), func(c Call) bool { return !c.Evidence })
}

// focus returns the initial view: the evidence and some time around it.
func (m *Moment) focus() (from, to time.Duration) {
	from, to = spanOf(m.proof())
	if from >= to {
		return m.From, m.To
	}
	// The label of the last operation needs room after it.
	before, after := max(focusPad, (to-from)/6), max(focusPad, (to-from)/2)
	return max(from-before, m.From), min(to+after, m.To)
}

// spanOf returns the time from the first invocation to the last completion. If the outcome of an
// operation is not known, only the invocation counts.
func spanOf(calls []Call) (from, to time.Duration) {
	for i, c := range calls {
		if i == 0 {
			from = c.From
		}
		to = max(to, c.From)
		if c.Outcome != history.Info {
			to = max(to, c.To)
		}
	}
	return from, to
}

// moment returns an excerpt for a finding that names operations or a time.
func moment(h *history.History, calls []history.Call, f finding) Moment {
	evidence := map[int64]bool{}
	for _, i := range f.Ops {
		evidence[i] = true
	}
	isEvidence := func(c history.Call) bool {
		return evidence[int64(c.Invoke)] || c.Done >= 0 && evidence[int64(c.Done)]
	}
	m := Moment{Checker: f.checker, Finding: f.index, Key: f.Key}
	var proof []Call
	for _, c := range calls {
		if isEvidence(c) {
			proof = append(proof, newCall(h, c, true))
		}
	}
	if m.From, m.To = spanOf(proof); len(proof) == 0 {
		m.From, m.To = f.Time, f.Time
	}
	pad := max(momentPad, (m.To-m.From)/2)
	m.From, m.To = max(m.From-pad, 0), min(m.To+pad, max(h.Ops.End(), m.To))
	var near []history.Call
	for _, c := range calls {
		if endOf(h, &c) >= m.From && c.From <= m.To || isEvidence(c) {
			near = append(near, c)
		}
	}
	middle := (m.From + m.To) / 2
	shown := closest(near, momentCalls, func(c history.Call) (rank int, far time.Duration) {
		switch far = max(c.From-middle, middle-c.From); {
		case f.Wrong != nil && f.Wrong.Op == int64(c.Invoke):
			return -1, far
		case isEvidence(c):
			return 0, far
		case h.Invocation(&c).Key == f.Key:
			return 1, far
		}
		return 2, far
	})
	m.Cut = len(near) - len(shown)
	for _, c := range shown {
		m.Calls = append(m.Calls, newCall(h, c, isEvidence(c)))
	}
	return m
}

// closest returns the most relevant calls, up to a limit, in their original order. A lower rank is
// more relevant, and within a rank, a smaller distance.
func closest[T any](calls []T, most int, of func(T) (rank int, far time.Duration)) []T {
	if len(calls) <= most {
		return calls
	}
	order := make([]int, len(calls))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		rankA, farA := of(calls[a])
		rankB, farB := of(calls[b])
		return cmp.Or(cmp.Compare(rankA, rankB), cmp.Compare(farA, farB))
	})
	order = order[:most]
	slices.Sort(order)
	var kept []T
	for _, i := range order {
		kept = append(kept, calls[i])
	}
	return kept
}

func newCall(h *history.History, c history.Call, evidence bool) Call {
	op := h.Served(&c)
	s := Call{
		Index: op.Index, Done: -1, Process: op.Process, Node: op.Node, Key: op.Key,
		Outcome: c.Outcome, From: c.From, To: endOf(h, &c), Evidence: evidence,
	}
	if asked := h.Invocation(&c).Node; asked != op.Node {
		s.Asked = asked
	}
	limit := textLimit
	if evidence {
		limit = evidenceLimit
	}
	var answer json.RawMessage
	if c.Done >= 0 {
		done := h.Completion(&c)
		s.Done, s.Error = done.Index, phrase.Truncate(done.Error, limit)
		s.Redirects = describeRedirects(done.Redirects)
		s.Node = cmp.Or(s.Node, done.Node)
		if done.Type == history.Ok {
			answer = done.Value
		}
	}
	s.Text = phrase.Truncate(callText(op.F, op.Value, answer), limit)
	return s
}

// callText returns a short form of an operation. A response that only repeats the argument is left
// out. A null answer is shown only for an operation without an argument, where it means that
// nothing was found.
func callText(f string, arg, answer json.RawMessage) string {
	given := len(arg) > 0 && string(arg) != "null"
	if given {
		f += " " + valueText(arg)
	}
	switch {
	case len(answer) == 0, string(answer) == string(arg) && given:
	case string(answer) == "null" && given:
	default:
		f += " = " + valueText(answer)
	}
	return f
}

// valueText formats a JSON value for people: without quotes around a word, or braces around a
// single field.
func valueText(raw json.RawMessage) string {
	s := string(raw)
	if s == "null" {
		return "nothing"
	}
	var str string
	if json.Unmarshal(raw, &str) == nil {
		return str
	}
	return strings.NewReplacer(`"`, "", `{`, "", `}`, "", `,`, ", ", `:`, ": ").Replace(s)
}

// endOf returns the end of c, or the end of the history if c never completed.
func endOf(h *history.History, c *history.Call) time.Duration {
	return min(h.Ended(c), h.Ops.End())
}
