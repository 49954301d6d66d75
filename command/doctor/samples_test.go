package doctor

import (
	"errors"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/run"
)

func TestSamplesShowWholeTransactions(t *testing.T) {
	var s samples
	add := func(call uint64, request, response string, err error) {
		e := exchange.Exchange{Operation: "txn", Node: "n1", Request: request, Answer: response,
			Meaning: "ok", Err: err, Call: call, More: call > 1 && request != "COMMIT" &&
				request != "ROLLBACK"}
		if err != nil {
			e.Meaning = "fail"
		}
		s.add(e)
	}
	add(1, "BEGIN", "", errors.New("connection refused"))
	add(2, "BEGIN", "", nil)
	add(3, "BEGIN", "", nil)
	add(4, "BEGIN", "", nil)
	add(2, "SELECT 1", "a", nil)
	add(3, "SELECT 2", "a  b\nc\n", nil)
	add(4, "DELETE", "40001", errors.New("conflict"))
	add(2, "COMMIT", "", nil)
	add(3, "COMMIT", "", nil)
	add(4, "ROLLBACK", "", nil)
	const want = `txn on n1
  request  BEGIN
  request  DELETE
  response 40001
  means    fail: conflict
  request  ROLLBACK
txn on n1
  request  BEGIN
  request  SELECT 2
  response a  b
           c
           (ends with a line break, which trim removes)
  request  COMMIT
  means    ok
`
	var got strings.Builder
	if s.write(&got); got.String() != want {
		t.Errorf("got\n%swant\n%s", &got, want)
	}
}

func TestARequestNumberIsNoNodeID(t *testing.T) {
	check := newSystemCheck(run.Spec{})
	for _, e := range []exchange.Exchange{
		{Node: "n1", Request: `{"id":178}`, Answer: `{"id": 178, "status": {}}`},
		{Node: "n2", Request: `{"id":7}`, Answer: `{"id": 7, "status": {"id": "7"}}`},
	} {
		e.Operation, e.Meaning = "status", "ok"
		check.observe(e)
	}
	nodes := make([]node, 2)
	nodes[0].ID, nodes[1].ID = "n1", "n2"
	if findStoreIDs(nodes, "", check.responses); nodes[0].storeID != "" || nodes[1].storeID != "7" {
		t.Errorf("got the IDs %q and %q, want none and 7", nodes[0].storeID, nodes[1].storeID)
	}
}
