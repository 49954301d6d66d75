package runreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const (
	// maxExcerpts is the number of findings that are shown with the operations around them.
	maxExcerpts = 5
	// maxExcerptCalls is the maximum number of operations in an excerpt.
	maxExcerptCalls = 150
	// excerptPadding is the minimum time that is shown before and after the evidence.
	excerptPadding = 250 * time.Millisecond
	// initialViewPadding is the minimum time before and after the evidence in the initial view.
	initialViewPadding = 15 * time.Millisecond
	// maxCallText limits the length of an operation's text and of its error, in characters.
	// maxEvidenceText is the higher limit for operations that prove a finding.
	maxCallText, maxEvidenceText = 60, 200
)

// Moment is an excerpt of a history: the operations around a violation.
type Moment struct {
	// Checker and Finding identify the finding that the excerpt shows: the name of its checker, and
	// its index in that checker's findings.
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
	// Node is the node that served the operation. If the client sent the operation to another node
	// first, Asked is that node, and Redirects describes the redirects that the client followed.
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

// Evidence returns when the first and the last operation that prove the finding were invoked. It
// returns From and To if no operation proves it.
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

// initialView returns the time range that a timeline shows before the user zooms: the evidence,
// with some padding.
func (m *Moment) initialView() (from, to time.Duration) {
	from, to = spanOf(m.proof())
	if from >= to {
		return m.From, m.To
	}
	// The label of the last operation needs space after it.
	before, after := max(initialViewPadding, (to-from)/6), max(initialViewPadding, (to-from)/2)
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

// newExcerpt returns an excerpt for a finding that names operations or a time.
func newExcerpt(h *history.History, calls []history.Call, f finding) Moment {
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
	m.From, m.To = f.Time, f.Time
	if len(proof) > 0 {
		m.From, m.To = spanOf(proof)
	}
	pad := max(excerptPadding, (m.To-m.From)/2)
	m.From, m.To = max(m.From-pad, 0), min(m.To+pad, max(h.Ops.End(), m.To))
	var nearbyCalls []history.Call
	for _, c := range calls {
		if endOf(h, &c) >= m.From && c.From <= m.To || isEvidence(c) {
			nearbyCalls = append(nearbyCalls, c)
		}
	}
	middle := (m.From + m.To) / 2
	relevance := func(c history.Call) (rank int, distance time.Duration) {
		distance = (c.From - middle).Abs()
		switch {
		case f.Wrong != nil && f.Wrong.Op == int64(c.Invoke):
			return -1, distance
		case isEvidence(c):
			return 0, distance
		case h.Invocation(&c).Key == f.Key:
			return 1, distance
		}
		return 2, distance
	}
	shown := mostRelevant(nearbyCalls, maxExcerptCalls, relevance)
	m.Cut = len(nearbyCalls) - len(shown)
	for _, c := range shown {
		m.Calls = append(m.Calls, newCall(h, c, isEvidence(c)))
	}
	return m
}

// mostRelevant returns the most relevant calls, up to a limit, in their original order. A lower
// rank is more relevant, and within a rank, a smaller distance.
func mostRelevant[T any](
	calls []T, limit int, relevance func(T) (rank int, distance time.Duration),
) []T {
	if len(calls) <= limit {
		return calls
	}
	order := make([]int, len(calls))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		rankA, distanceA := relevance(calls[a])
		rankB, distanceB := relevance(calls[b])
		return cmp.Or(cmp.Compare(rankA, rankB), cmp.Compare(distanceA, distanceB))
	})
	order = order[:limit]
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
	limit := maxCallText
	if evidence {
		limit = maxEvidenceText
	}
	var response json.RawMessage
	if c.Done >= 0 {
		done := h.Completion(&c)
		s.Done, s.Error = done.Index, phrase.Truncate(done.Error, limit)
		s.Redirects = describeRedirects(done.Redirects)
		s.Node = cmp.Or(s.Node, done.Node)
		if done.Type == history.Ok {
			response = done.Value
		}
	}
	s.Text = callText(op.F, op.Value, response)
	if request, ok := api.ResultOf(&op); ok {
		s.Text = requestText(request, response)
	}
	s.Text = phrase.Truncate(s.Text, limit)
	return s
}

// requestText is [callText] for one of the store's own requests.
func requestText(r api.Result, response json.RawMessage) string {
	if json.Unmarshal(response, &r) != nil {
		return r.String()
	}
	return fmt.Sprintf("%s = %d %s", r.Request, r.Status, valueText(r.Body))
}

// callText returns a short form of an operation, such as "read = 3". It omits a response that only
// repeats the argument. It shows a null response only for an operation without an argument, where
// null means that nothing was found.
func callText(f string, arg, response json.RawMessage) string {
	hasArg := len(arg) > 0 && string(arg) != "null"
	if hasArg {
		f += " " + valueText(arg)
	}
	addsNothing := hasArg && (string(response) == string(arg) || string(response) == "null")
	if len(response) > 0 && !addsNothing {
		f += " = " + valueText(response)
	}
	return f
}

// valueText formats a JSON value for people: without quotes or braces, and with "nothing" for null.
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
