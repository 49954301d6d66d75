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
		refused = "send [[:send 1 8]] !\npoll [[:poll]] -> [[:poll {1 [[4 8]]}]]\n"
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
