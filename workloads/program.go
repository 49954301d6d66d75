package workloads

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// runOnClient has the client execute op, which belongs to the given workload. It decodes the result
// into answer, or expects no result if answer is nil.
func runOnClient(
	ctx context.Context, client sut.Doer, workload string, op history.Op, answer any,
) history.Op {
	raw, err := client.Do(ctx, workload, op.F, op.Key, op.Value)
	if err == nil && answer != nil {
		err = decodeAnswer(raw, answer)
	}
	return Complete(op, op.OnlyReads(), answer, err)
}

// decodeAnswer decodes a client's answer and returns an error if it has the wrong form. Such an
// error does not show whether the operation happened.
func decodeAnswer(raw json.RawMessage, answer any) error {
	if raw == nil {
		return errors.New("the answer has no value")
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if err := dec.Decode(answer); err != nil {
		return sut.Unreadable(fmt.Errorf("the answer %.100s: %w", raw, err))
	}
	return nil
}

// byClient has the client execute the steps as one transaction.
func byClient(ctx context.Context, conn sut.Conn, steps []step) (answer []step, err error) {
	raw, err := conn.(sut.Doer).Do(ctx, Append{}.Name(), "txn", "", toJSON(steps))
	if err == nil {
		err = decodeAnswer(raw, &answer)
	}
	if err == nil && len(answer) != len(steps) {
		err = sut.Unreadable(fmt.Errorf("%d steps were answered with %d", len(steps), len(answer)))
	}
	if err != nil {
		return nil, err
	}
	for i, s := range steps {
		if s.f == "r" {
			s.value = answer[i].value
		}
		if answer[i] = s; isList(s.key) && string(s.value) == "null" {
			answer[i].value = json.RawMessage("[]")
		}
	}
	return answer, nil
}
