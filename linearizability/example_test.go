package linearizability_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// Decide takes operations with their times. Here the second read begins after both writes have
// ended, but returns the value of the first one.
func ExampleDecide() {
	ops := []register.Op{
		{Kind: register.Write, B: 1, Call: 10, Ret: 20, ID: 0},
		{Kind: register.Read, A: 1, Call: 30, Ret: 40, ID: 1},
		{Kind: register.Write, B: 2, Call: 50, Ret: 60, ID: 2},
		{Kind: register.Read, A: 1, Call: 70, Ret: 80, ID: 3},
	}
	d := linearizability.Decide(context.Background(), ops, linearizability.DefaultBudget())
	fmt.Println(d.Answer, "by", d.Engine)
	for _, o := range linearizability.Minimize(context.Background(), ops, d.Core) {
		fmt.Println(o.ID, o.String())
	}
	// Output:
	// illegal by zones
	// 0 write 1
	// 2 write 2
	// 3 read=1
}

// A Checker checks a whole history, here in Jepsen's format, and describes what it finds.
func ExampleChecker() {
	r, err := importer.Read(strings.NewReader(`
{:process 0, :type :invoke, :f :write, :value 7, :time 1000000}
{:process 0, :type :ok,     :f :write, :value 7, :time 2000000}
{:process 1, :type :invoke, :f :read,  :value nil, :time 3000000}
{:process 1, :type :ok,     :f :read,  :value nil, :time 4000000}
`), importer.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}
	checker := linearizability.NewChecker(linearizability.Options{Model: "cas-register"})
	res := checker.Check(context.Background(), &check.Input{History: r.History})
	fmt.Println(res.Validity)
	fmt.Println(res.Findings[0].Class)
	fmt.Println("expected:", res.Findings[0].Wrong.Expected)
	fmt.Println(strings.ReplaceAll(res.Findings[0].Summary(), ", ", ",\n"))
	// Output:
	// invalid
	// stale read
	// expected: 7 or newer
	// A read returned no value,
	// although the store had acknowledged the value 7 before the read began.
}

// A Live receives each operation as it is recorded, and reports the first violation at once.
func ExampleLive() {
	live := linearizability.NewLive()
	for i, op := range []history.Op{
		{Process: 0, Type: history.Invoke, F: "write", Key: "x", Value: json.RawMessage("1")},
		{Process: 0, Type: history.Ok, F: "write", Key: "x", Time: time.Millisecond},
		{Process: 1, Type: history.Invoke, F: "read", Key: "x", Time: 2 * time.Millisecond},
		{Process: 1, Type: history.Ok, F: "read", Key: "x", Value: json.RawMessage("null"),
			Time: 3 * time.Millisecond},
	} {
		op.Index = int64(i)
		if bad := live.Append(op); bad != nil {
			fmt.Printf("%s of %s at operation %d\n", bad.Class, bad.Key, bad.Ops[0])
		}
	}
	// Output:
	// stale read of x at operation 3
}

// A custom model defines the functions of an object and their effect on its state. This one is a
// mark that only increases.
func ExampleModel() {
	mark := linearizability.Model{
		Name: "mark", Functions: map[string]bool{"raise": false, "read": true}, Init: "0",
		Step: func(state string, op *linearizability.Operation) []string {
			switch {
			case op.F == "raise" && len(op.Arg) >= len(state) && op.Arg > state:
				return []string{op.Arg}
			case op.F == "read" && op.Answered && op.Answer != state:
				return nil
			}
			return []string{state}
		},
	}
	r, err := importer.Read(strings.NewReader(`
{:process 0, :type :invoke, :f :raise, :value 5, :time 1000000}
{:process 0, :type :ok,     :f :raise, :value 5, :time 2000000}
{:process 0, :type :invoke, :f :raise, :value 3, :time 3000000}
{:process 0, :type :ok,     :f :raise, :value 3, :time 4000000}
{:process 1, :type :invoke, :f :read,  :value nil, :time 5000000}
{:process 1, :type :ok,     :f :read,  :value 3, :time 6000000}
`), importer.Options{})
	if err != nil {
		fmt.Println(err)
		return
	}
	checker := linearizability.NewChecker(linearizability.Options{Own: &mark})
	res := checker.Check(context.Background(), &check.Input{History: r.History})
	fmt.Println(res.Validity, res.Findings[0].Ops)
	// Output:
	// invalid [0 4]
}

// DecideModel takes a model and operations written for porcupine, and returns operations that
// cannot all have happened.
func ExampleDecideModel() {
	type input struct {
		write bool
		value int
	}
	register := porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, in, out any) (bool, any) {
			if op := in.(input); op.write {
				return true, op.value
			}
			return out == state, state
		},
	}
	ops := []porcupine.Operation{
		{ClientId: 0, Input: input{true, 7}, Call: 1, Return: 2},
		{ClientId: 1, Input: input{false, 0}, Output: 7, Call: 3, Return: 4},
		{ClientId: 0, Input: input{true, 1}, Call: 5, Return: 6},
		{ClientId: 1, Input: input{false, 0}, Output: 7, Call: 7, Return: 8},
		{ClientId: 1, Input: input{false, 0}, Output: 1, Call: 9, Return: 10},
	}
	d := linearizability.DecideModel(context.Background(), register, ops,
		linearizability.DefaultBudget())
	fmt.Println(d.Answer, d.Core)
	// Output:
	// illegal [0 1 2 3]
}

// Visualize writes porcupine's page for one key.
func ExampleVisualize() {
	h := &history.History{}
	h.Ops.Append(
		history.Op{Type: history.Invoke, F: "write", Key: "x", Value: json.RawMessage("1")},
		history.Op{Type: history.Ok, F: "write", Key: "x", Time: time.Millisecond},
	)
	var page strings.Builder
	err := linearizability.Visualize(context.Background(), h, "x", &page)
	fmt.Println(err, strings.Contains(page.String(), "write 1"))
	// Output:
	// <nil> true
}

// Minimize returns a few operations that show a violation.
func ExampleMinimize() {
	var ops []register.Op
	for i := range int64(100) { // a client that writes and reads
		value := register.Value(i + 1)
		ops = append(ops, register.Op{Kind: register.Write, B: value, Call: 10 * i, Ret: 10*i + 1},
			register.Op{Kind: register.Read, A: value, Call: 10*i + 2, Ret: 10*i + 3})
	}
	ops = append(ops, register.Op{Kind: register.Read, A: 99, Call: 1000, Ret: 1001}) // it is stale
	few := linearizability.Minimize(context.Background(), ops, nil)
	fmt.Println(len(ops), len(few))
	// Output:
	// 201 5
}

// Picture draws the operations of a finding.
func ExamplePicture() {
	h := &history.History{}
	for i, op := range []history.Op{
		{Process: 0, Type: history.Invoke, F: "write", Key: "x", Value: json.RawMessage("1")},
		{Process: 0, Type: history.Ok, F: "write", Key: "x", Time: time.Millisecond},
		{Process: 1, Type: history.Invoke, F: "read", Key: "x", Time: 2 * time.Millisecond},
		{Process: 1, Type: history.Ok, F: "read", Key: "x", Value: json.RawMessage("null"),
			Time: 3 * time.Millisecond},
	} {
		op.Index = int64(i)
		h.Ops.Append(op)
	}
	res := linearizability.NewChecker(linearizability.Options{}).Check(context.Background(),
		&check.Input{History: h})
	var page strings.Builder
	err := linearizability.Picture(h, &res.Findings[0], &page)
	fmt.Println(err, strings.Contains(page.String(), "read"))
	// Output:
	// <nil> true
}
