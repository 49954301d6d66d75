package logcheck

import (
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
	"github.com/raftcheck/raftcheck/harness/history"
)

// call is an operation of a test. Times are in seconds, and an empty argument is none.
type call struct {
	f, argument, response string
	outcome               history.Type
	from, to              int
	node                  string
}

// finalAt is when the final reads of a test begin, long after every append.
const finalAt = 1000

func historyOf(calls []call) *history.History {
	seconds := func(n int) time.Duration { return time.Duration(n) * time.Second }
	raw := func(text string) json.RawMessage {
		if text == "" {
			return nil
		}
		return json.RawMessage(text)
	}
	ops := []history.Op{{Process: history.Observer, Type: history.Info, F: "phase",
		Value: raw(`"final"`), Time: seconds(finalAt)}}
	for i, c := range calls {
		op := history.Op{Process: history.Process(i), Type: history.Invoke, F: c.f, Key: "0",
			Node: c.node, Value: raw(c.argument), Time: seconds(c.from)}
		ops = append(ops, op)
		op.Type, op.Value, op.Time = c.outcome, raw(c.response), seconds(c.to)
		ops = append(ops, op)
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return int(a.Time - b.Time) })
	h := &history.History{Complete: true}
	for i, op := range ops {
		op.Index = int64(i)
		h.Ops.Append(op)
	}
	return h
}

// parse reads operations that follow each other, one per line:
//
//	n1 append 5 ok {"offset":0}
//	n1 read 0 ok [[0,5]]
//	n1 final - ok [[0,5]]
func parse(text string) (calls []call) {
	for i, line := range strings.Split(text, "\n") {
		words := append(strings.Fields(line), "")
		outcome, _ := history.ParseType(words[3])
		c := call{words[1], words[2], words[4], outcome, 2 * i, 2*i + 1, words[0]}
		switch c.f {
		case "read":
			c.argument = `{"from":` + c.argument + "}"
		case "final":
			c.f, c.argument, c.from, c.to = "read", "", finalAt+c.from, finalAt+c.to
		}
		calls = append(calls, c)
	}
	return calls
}

func judge(t testing.TB, in *check.Input, checkers ...check.Checker) *check.Verdict {
	t.Helper()
	return check.Judge(t.Context(), in, checkers)
}

const twoAppends = `n1 append 5 ok {"offset":0}
	n1 append 6 ok {"offset":3}
	`

func TestSilenceProvesNoLoss(t *testing.T) {
	for returned, want := range map[string]check.Validity{
		"[[0,5],[3,6]]": check.Valid, "[[0,5]]": check.Unknown, "[]": check.Unknown,
		"[[3,6]]": check.Invalid,
	} {
		h := &history.History{Complete: true}
		for op := range historyOf(parse(twoAppends + "n1 final - ok " + returned)).Ops.All() {
			op.SilentEnd = op.F == "read" && op.Type == history.Ok
			h.Ops.Append(op)
		}
		if v := judge(t, &check.Input{History: h}, Checker); v.Validity != want {
			t.Errorf("%s, then silence: got %v (%s), want %v", returned, v.Validity, v.Reason, want)
		}
	}
}

