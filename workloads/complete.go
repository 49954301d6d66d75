package workloads

import (
	"encoding/json"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Complete returns op with its outcome, given the response and the error of the adapter. Every
// return path of [Workload.Do] goes through Complete, the only place where an error becomes Fail or
// Info:
//
//   - no error: Ok, with the response as JSON in Value; a nil response leaves Value as it is;
//   - an error that proves that nothing happened (see [sut.Failed]): Fail;
//   - any error, if readOnly says that the operation changes nothing: Fail, since it does not
//     matter whether the store executed it;
//   - any other error: Info.
//
// A response that cannot be encoded as JSON counts as an error of the test, not of the store; see
// [sut.Own].
func Complete(op history.Op, readOnly bool, response any, err error) history.Op {
	if err != nil {
		op.Type = history.Info
		if readOnly || sut.Definite(err) {
			op.Type = history.Fail
		}
		op.Error = err.Error()
		if sut.IsUnreadable(err) {
			op.Error = history.Unreadable(op.Error)
		}
		if sut.IsOwn(err) {
			op.Error = history.OwnTrouble(op.Error)
		}
		return op
	}
	if response != nil {
		raw, err := json.Marshal(response)
		if err != nil {
			return Complete(op, readOnly, nil, sut.Own(fmt.Errorf("encode the answer: %w", err)))
		}
		op.Value = raw
	}
	op.Type = history.Ok
	return op
}

// unknownFunction returns the error for an operation that a workload does not have. It indicates a
// bug in the generator.
func unknownFunction(op history.Op) error {
	return sut.Failed(fmt.Errorf("unknown function %q", op.F))
}
