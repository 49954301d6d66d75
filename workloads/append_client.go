package workloads

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// A list is stored as its elements, each followed by a space. A register is stored as its value.

// isList reports whether key belongs to a list.
func isList(key string) bool { return strings.HasPrefix(key, "a") }

// storedJSON returns what the store holds, as JSON. List elements that no client can have appended
// become strings, so that the checker reports them.
func storedJSON(key string, v sut.Value) json.RawMessage {
	if !isList(key) {
		return registerValue(v)
	}
	elements := []json.RawMessage{}
	if text, terminated := strings.CutSuffix(v.Data, " "); terminated {
		for e := range strings.SplitSeq(text, " ") {
			if n, err := strconv.ParseInt(e, 10, 64); err != nil || strconv.FormatInt(n, 10) != e {
				e = jsonText(e)
			}
			elements = append(elements, json.RawMessage(e))
		}
	} else if v.Data != "" {
		elements = append(elements, json.RawMessage(jsonText(v.Data)))
	}
	return payload.JSON(elements)
}

// sendAsTxn sends the steps to the store as one transaction.
func sendAsTxn(ctx context.Context, conn sut.Conn, steps []payload.Step) ([]payload.Step, error) {
	var t sut.Txn
	for _, s := range steps {
		st := sut.Step{Do: sut.StepGet, Key: s.Key}
		switch s.F {
		case "append":
			st.Do, st.Value = sut.StepAppend, string(s.Value)+" "
		case "w":
			st.Do, st.Value = sut.StepPut, string(s.Value)
		case payload.StepIncrement:
			st.Do = sut.StepFail
		case payload.StepDelete:
			st.Do = sut.StepDelete
		}
		t.Then = append(t.Then, st)
	}
	res, err := conn.(sut.Transactor).Txn(ctx, t)
	if err != nil {
		return nil, err
	}
	if !res.Succeeded || len(res.Values) != len(steps) {
		return nil, errors.New("the answer does not fit the transaction")
	}
	response := make([]payload.Step, len(steps))
	for i, s := range steps {
		response[i] = s
		if s.F == "r" {
			response[i].Value = storedJSON(s.Key, res.Values[i])
		}
	}
	return response, nil
}

// compareAndWrite reads the keys of the steps, applies the steps locally, and writes the results if
// nothing has changed in the meantime. An error before the write is definite: nothing was written.
func compareAndWrite(
	ctx context.Context, conn sut.Conn, steps []payload.Step,
) ([]payload.Step, error) {
	stepOfKey, t := map[string]int{}, sut.Txn{}
	for _, s := range steps {
		if _, known := stepOfKey[s.Key]; !known {
			stepOfKey[s.Key] = len(t.Then)
			t.Then = append(t.Then, sut.Step{Do: sut.StepGet, Key: s.Key})
		}
	}
	found, err := conn.(sut.Transactor).Txn(ctx, t)
	if err == nil && len(found.Values) != len(t.Then) {
		err = errors.New("the answer does not fit the transaction")
	}
	if err != nil {
		return nil, sut.Failed(err)
	}
	write := sut.Txn{}
	current := map[string]sut.Value{}
	for key, i := range stepOfKey {
		current[key] = found.Values[i]
	}
	response := make([]payload.Step, len(steps))
	changed := map[string]bool{}
	for i, s := range steps {
		response[i] = s
		v := current[s.Key]
		switch s.F {
		case "r":
			response[i].Value = storedJSON(s.Key, v)
		case "append":
			v.Data, v.Present, changed[s.Key] = v.Data+string(s.Value)+" ", true, true
		case "w":
			v.Data, v.Present, changed[s.Key] = string(s.Value), true, true
		}
		current[s.Key] = v
	}
	for i, get := range t.Then {
		write.If = append(write.If, unchangedCondition(get.Key, found.Values[i]))
		if changed[get.Key] {
			put := sut.Step{Do: sut.StepPut, Key: get.Key, Value: current[get.Key].Data}
			write.Then = append(write.Then, put)
		}
	}
	if len(write.Then) == 0 {
		return response, nil
	}
	for _, s := range steps {
		if s.F == payload.StepIncrement {
			write.Then = append(write.Then, sut.Step{Do: sut.StepFail, Key: s.Key})
		}
	}
	return response, commit(ctx, conn, write)
}

// errChanged means that a transaction did not happen because its condition did not hold.
var errChanged = errors.New("what it read has changed")

// commit executes t. It returns a definite error if the condition of t does not hold.
func commit(ctx context.Context, conn sut.Conn, t sut.Txn) error {
	res, err := conn.(sut.Transactor).Txn(ctx, t)
	if err == nil && !res.Succeeded {
		return sut.Failed(errChanged)
	}
	return err
}

// unchangedCondition returns the condition that key still holds v.
func unchangedCondition(key string, v sut.Value) sut.Condition {
	c := sut.Condition{Key: key}
	switch {
	case !v.Present:
		c.Exists = new(bool)
	case v.Version > 0:
		c.Version = &v.Version
	default:
		c.Value = &v.Data
	}
	return c
}
