package mvcc

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/findingtest"
)

func TestFindingExamples(t *testing.T) {
	empty := call{1, 2, get("k1", 0), found(1)}
	first := call{3, 4, txn(put("k1", "50")), changed(2)}
	second := call{5, 6, txn(put("k1", "65")), changed(3)}
	old, newer := kv("k1", "50", 2, 1), kv("k1", "65", 3, 2)
	compact := call{7, 8, object{"Compact": object{"Revision": 3}}, object{"Revision": -1}}
	watch := func(response object) call {
		return call{9, 10, object{"Watch": object{"Key": "k1", "Revision": 2}},
			object{"Watch": []object{response}}}
	}
	var examples []findingtest.Example
	for _, calls := range [][]call{
		{empty, first, second, {7, 8, get("k1", 0), found(3, old)}},
		{empty, first, {7, 8, get("k1", 0), found(2)}},
		{empty, first, second, {7, 8, get("k1", 0), found(2, old)}},
		{empty, first, second, {7, 8, get("k1", 9), found(3, newer)}},
		{empty, first, {5, 6, txn(put("k2", "65")), changed(4)}},
		{empty, first, {5, 6, txn(put("k2", "65")), changed(2)}},
		{empty, {3, 4, txn(put("k1", "50")), changed(1)}},
		{empty, first, second, compact, {9, 10, get("k1", 2), found(3, old)}},
		{empty, first, second, watch(object{"Events": []object{sent("k1", "65", 3, false)}})},
		{empty, first, watch(object{"IsProgressNotify": true, "Revision": 2})},
		{{1, 2, get("k1", 0), found(3, newer)}},
	} {
		res := Checker{}.Check(t.Context(), &check.Input{History: historyOf(t, calls)})
		x := findingtest.Example{Text: res.Reason}
		for _, f := range res.Findings {
			x.Class, x.Text = f.Class, f.Text
			if f.Wrong != nil {
				x.Expected = f.Wrong.Expected
			}
		}
		examples = append(examples, x)
	}
	findingtest.Check(t, "Imported histories of etcd", examples)
}
