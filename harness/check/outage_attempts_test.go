package check

import (
	"fmt"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

func TestAnOutageSaysWhatWasTried(t *testing.T) {
	limit := Promises{Nodes: []string{"n1"}, AvailabilityLimit: time.Second}
	outage := func(functions ...string) func(*run) {
		return func(r *run) {
			r.ask(0, "n1", "write", "a", history.Ok).ask(0, "n1", "read", "a", history.Ok)
			for i := range 20 {
				r.askAndFail("n1", functions[i%len(functions)], "a", 1)
				r.change(func(ops []history.Op) { ops[len(ops)-1].Error = fmt.Sprint("timeout at ", i) })
			}
			r.ask(0, "n1", "write", "a", history.Ok).ask(0, "n1", "read", "a", history.Ok)
		}
	}
	testChecker(t, Availability{}, []checkCase{
		{name: "reads and writes", promises: limit, run: outage("read", "write"), want: Invalid,
			says: " s.\nFailed requests:\n  20 x read, write on n1: timeout at 0\n"},
		{name: "only reads", promises: limit, run: outage("read"), want: Invalid,
			says: "Writes were held back from 0.020 s to 2.020 s: raftcheck sent only reads. The outage " +
				"ended as soon as it sent writes again."},
	})
}
