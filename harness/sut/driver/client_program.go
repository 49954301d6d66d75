package driver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// programBackend carries out operations with messages to a client program.
type programBackend struct {
	*programConn
	leader *sut.NodeID
}

// doWithHint sends a message, and keeps the leader that an error names.
func (b programBackend) doWithHint(ctx context.Context, message request) (reply, error) {
	r, err := b.do(ctx, message)
	var hint struct{ Error struct{ Leader sut.NodeID } }
	if err != nil && b.spec.LeaderHint {
		_ = json.Unmarshal(r.line, &hint) // without a reply there is no hint
	}
	*b.leader = hint.Error.Leader
	return r, err
}

// Do implements [sut.Doer].
func (b programBackend) Do(
	ctx context.Context, workload, f, key string, value json.RawMessage,
) (json.RawMessage, error) {
	r, err := b.doWithHint(ctx, request{Workload: workload, Function: f, Key: key, Value: value})
	return r.Value, err
}

func (b programBackend) call(ctx context.Context, op operation, q question) (outcome, error) {
	message := request{Function: op.name, Key: q.Key, arguments: q.arguments}
	switch op.name {
	case "cas":
		message.Old, message.New = &q.Old, &q.New
	case "put", "append", "put_guarded":
		message.Value, _ = json.Marshal(q.Value) // encoding a string never fails
	}
	r, err := b.doWithHint(ctx, message)
	switch {
	case hasCode(err, keyAbsent) && (op.no == isAbsent || op.name == "cas"):
		return absentKey{}, nil
	case hasCode(err, preconditions) && op.name == "cas":
		return replyOutcome{op: op, fields: replyFields{op.flag: json.RawMessage("false")}}, nil
	case err != nil:
		return nil, err
	}
	o := replyOutcome{op: op, onlyStrings: b.system.spec.wantsStringValues()}
	if err := json.Unmarshal(r.line, &o.fields); err != nil {
		return nil, sut.Unreadable(err)
	}
	// The names of the fields of a [reply] may be in any case, such as "Value".
	o.fields["value"] = r.Value
	if r.Swapped != nil {
		o.fields["swapped"] = strconv.AppendBool(nil, *r.Swapped)
	}
	if op.compacts && o.has("compacted") {
		version, err := parsed(o, "compacted", parseUint)
		if err != nil {
			return nil, err
		}
		return nil, sut.CompactedError{Version: version}
	}
	if op.name == "cas" && string(o.fields[op.flag]) == "false" && o.isNull("value") {
		return absentKey{}, nil
	}
	return o, nil
}

// askProgram sends a single message to a program of its own for n.
func (s *System) askProgram(ctx context.Context, n sut.Node, message request) error {
	c := s.privateProgram(n)
	defer c.Close()
	_, err := c.do(ctx, message)
	return err
}

// replyOutcome finds results in the fields of a program's reply.
type replyOutcome struct {
	op          operation
	fields      replyFields
	onlyStrings bool // a value must be a string
}

type replyFields = map[string]json.RawMessage

func (o replyOutcome) isNull(name string) bool { return string(o.fields[name]) == "null" }

func (o replyOutcome) positive() (bool, error) {
	if o.op.flag != "" {
		return parsed(o, o.op.flag, strconv.ParseBool)
	}
	return !o.isNull("value"), nil
}

func (o replyOutcome) has(name string) bool { return o.fields[name] != nil && !o.isNull(name) }

// result returns a string without its quotes, and a number or a truth value as written.
func (o replyOutcome) result(name string) (s string, _ error) {
	raw := o.fields[name]
	switch {
	case name == "value" && !o.has(name):
		return "", errors.New("the client program answered without a value")
	case !o.has(name):
		return "", fmt.Errorf("the client program answered without the field %s", name)
	case name == "value" && o.onlyStrings && raw[0] != '"':
		return "", fmt.Errorf("the client program answered a value that is not a string: %.100s", raw)
	case raw[0] == '[' || raw[0] == '{':
		return "", fmt.Errorf("the client program answered %.100s as %s", raw, name)
	case raw[0] == '"':
		err := json.Unmarshal(raw, &s)
		return s, err
	}
	return string(raw), nil
}

func (o replyOutcome) items() (all []outcome, _ error) {
	var list []replyFields
	if json.Unmarshal(o.fields["items"], &list) != nil || list == nil {
		return nil, fmt.Errorf("the client program answered %s without a list of objects as items",
			o.op.name)
	}
	for _, fields := range list {
		all = append(all, replyOutcome{fields: fields})
	}
	return all, nil
}