func TestFindingExamplesOfLogs(t *testing.T) {
	var examples []findingtest.Example
	for _, tc := range []struct{ name, history, class string }{
		{"gaps and a reader that lags", twoAppends + "n2 read 0 ok []\nn1 final - ok [[0,5],[3,6]]", ""},
		{"an append without a response that is stored late",
			"n1 append 5 info\nn1 append 6 ok\nn1 final - ok [[0,6],[1,5]]", ""},
		{"a loss", twoAppends + "n1 final - ok [[0,5]]", "lost message"},
		{"a loss without offsets", "n1 append 5 ok\nn1 append 6 ok\nn1 final - ok [[0,6]]",
			"lost message"},
		{"a loss of what a reader has seen", "n1 append 5 info\nn2 read 0 ok [[0,5]]\nn1 final - ok []",
			"lost message"},
		{"a loss whose offset is used again",
			twoAppends + "n1 append 7 ok {\"offset\":0}\nn1 final - ok [[0,7]]", "lost message"},
		{"a loss on one node", twoAppends + "n1 final - ok [[0,5],[3,6]]\nn2 final - ok [[0,5]]",
			"lost message"},
		{"two messages at one offset", twoAppends + "n2 read 0 ok [[0,6]]", "inconsistent offsets"},
		{"a message that moves", "n1 append 5 ok\nn1 read 0 ok [[0,5]]\nn1 final - ok [[1,5]]",
			"inconsistent offsets"},
		{"a rejected message", "n1 append 5 fail\nn1 read 0 ok [[0,5]]", "refused but done"},
		{"a message from nowhere", "n1 read 0 ok [[0,5]]", "phantom"},
		{"a duplicate", twoAppends + "n1 final - ok [[0,5],[1,5],[3,6]]", "duplicated"},
		{"a message below an offset that was read before its append",
			"n1 append 5 info\nn1 read 0 ok [[3,5]]\nn2 append 6 ok {\"offset\":0}",
			"offsets out of order"},
		{"a skip", twoAppends + "n2 read 0 ok [[3,6]]\nn1 final - ok [[0,5],[3,6]]", "skipped message"},
		{"a reader that goes back", twoAppends + "n2 read 1 ok [[0,5]]", "reader went back"},
	} {
		v := judge(t, &check.Input{History: historyOf(parse(tc.history))}, Checker, Duplicates)
		var classes []string
		for _, f := range slices.Concat(v.Results[0].Findings, v.Results[1].Findings) {
			classes = append(classes, f.Class)
			examples = append(examples, findingtest.Example{Class: f.Class, Node: f.Node, Text: f.Text,
				Expected: f.Wrong.Expected})
			if len(f.Ops) > 3 || !slices.Contains(f.Ops, f.Wrong.Op) {
				t.Errorf("%s: the finding cites %v, and marks %d", tc.name, f.Ops, f.Wrong.Op)
			}
		}
		if strings.Join(classes, ", ") != tc.class || tc.class == "" && v.Validity != check.Valid {
			t.Errorf("%s: got %v with %q, want %q", tc.name, v.Validity, classes, tc.class)
		}
	}
	findingtest.Check(t, "Logs", examples)
}

func TestLagIsNeitherALossNorASuccess(t *testing.T) {
	for name, text := range map[string]string{
		"without final reads":               twoAppends + "n1 read 0 ok [[0,5]]",
		"a node may still catch up":         twoAppends + "n1 final - ok [[0,5],[3,6]]\nn2 final - ok []",
		"a response that cannot be decoded": twoAppends + "n1 final - ok [5,6]",
	} {
		in := &check.Input{History: historyOf(parse(text)),
			Promises: check.Promises{RecoveryLimit: 2 * finalAt * time.Second}}
		if v := judge(t, in, Checker); v.Validity != check.Unknown {
			t.Errorf("%s: got %v, want unknown", name, v.Validity)
		}
	}
}

// BenchmarkMillionOperations runs both checkers, one after the other. heap-MB is the largest size
// that the heap has had, including the history.
func BenchmarkMillionOperations(b *testing.B) {
	const operations, pageSize = 1_000_000, 5
	for _, perLog := range []int{200, operations} {
		b.Run(fmt.Sprint("operations-per-log=", perLog), func(b *testing.B) {
			h := &history.History{Complete: true}
			add := func(key, f, argument, response string) {
				for i, value := range []string{argument, response} {
					n := h.Ops.Len()
					h.Ops.Append(history.Op{Index: int64(n), Type: history.Invoke + history.Type(i), F: f,
						Key: key, Value: json.RawMessage(value), Time: time.Duration(n), Node: "n1"})
				}
			}
			for i := range operations / 2 {
				key, offset := fmt.Sprint("log", 2*i/perLog), i%(perLog/2)
				add(key, "append", fmt.Sprint(offset), fmt.Sprintf(`{"offset":%d}`, offset))
				from, page := max(0, offset+1-pageSize), []string{}
				for k := from; k <= offset; k++ {
					page = append(page, fmt.Sprintf("[%d,%[1]d]", k))
				}
				add(key, "read", fmt.Sprintf(`{"from":%d}`, from), "["+strings.Join(page, ",")+"]")
			}
			for b.Loop() {
				for _, c := range []check.Checker{Checker, Duplicates} {
					if res := c.Check(b.Context(), &check.Input{History: h}); res.Validity != check.Valid {
						b.Fatal(res.Reason)
					}
				}
			}
			var stats runtime.MemStats
			runtime.ReadMemStats(&stats)
			b.ReportMetric(float64(stats.HeapSys)/1e6, "heap-MB")
		})
	}
}
