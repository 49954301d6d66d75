package trace

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// found adds a finding about an operation.
func (j *comparison) found(kind class.Class, c history.Call, format string, args ...any) *Finding {
	op := j.h.Invocation(&c)
	f := j.findings.add(op.Node, kind, format, args...)
	f.Key, f.Time, f.Ops = op.Key, c.From, []int64{op.Index}
	return f
}

// describeWitness returns a sentence that names the operation that had seen the log up to place.
func (j *comparison) describeWitness(place uint64) string {
	if place > j.floor {
		return fmt.Sprintf("An earlier step of the same operation had observed index %d.", place)
	}
	op := j.h.Invocation(&j.floorCall)
	return fmt.Sprintf("Index %d had been applied by %s, when an earlier %s completed.",
		place, phrase.Time(j.floorCall.To), phrase.Operation(&op))
}

// valueAt describes the value of a key after the entry at index.
func (r *replay) valueAt(key string, index uint64) string {
	s := &r.states[r.now[key]]
	for s.from > index {
		s = &r.states[s.before]
	}
	if s.Text.Text == "" {
		return "no value"
	}
	return quoteText(s.Text.Text)
}

// quoteText quotes a text without the blanks that make a value large. It leaves out the middle of a
// long text, since two versions of a list differ at their ends.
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
