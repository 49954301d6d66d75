package run

import (
	"fmt"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/importer/edn"
)

// jepsen writes operations that do not overlap as Jepsen does. Each line is "f argument ->
// response", or "f argument !" for one that failed; process 1 does those that begin with "1:".
func jepsen(ops string) string {
	var b strings.Builder
	for op := range strings.Lines(ops) {
		op, other := strings.CutPrefix(strings.TrimSpace(op), "1:")
		process := map[bool]int{other: 1}[true]
		f, value, _ := strings.Cut(op, " ")
		arg, answer, answered := strings.Cut(value, " -> ")
		arg, failed := strings.CutSuffix(arg, " !")
		if !answered {
			answer = arg
		}
		end := map[bool]string{true: "fail", false: "ok"}[failed]
		fmt.Fprintf(&b, "{:process %d :type :invoke :f :%s :value %s}\n", process, f, arg)
		fmt.Fprintf(&b, "{:process %d :type :%s :f :%s :value %s}\n", process, end, f, answer)
	}
	return b.String()
}

// TestHistoriesOfOtherTools checks a valid and an invalid history of each kind that
// docs/reference/HISTORIES.md lists; appending wrong to right gives the invalid one. A kind without
// a model is unknown.
func TestHistoriesOfOtherTools(t *testing.T) {
	for _, tc := range []struct{ name, right, wrong string }{
		{"a register", "write 1\nread nil -> 1", "read nil -> nil"},
		{"registers by key, as of ZooKeeper and MongoDB",
			"write [0 1]\nread [0 nil] -> [0 1]\ncas [0 [1 2]]\ncas [0 [1 3]] !", "read [0 nil] -> [0 1]"},
		{"registers with versions, as of etcd", "write [0 [nil 1]] -> [0 [4 1]]\nread [0 [nil nil]] -> " +
			"[0 [4 1]]\nwrite [0 [nil 2]] -> [0 [5 2]]", "read [0 [nil nil]] -> [0 [4 1]]"},
		{"registers whose answers have no key, as of Consul",
			"write [3 1]\nread [3 nil] -> 1\nwrite [3 2]", "read [3 nil] -> 1"},
		{"registers in maps, as of Dgraph", "write {:key 1 :value 5}\n" +
			"read {:key 1} -> {:key 1 :value 5}\nwrite {:key 1 :value 6}",
			"read {:key 1} -> {:key 1 :value 5}"},
		{"list-append", "txn [[:append 1 5]]\ntxn [[:r 1 nil]] -> [[:r 1 [5]]]\ntxn [[:append 1 6]]",
			"txn [[:r 1 nil]] -> [[:r 1 [5]]]"},
		{"rw-register", "txn [[:w 1 5]]\ntxn [[:r 1 nil]] -> [[:r 1 5]]\ntxn [[:w 1 6]]",
			"txn [[:r 1 nil]] -> [[:r 1 5]]"},
		{"long fork", "write [[:w 1 1]]\nread [[:r 1 nil] [:r 2 nil]] -> [[:r 1 1] [:r 2 nil]]\n" +
			"write [[:w 2 1]]", "read [[:r 1 nil] [:r 2 nil]] -> [[:r 1 nil] [:r 2 1]]"},
		{"multi-key transactions on groups", "txn [7 [[:w 1 5] [:w 2 5]]]\n" +
			"txn [7 [[:r 1 nil] [:r 2 nil]]] -> [7 [[:r 1 5] [:r 2 5]]]\ntxn [7 [[:w 1 6] [:w 2 6]]]",
			"txn [7 [[:r 1 nil] [:r 2 nil]]] -> [7 [[:r 1 5] [:r 2 6]]]"},
		{"a set", "add 1\nadd 2\nread nil -> #{1 2}", "read nil -> #{1}"},
		{"writes with reads of all that was written", "write 1\nwrite 2\nread nil -> #{1 2}",
			"read nil -> #{1}"},
		{"a queue that is drained, as of RabbitMQ", "enqueue 1\nenqueue 2\ndequeue nil -> 1\n" +
			"drain nil -> [2]", "dequeue nil -> 1"},
		{"a lock, as of Hazelcast", "lock nil\nunlock nil\n1:lock nil", "lock nil"},
		{"a counter", "add 2\nadd -1\nread nil -> 1", "read nil -> 4\nread nil -> 1"},
		{"a bank", "read nil -> {0 5, 1 5}\ntransfer {:from 0 :to 1 :amount 2}\nread nil -> {0 3, 1 7}",
			"read nil -> {0 3, 1 5}"},
		{"a bank whose accounts have no names, as of TiDB", "read nil -> [5 5]\n" +
			"transfer {:from 0 :to 1 :amount 2}\nread nil -> [3 7]", "read nil -> [3 5]"},
		{"unique ids", "generate nil -> 1\ngenerate nil -> 2", "generate nil -> 1"},
		{"G2 by predicates", "insert [1 [nil 2]]", ""},
		{"Kafka", "send [[:send 1 5]] -> [[:send 1 [0 5]]]\npoll [[:poll]] -> [[:poll {1 [[0 5]]}]]",
			"poll [[:poll]] -> [[:poll {1 [[0 6]]}]]"},
		{"causal order", "read-init nil -> 0\nwrite 1\nread nil -> 1", ""},
		{"rows in order, as of monotonic", "add 1\nread nil -> [{:val 1 :sts 5 :proc 0}]", ""},
		{"tables", "create-table 1\ninsert [1 1]", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			want := check.Valid
			if tc.wrong == "" {
				want = check.Unknown
			}
			expectVerdict(t, jepsen(tc.right), want)
			if tc.wrong != "" {
				converted := expectVerdict(t, jepsen(tc.right+"\n"+tc.wrong), check.Invalid)
				expectVerdict(t, converted, check.Invalid)
			}
		})
	}
}

