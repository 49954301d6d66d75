package workloads

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// offered returns conn as T, the interface of an ability, if conn offers that ability.
func offered[T any](conn sut.Conn, a sut.Ability) (T, bool) {
	t, ok := conn.(T)
	if s, selective := conn.(sut.Selective); selective {
		ok = ok && s.Offers(a)
	}
	return t, ok
}

// doerOf returns conn as a [sut.Doer] if conn carries out whole operations of the workload.
func doerOf(conn sut.Conn, workload string) (sut.Doer, bool) {
	return offered[sut.Doer](conn, sut.AbleAll(workload))
}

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

// txnByClient has the client execute the steps as one transaction.
func txnByClient(
	ctx context.Context, conn sut.Conn, steps []payload.Step,
) (answer []payload.Step, err error) {
	raw, err := conn.(sut.Doer).Do(ctx, Append{}.Name(), "txn", "", payload.JSON(steps))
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
		if s.F == "r" {
			s.Value = answer[i].Value
		}
		if answer[i] = s; isList(s.Key) && string(s.Value) == "null" {
			answer[i].Value = json.RawMessage("[]")
		}
	}
	return answer, nil
}
