package trace

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// addFinding adds a finding about an operation.
func (c *comparison) addFinding(
	kind class.Class, call history.Call, format string, args ...any,
) *Finding {
	op := c.h.Invocation(&call)
	f := c.findings.add(op.Node, kind, format, args...)
	f.Key, f.Time, f.Ops = op.Key, call.From, []int64{op.Index}
	return f
}

// describeWitness returns a sentence that names the earlier operation which proves that the log had
// already been applied up to index.
func (c *comparison) describeWitness(index uint64) string {
	if index > c.floor {
		return fmt.Sprintf("An earlier step of the same operation had observed index %d.", index)
	}
	op := c.h.Invocation(&c.floorCall)
	return fmt.Sprintf("Index %d had been applied by %s, when an earlier %s completed.",
		index, phrase.Time(c.floorCall.To), op.Describe())
}

// valueAt describes the value of a key after the entry at index.
func (r *replay) valueAt(key string, index uint64) string {
	s := &r.states[r.current[key]]
	for s.from > index {
		s = &r.states[s.previous]
	}
	if s.Text.Text == "" {
		return "no value"
	}
	return quoteText(s.Text.Text)
}

// quoteText quotes a value without the trailing spaces that workloads add as padding. It leaves out
// the middle of a long value, since two versions of a list differ at their ends.
func quoteText(text string) string {
	const end = 16
	text = strings.TrimRight(text, " ")
	if r := []rune(text); len(r) > 2*end+1 {
		text = string(r[:end]) + "…" + string(r[len(r)-end:])
	}
	return strconv.Quote(text)
}

// describeKey quotes a key only if it is long or has special characters.
func describeKey(key string) string {
	if quoted := quoteText(key); quoted != `"`+key+`"` {
		return quoted
	}
	return key
}

func howOften(n int32) string {
	if n == 1 {
		return "once"
	}
	return phrase.Count(int(n), "time")
}
