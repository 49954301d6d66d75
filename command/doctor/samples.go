package doctor

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
)

// samples keeps an example of each variant of an exchange (a request and its response), together
// with the other exchanges of the same call, such as the statements of a transaction. The zero
// value is empty.
type samples struct {
	latest  map[variant][]exchange.Exchange // the latest call with each variant
	pending map[uint64][]exchange.Exchange  // the calls with more exchanges to come
}

// variant is a kind of request, and the way in which its response was understood.
type variant struct {
	operation, statement, rule, meaning string
	hasResponse, templateFailed         bool
}

// statement matches what does not vary in a request: its words up to the first number, quoted
// value or path.
var statement = regexp.MustCompile(`^(?:[A-Za-z_(),.*=]+(?:\s+|$))*`)

func variantOf(e exchange.Exchange) variant {
	return variant{e.Operation, statement.FindString(e.Request), e.Rule, e.Meaning,
		e.Answer != "" || e.Err == nil, e.FailedTemplate != ""}
}

// variantsOf returns the variants of which a call is an example. A call that failed is an example
// only of its errors, so that a successful call is shown too.
func variantsOf(call []exchange.Exchange) (all []variant) {
	failed := slices.ContainsFunc(call, hasError)
	for _, e := range call {
		if !failed || hasError(e) {
			all = append(all, variantOf(e))
		}
	}
	return all
}

func hasError(e exchange.Exchange) bool { return e.Err != nil }

func (s *samples) add(e exchange.Exchange) {
	if s.latest == nil {
		s.latest, s.pending = map[variant][]exchange.Exchange{}, map[uint64][]exchange.Exchange{}
	}
	s.pending[e.Call] = append(s.pending[e.Call], e)
	if e.More {
		return
	}
	for _, v := range variantsOf(s.pending[e.Call]) {
		s.latest[v] = s.pending[e.Call]
	}
	delete(s.pending, e.Call)
}

// calls returns enough calls to show each variant. Requests without a response count only for an
// operation that never got one, since nodes that are still starting do not respond.
func (s *samples) calls() (all [][]exchange.Exchange) {
	hasResponse, shown := map[string]bool{}, map[variant]bool{}
	for v := range s.latest {
		hasResponse[v.operation] = hasResponse[v.operation] || v.hasResponse
	}
	for _, v := range slices.SortedFunc(maps.Keys(s.latest), func(a, b variant) int {
		return cmp.Or(cmp.Compare(a.operation, b.operation), len(s.latest[b])-len(s.latest[a]),
			cmp.Compare(a.rule, b.rule), cmp.Compare(a.meaning, b.meaning),
			cmp.Compare(a.statement, b.statement))
	}) {
		if shown[v] || hasResponse[v.operation] && !v.hasResponse {
			continue
		}
		all = append(all, s.latest[v])
		for _, v := range variantsOf(s.latest[v]) {
			shown[v] = true
		}
	}
	return all
}

// write shows all exchanges of the calls.
func (s *samples) write(w io.Writer) {
	for _, call := range s.calls() {
		writeLine(w, "%s on %s", call[0].Operation, call[0].Node)
		for _, e := range call {
			writeField(w, "request", e.Request)
			writeResponse(w, e, !e.More && !slices.ContainsFunc(call, hasError))
		}
	}
}

// writeBriefly shows the response that decides each call, and its meaning.
func (s *samples) writeBriefly(w io.Writer) {
	for _, call := range s.calls() {
		e := call[len(call)-1]
		if i := slices.IndexFunc(call, hasError); i >= 0 {
			e = call[i]
		}
		name := e.Operation
		for _, line := range linesOf(func(w io.Writer) { writeResponse(w, e, true) }) {
			writeLine(w, "%-9s%.200s", name, line)
			name = ""
		}
	}
}

// writeResponse writes the response to a request, and its meaning. A plain "ok" is
// written only if isResult says that the exchange is the result of its call: "ok" after a ROLLBACK
// would suggest that the transaction succeeded.
func writeResponse(w io.Writer, e exchange.Exchange, isResult bool) {
	writeField(w, "response", e.Answer)
	if e.FailedTemplate != "" {
		writeField(w, "skipped", "a rule whose template failed: "+e.FailedTemplate)
	}
	switch {
	case e.Rule != "":
		writeField(w, "means", e.Meaning+", by the rule at "+e.Rule)
	case e.FailedTemplate != "":
		writeField(w, "means", e.Meaning+", since no other rule applies")
	case e.Err != nil:
		writeField(w, "means", e.Meaning+": "+e.Err.Error())
	case isResult || e.Meaning != "ok":
		writeField(w, "means", e.Meaning)
	}
}

// maxField is how many characters of a request or a response are shown.
const maxField = 1000

// writeField writes a text without changing its spaces and line breaks, since the user's rules must
// match the exact text.
func writeField(w io.Writer, label, text string) {
	if all := []rune(text); len(all) > maxField {
		text = fmt.Sprintf("%s... (cut after %d characters)", string(all[:maxField]), maxField)
	}
	for line := range strings.Lines(text) {
		writeLine(w, "  %-8s %s", label, strings.TrimRight(line, "\r\n"))
		label = ""
	}
	if strings.HasSuffix(text, "\n") && !strings.HasSuffix(text, "}\n") { // JSON ignores it
		writeLine(w, "  %-8s (ends with a line break, which trim removes)", "")
	}
}
