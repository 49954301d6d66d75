package linearizability

import (
	"encoding/json"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// keyOps are the operations on one key.
type keyOps struct {
	key string
	ops []register.Op
	// failed holds the writes that were reported as failed, and the compare-and-sets that reported a
	// mismatch. They must not have written anything, so a finding cites them if their value was read.
	failed []register.Op
	// values holds the JSON text of each value by its number; the first is the text of Absent.
	values   []string
	numberOf map[string]register.Value // the number of each value, by its canonical JSON
	// integers holds the numbers of values that are short integers, which most values are.
	integers map[uint64]register.Value
}

// decode decodes the operations on one key. The ID of an operation is its index in calls. Failed
// operations and reads without a response constrain nothing and are left out.
//
//	read               ok: the value, or null for absent
//	write   v          ok: anything
//	delete             ok: anything
//	cas     [old,new]  ok: {"swapped":true}, {"swapped":false} or {"swapped":false,"found":v}
//
// Values are compared as JSON texts. A null in a response is absent.
func decode(h *history.History, calls []history.Call, keyCalls history.KeyCalls) (*keyOps, error) {
	n := len(keyCalls.Calls)
	k := &keyOps{
		key: keyCalls.Key, ops: make([]register.Op, 0, n),
		values:   append(make([]string, 0, n/2+1), "null"),
		numberOf: map[string]register.Value{"null": register.Absent},
		integers: make(map[uint64]register.Value, n/2),
	}
	for _, i := range keyCalls.Calls {
		if err := k.add(h, &calls[i], i); err != nil {
			return nil, fmt.Errorf("operation %d: %w", calls[i].Invoke, err)
		}
	}
	return k, nil
}

// add decodes one operation.
func (k *keyOps) add(h *history.History, c *history.Call, id int32) error {
	begin := h.Invocation(c)
	op := register.Op{
		Call: int64(c.From), Ret: int64(c.To), ID: id, Maybe: c.Outcome == history.Info,
	}
	var response json.RawMessage
	if c.Outcome == history.Ok {
		response = h.Completion(c).Value
	}
	var err error
	switch begin.F {
	case "read", "get":
		op.Kind = register.Read
		if c.Outcome != history.Ok {
			return nil
		}
		op.A, err = k.intern(response)
	case "write", "put":
		op.Kind = register.Write
		op.B, err = k.intern(begin.Value)
	case "delete":
		op.Kind = register.Write
		if string(response) == "false" { // there was nothing to delete
			op.Kind = register.Read
			op.A, err = k.intern(json.RawMessage("null"))
		}
	case "cas":
		err = k.decodeCAS(&op, begin.Value, response)
	default:
		return fmt.Errorf("a register has no function %q", begin.F)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", begin.F, err)
	}
	switch {
	case c.Outcome != history.Fail:
		k.ops = append(k.ops, op)
	case op.Mutates():
		k.failed = append(k.failed, op)
	}
	return nil
}

// decodeCAS fills in op from the argument of a compare-and-set and its response, which may be nil.
func (k *keyOps) decodeCAS(op *register.Op, arg, response json.RawMessage) error {
	op.Kind = register.CAS
	var pair []json.RawMessage
	err := json.Unmarshal(arg, &pair)
	if err != nil || len(pair) != 2 {
		return fmt.Errorf("argument %.40s: want [old,new]", arg)
	}
	if op.A, err = k.intern(pair[0]); err != nil {
		return err
	}
	if op.B, err = k.intern(pair[1]); err != nil {
		return err
	}
	if response == nil {
		return nil
	}
	var res struct {
		Swapped *bool           `json:"swapped"`
		Found   json.RawMessage `json:"found"`
	}
	if err := json.Unmarshal(response, &res); err != nil || res.Swapped == nil {
		return fmt.Errorf("answer %.40s: want {\"swapped\":…}", response)
	}
	if *res.Swapped {
		return nil
	}
	k.failed = append(k.failed, *op)
	op.Kind = register.Miss
	op.B = register.Absent
	if res.Found == nil {
		return nil
	}
	found, err := k.intern(res.Found)
	switch {
	case err != nil:
		return err
	case found == op.A:
		op.Kind = register.Impossible
	default:
		op.Kind, op.A = register.Read, found
	}
	return nil
}

// intern returns the number of a value, and assigns a number if the value is new.
func (k *keyOps) intern(raw json.RawMessage) (register.Value, error) {
	n, isInteger := parseInteger(raw)
	if isInteger {
		if v, ok := k.integers[n]; ok {
			return v, nil
		}
		v := k.addValue(string(raw))
		k.integers[n] = v
		return v, nil
	}
	if v, ok := k.numberOf[string(raw)]; ok {
		return v, nil
	}
	text, err := canonical(raw)
	if err != nil {
		return 0, err
	}
	if text != string(raw) {
		return k.intern(json.RawMessage(text))
	}
	v := k.addValue(text)
	k.numberOf[text] = v
	return v, nil
}

// addValue assigns the next number to a value.
func (k *keyOps) addValue(text string) register.Value {
	k.values = append(k.values, text)
	return register.Value(len(k.values) - 1)
}

// parseInteger parses a non-negative integer of at most 18 digits without leading zeros.
func parseInteger(raw []byte) (n uint64, ok bool) {
	if len(raw) == 0 || len(raw) > 18 || raw[0] == '0' && len(raw) > 1 {
		return 0, false
	}
	for _, c := range raw {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + uint64(c-'0')
	}
	return n, true
}
