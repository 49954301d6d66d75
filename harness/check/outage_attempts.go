package check

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// shownErrors is the number of kinds of error that the finding of an outage quotes.
const shownErrors = 3

// errorGroup is a group of failed requests whose errors differ only in numbers.
type errorGroup struct {
	// example is the first error of the group, and pattern is that error with each number set to 0.
	pattern, example string
	count            int
	functions, nodes []string
}

var digits = regexp.MustCompile(`\d+`)

// addAttempts adds evidence about the requests during an outage to f: whether raftcheck had paused
// writes, and which errors the requests got.
func (f *Finding) addAttempts(in *Input, requests servicelevel.Requests, during interval) {
	f.Text += describeWritePause(in, during)
	f.addErrors(in, requests.PendingIn(during))
}

// addErrors adds the most frequent errors, each with its functions and nodes.
func (f *Finding) addErrors(in *Input, requests servicelevel.Requests) {
	var groups []errorGroup
	hint := ""
	for _, req := range requests {
		if req.Succeeded {
			continue
		}
		completion := in.outages().Completion(req)
		if outage.GenericStatus(completion) != "" {
			hint = "\n" + outage.RefusalHint + "."
		}
		text := phrase.Truncate(strings.Join(strings.Fields(completion.Error), " "), 200)
		pattern := digits.ReplaceAllString(text, "0")
		if len(groups) == maxErrorKinds {
			pattern = groups[maxErrorKinds-1].pattern
		}
		g := collect.FindOrAdd(&groups, errorGroup{pattern: pattern, example: text},
			func(g errorGroup) bool { return g.pattern == pattern })
		g.count++
		g.functions = collect.AppendUnique(g.functions, req.F)
		g.nodes = collect.AppendUnique(g.nodes, req.Node)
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
	f.Text += quoteLines("Failed requests", lines...) + hint
}

// maxErrorKinds bounds the groups of [Finding.addErrors]; the last group takes all further errors.
const maxErrorKinds = 100

// describeWritePause returns a line of evidence if writes were paused for more than half of an
// outage, and "" otherwise. raftcheck sends only reads after some heals and at the end of a run, to
// reveal a store that needs a write to recover.
func describeWritePause(in *Input, during interval) string {
	for _, pause := range in.writePauses() {
		overlap := interval{From: max(pause.From, during.From), To: min(pause.To, during.To)}
		if overlap.Length() <= during.Length()/2 {
			continue
		}
		text := fmt.Sprintf("\nWrites were held back from %s to %s: raftcheck sent only reads.",
			phrase.Time(overlap.From), phrase.Time(overlap.To))
		if pause.To < in.History.Ops.End() && (during.To-pause.To).Abs() < time.Second {
			text += " The outage ended as soon as it sent writes again."
		}
		return text
	}
	return ""
}

// writePauses returns the periods after the first write, of at least a second, in which no write
// was in progress.
func (in *Input) writePauses() []interval {
	in.pauseCache.once.Do(func() {
		calls, _ := in.Calls()
		busyUntil := history.Never // when the writes so far had all ended; Never before the first
		recordPause := func(next time.Duration) {
			if next-busyUntil >= time.Second {
				in.pauseCache.all = append(in.pauseCache.all, interval{From: busyUntil, To: next})
			}
		}
		for i := range calls {
			c := &calls[i]
			if op := in.History.Invocation(c); op.OnlyReads() {
				continue
			}
			recordPause(c.From)
			if busyUntil == history.Never {
				busyUntil = 0
			}
			busyUntil = max(busyUntil, min(in.History.Ended(c), in.History.Ops.End()))
		}
		recordPause(in.History.Ops.End())
	})
	return in.pauseCache.all
}