// TestEqualValuesAreTheSame checks a valid and an invalid history for each way in which programs
// spell the same value differently. Each line has the function of an operation and its value in
// JSON; appending wrong to right gives the invalid history.
func TestEqualValuesAreTheSame(t *testing.T) {
	for _, tc := range []struct{ name, right, wrong string }{
		{"a number and a string", "put 5\nget \"5\"\nput \"a\"\nget \"a\"", `get "5"`},
		{"trailing zeros", "put 5\nget 5.0\nput 6.5\nget 6.50", "get 5.0"},
		{"a large number, as R writes it", "put 100000\nget 1e+05\nput 1", "get 1e+05"},
		{"numbers that differ in the last of many digits", "put 9007199254740993\n" +
			"get \"9007199254740993\"\nput 9007199254740992", `get "9007199254740993"`},
		{"a boolean and a string", "put true\nget \"true\"\nput false\nget \"False\"", `get "true"`},
		{"a name of digits", "put \"007\"\nget \"007\"\nput 7\nget \"7\"", `get "007"`},
		{"both values of a cas", "put 1\ncas [\"1\",\"2\"]\nget 2", "get 1"},
		{"a list", "put [1,2]\nget [\"1\",\"2\"]\nput [3]\nget \"[3]\"", `get ["1","2"]`},
		{"elements of a set", "add 1\nadd 2\nread [\"2\",\"1\"]", `read ["1"]`},
		{"elements of a queue", "enqueue 1\nenqueue \"b\"\ndequeue \"1\"\ndequeue \"b\"", `dequeue "1"`},
		{"a counter in strings", "add \"3\"\nincrement null\nread \"4\"", `read "3"`},
		{"accounts whose balances are strings",
			"read {\"a\":\"5\",\"b\":5}\ntransfer {\"from\":\"a\",\"to\":\"b\",\"amount\":\"2\"}\n" +
				"read {\"a\":3,\"b\":\"7\"}", `read {"a":3,"b":"5"}`},
		{"steps of transactions and their keys", "txn [[\"append\",3,\"8\"]]\ntxn [[\"r\",\"3\",[8]]]\n" +
			"txn [[\"append\",3,9]]", `txn [["r","3",[8]]]`},
		{"digits that are appended to a string", "put 1\nappend 2\nget 12", "get 1"},
		{"spellings of null", "get \"nil\"\nput \"x\"\nget \"x\"\ndelete null\nget \"\"\nput \"y\"",
			`get "nil"`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			expectVerdict(t, plainLines(tc.right), check.Valid)
			expectVerdict(t, plainLines(tc.right+"\n"+tc.wrong), check.Invalid)
		})
	}
}

// TestEqualKeysAreTheSame checks that a key is the same however it is spelled.
func TestEqualKeysAreTheSame(t *testing.T) {
	file := `{"op":"put","key":3,"value":1,"start":1,"end":2} {"op":"get","key":"3","value":1,"start":3,"end":4}
{"op":"put","key":3.0,"value":2,"start":5,"end":6} {"op":"get","key":3,"value":2,"start":7,"end":8}
`
	expectVerdict(t, file, check.Valid)
	expectVerdict(t, file+`{"op":"get","key":"3","value":1,"start":9,"end":10}`, check.Invalid)
}

// plainLines writes operations that do not overlap as JSON Lines, from lines of "f value".
func plainLines(ops string) string {
	var b strings.Builder
	time := 0
	for op := range strings.Lines(ops) {
		f, value, _ := strings.Cut(strings.TrimSpace(op), " ")
		more := map[string]string{"cas": `,"result":true`}[f]
		fmt.Fprintf(&b, "{\"op\":%q,\"client\":1,\"value\":%s,\"start\":%d,\"end\":%d%s}\n", f, value,
			time, time+1, more)
		time += 2
	}
	return b.String()
}

// expectVerdict checks a file with this text, and returns it as it is converted to EDN.
func expectVerdict(t *testing.T, text string, want check.Validity) (converted string) {
	t.Helper()
	j := checkText(t, text, CheckOptions{})
	if v := j.Verdict; v.Validity != want {
		t.Errorf("got %v (%s), want %v for\n%s%v", v.Validity, v.Reason, want, text, j.Notes)
	}
	r, err := ReadHistory(j.Run.HistoryPath(), CheckOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := edn.Write(&out, r.History); err != nil {
		t.Fatal(err)
	}
	return out.String()
}
