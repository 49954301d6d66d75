package run

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
)

func TestKafkaHistories(t *testing.T) {
	const (
		sends = `send [[:send 1 5]] -> [[:send 1 [0 5]]]
			send [[:send 1 6] [:send "2" 5]] -> [[:send 1 [2 6]] [:send "2" [0 5]]]
			send [[:send 1 7]] -> [[:send 1 [3 7]]]
			`
		pollAll   = `poll [[:poll]] -> [[:poll {1 [[0 5] [2 6] [3 7]], "2" [[0 5]]}]]` + "\n"
		pollFirst = "poll [[:poll]] -> [[:poll {1 [[0 5]]}]]\n"
		pollLast  = "poll [[:poll]] -> [[:poll {1 [[3 7]]}]]\n"
		assign    = "assign [1 2]\n"
		txn       = "txn [[:poll] [:send 3 1]] -> [[:poll {}] [:send 3 [0 1]]]\n" +
			"poll [[:poll]] -> [[:poll {3 [[0 1]]}]]\n"
		twoSends = "send [[:send 1 8] [:send 1 9]]"
		twoPolls = "poll [[:poll] [:poll]] -> [[:poll {1 [[0 5] [2 6]]}] [:poll {1 [[0 5]]}]]"
		refused  = "send [[:send 1 8]] !\npoll [[:poll]] -> [[:poll {1 [[4 8]]}]]\n"
	)
	for _, tc := range []struct {
		name, ops string
		want      check.Validity
	}{
		{"all messages are polled", assign + pollAll + "crash nil\n", check.Valid},
		{"a message is never polled", assign + pollFirst, check.Unknown},
		{"a skip between polls", "1:" + pollAll + assign + pollFirst + pollLast, check.Invalid},
		{"a poll that goes back", assign + pollAll + pollFirst, check.Invalid},
		{"a query does not move a reader", assign + pollAll + "debug-topic-partitions [1]\n" + pollFirst,
			check.Invalid},
		{"a new assignment", assign + pollAll + assign + pollFirst, check.Valid},
		{"a failed poll may have moved",
			"1:" + pollAll + assign + pollFirst + "poll [[:poll]] !\n" + pollLast, check.Valid},
		{"a consumer group may move its members",
			"subscribe [1]\n" + pollAll + pollFirst + pollLast, check.Valid},
		{"a skip within a poll of a group",
			"subscribe [1]\npoll [[:poll]] -> [[:poll {1 [[0 5] [3 7]]}]]", check.Invalid},
		{"a skip at the beginning", "1:" + pollAll + "assign [1] :seek-to-beginning? true\n" + pollLast,
			check.Invalid},
		{"a duplicate", pollAll + "poll [[:poll]] -> [[:poll {1 [[4 7]]}]]", check.Invalid},
		{"a failed send is polled", pollAll + refused, check.Invalid},
		{"transactions are not checked", pollAll + txn + refused, check.Unknown},
		{"a conflict beside transactions", txn + "poll [[:poll]] -> [[:poll {1 [[0 6]]}]]",
			check.Invalid},
		{"offsets against real time", pollAll + "send [[:send 1 8]] -> [[:send 1 [6 8]]]\n" +
			"send [[:send 1 9]] -> [[:send 1 [5 9]]]\npoll [[:poll]] -> [[:poll {1 [[5 9] [6 8]]}]]",
			check.Unknown},
		{"a poll skips a message that is sent later", pollAll + "send [[:send 1 8]] -> [[:send 1 [1 8]]]",
			check.Invalid},
		{"rising offsets in one operation",
			pollAll + twoSends + " -> [[:send 1 [4 8]] [:send 1 [5 9]]]\n" +
				"poll [[:poll]] -> [[:poll {1 [[4 8] [5 9]]}]]", check.Valid},
		{"falling offsets in one operation",
			pollAll + twoSends + " -> [[:send 1 [nil 8]] [:send 1 [4 9]]]\n" +
				"poll [[:poll]] -> [[:poll {1 [[4 9] [5 8]]}]]", check.Unknown},
		{"one of two failed sends is polled",
			pollAll + twoSends + " !\npoll [[:poll]] -> [[:poll {1 [[4 8]]}]]", check.Invalid},
		{"two polls of one operation go back", "subscribe [1]\n" + pollAll + twoPolls, check.Invalid},
		{"a rebalance between them", "subscribe [1]\n" + pollAll + twoPolls +
			" :rebalance-log [{:type :revoked :keys [1]}]", check.Valid},
		{"a rebalance of another log", "subscribe [1]\n" + pollAll + twoPolls +
			" :rebalance-log [{:type :revoked :keys [2]}]", check.Invalid},
		{"a failed poll agrees with the log", pollAll + "poll [[:poll]] ! -> [[:poll {1 [[0 5]]}]]",
			check.Valid},
		{"a failed poll contradicts it", pollAll + "poll [[:poll]] ! -> [[:poll {1 [[0 6]]}]]",
			check.Unknown},
		{"only a failed poll has the messages", strings.Replace(pollAll, " ->", " ! ->", 1),
			check.Unknown},
		{"an unknown function", pollAll + "delete-records [1 2]", check.Unknown},
	} {
		t.Run(tc.name, func(t *testing.T) {
			expectVerdict(t, jepsen(strings.TrimSpace(sends+tc.ops)), tc.want)
		})
	}
}

func TestAConvertedLogKeepsItsVerdict(t *testing.T) {
	const ops = "send [[:send :log0 5]] -> [[:send :log0 [nil 5]]]\n" +
		"poll [[:poll]] -> [[:poll {:log0 [[0 5]]}]]"
	expectVerdict(t, expectVerdict(t, jepsen(ops), check.Valid), check.Valid)
}

func TestKafkaOutput(t *testing.T) {
	const idle = "assign [1] ! -> [1] :error :no-offsets\npoll [[:poll]] -> [[:poll {}]]\n"
	const text = "0\t:invoke\t:send\t[[:send 1 5]]\n0\t:ok\t:send\t[[:send 1 [0 5]]]\n" +
		"0\t:invoke\t:poll\t[[:poll] [:poll]]\n0\t:ok\t:poll\t[[:poll {1 [[0 5]]}] [:poll {1 [[0 5]]}]]\n"
	expectReports(t, []reportCase{
		{"operations that are left out", jepsen(idle + idle + "send [[:send 1 5]]"), CheckOptions{},
			check.Unknown, "2 assign fail, 2 poll ok; the first error is in line 2: no-offsets"},
		{"only empty polls succeed", jepsen(idle + "send [[:send 1 5]] !"), CheckOptions{}, check.Unknown,
			"no send succeeded"},
		{"a text log has no rebalances", text, CheckOptions{}, check.Unknown, "rebalanced"},
	})
}
