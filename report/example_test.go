package report_test

import (
	"fmt"
	"os"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func ExampleBuild() {
	h := &history.History{Complete: true, Ops: history.List([]history.Op{
		{Index: 0, Type: history.Invoke, F: "write", Key: "a", Value: []byte("1"), Time: ms(10)},
		{Index: 1, Type: history.Ok, F: "write", Key: "a", Value: []byte("1"), Time: ms(12)},
	}...)}
	results := []check.Result{{Property: "linearizable reads and writes",
		Validity: check.Valid, Summary: "1 operation on 1 key"}}
	r := runreport.Build(runreport.Input{Run: runreport.Run{Workload: "register", Seed: 7},
		History: h, Evidence: failure.Find(h, check.Valid, results, nil)})
	if err := r.WriteText(os.Stdout, runreport.Options{Brief: true}); err != nil {
		fmt.Println(err)
	}
	// Output:
	// VALID  register, seed 7
	//
	//   promises  1 kept
	//   faults    none
	//   clients   1 operation, 500 ok per second; p50 2.0 ms, p99 2.0 ms
	//   outage    longest: 2.0 ms, from 0.010 s
}
