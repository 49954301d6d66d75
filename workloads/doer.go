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

// asCapability returns conn as T, the interface of a capability, if conn offers that capability.
func asCapability[T any](conn sut.Conn, a sut.Ability) (T, bool) {
	t, ok := conn.(T)
	if s, selective := conn.(sut.Selective); selective {
		ok = ok && s.Offers(a)
	}
	return t, ok
}

// doerOf returns conn as a [sut.Doer] if conn carries out whole operations of the workload.
func doerOf(conn sut.Conn, workload string) (sut.Doer, bool) {
	return asCapability[sut.Doer](conn, sut.AbleAll(workload))
}

// runOnClient has the client execute op, which belongs to the given workload. It decodes the result
// into response, or expects no result if response is nil.
func runOnClient(
	ctx context.Context, client sut.Doer, workload string, op history.Op, response any,
) history.Op {
	raw, err := client.Do(ctx, workload, op.F, op.Key, op.Value)
	if err == nil && response != nil {
		err = decodeResponse(raw, response)
	}
	return Complete(op, op.OnlyReads(), response, err)
}

// decodeResponse decodes a client's response and returns an error if it has the wrong form. Such an
// error does not show whether the operation happened.
func decodeResponse(raw json.RawMessage, response any) error {
	if raw == nil {
		return errors.New("the answer has no value")
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if err := dec.Decode(response); err != nil {
		return sut.Unreadable(fmt.Errorf("the answer %.100s: %w", raw, err))
	}
	return nil
}

// txnByClient has the client execute the steps as one transaction.
func txnByClient(
	ctx context.Context, conn sut.Conn, steps []payload.Step,
) (response []payload.Step, err error) {
	raw, err := conn.(sut.Doer).Do(ctx, Append{}.Name(), "txn", "", payload.JSON(steps))
	if err == nil {
		err = decodeResponse(raw, &response)
	}
	if err == nil && len(response) != len(steps) {
		err = sut.Unreadable(fmt.Errorf("%d steps were answered with %d", len(steps), len(response)))
	}
	if err != nil {
		return nil, err
	}
	for i, s := range steps {
		if s.F == "r" {
			s.Value = response[i].Value
		}
		response[i] = s
		if isList(s.Key) && string(s.Value) == "null" {
			response[i].Value = json.RawMessage("[]")
		}
	}
	return response, nil
}
