package check

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// shownErrors is the number of kinds of error that the finding of an outage quotes.
const shownErrors = 3

// errorGroup is a group of attempts whose errors differ only in numbers.
type errorGroup struct {
	kind, example    string
	count            int
	functions, nodes []string
}

var digits = regexp.MustCompile(`\d+`)

// addAttempts describes the requests during an outage: whether raftcheck held writes back, and
// their errors.
func (f *Finding) addAttempts(in *Input, requests service.Requests, outage gap) {
	f.Text += describeHeldWrites(in, outage)
	f.addErrors(in, requests.PendingIn(outage))
}

// addErrors adds the most frequent errors, each with its functions and nodes.
func (f *Finding) addErrors(in *Input, requests service.Requests) {
	var groups []errorGroup
	for _, op := range requests {
		if op.Succeeded {
			continue
		}
		end := in.outages().Completion(op)
		text := phrase.Truncate(strings.Join(strings.Fields(end.Error), " "), 200)
		kind := digits.ReplaceAllString(text, "0")
		if len(groups) == maxErrorKinds {
			kind = groups[maxErrorKinds-1].kind
		}
		g := collect.FindOrAdd(&groups, errorGroup{kind: kind, example: text},
			func(g errorGroup) bool { return g.kind == kind })
		g.count++
		g.functions = collect.AppendUnique(g.functions, op.F)
		g.nodes = collect.AppendUnique(g.nodes, op.Node)
	}
	slices.SortStableFunc(groups, func(a, b errorGroup) int { return b.count - a.count })
	var lines []string
	for _, g := range groups[:min(len(groups), shownErrors)] {
		slices.Sort(g.nodes)
		example := cmp.Or(g.example, "no error is recorded")
		f.ClientErrors = append(f.ClientErrors, example)
		lines = append(lines, fmt.Sprintf("%d x %s on %s: %s", g.count, strings.Join(g.functions, ", "),
			phrase.List(g.nodes), example))
	}
	if more := len(groups) - shownErrors; more > 0 {
		lines = append(lines, "and "+phrase.Count(more, "rarer error"))
	}
	f.Text += quoteLines("Failed requests", lines...)
}

// maxErrorKinds bounds the groups of [Finding.addErrors]; the last group takes all further errors.
const maxErrorKinds = 100

// describeHeldWrites says so if no write was in progress for more than half of an outage. raftcheck
// sends only reads after some heals and at the end, to reveal a store that needs a write to
// recover.
func describeHeldWrites(in *Input, outage gap) string {
	for _, pause := range in.writePauses() {
		held := gap{From: max(pause.From, outage.From), To: min(pause.To, outage.To)}
		if held.Length() <= outage.Length()/2 {
			continue
		}
		text := fmt.Sprintf("\nWrites were held back from %s to %s: raftcheck sent only reads.",
			phrase.Time(held.From), phrase.Time(held.To))
		if pause.To < in.History.Ops.End() && (outage.To-pause.To).Abs() < time.Second {
			text += " The outage ended as soon as it sent writes again."
		}
		return text
	}
	return ""
}

// writePauses returns the periods after the first write, of at least a second, in which no write
// was in progress.
func (in *Input) writePauses() []gap {
	in.pauses.once.Do(func() {
		calls, _ := in.Calls()
		busyUntil := history.Never
		pauseUntil := func(next time.Duration) {
			if next-busyUntil >= time.Second {
				in.pauses.all = append(in.pauses.all, gap{From: busyUntil, To: next})
			}
		}
		for i := range calls {
			c := &calls[i]
			if op := in.History.Invocation(c); op.OnlyReads() {
				continue
			}
			if pauseUntil(c.From); busyUntil == history.Never {
				busyUntil = 0
			}
			busyUntil = max(busyUntil, min(in.History.Ended(c), in.History.Ops.End()))
		}
		pauseUntil(in.History.Ops.End())
	})
	return in.pauses.all
}
