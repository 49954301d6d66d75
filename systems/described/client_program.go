package described

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/program"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// programCaller is the [caller] that sends operations as messages to a client program.
type programCaller struct {
	*program.Conn
	spec   *sysfile.Spec
	leader sut.NodeID // named by the latest response
}

func (c *programCaller) Leader() sut.NodeID { return c.leader }

// doWithHint sends a message. If the reply is an error that names the leader, it stores that name
// in c.leader; otherwise it clears c.leader.
func (c *programCaller) doWithHint(
	ctx context.Context, message program.Request,
) (program.Reply, error) {
	r, err := c.Send(ctx, message)
	var hint struct{ Error struct{ Leader sut.NodeID } }
	if err != nil && c.spec.Program.LeaderHint {
		_ = json.Unmarshal(r.Line, &hint) // without a reply there is no hint
	}
	c.leader = hint.Error.Leader
	return r, err
}

// Do implements [sut.Doer].
func (c *programCaller) Do(
	ctx context.Context, workload, f, key string, value json.RawMessage,
) (json.RawMessage, error) {
	r, err := c.doWithHint(ctx, program.Request{Workload: workload, Function: f, Key: key,
		Value: value})
	return r.Value, err
}

func (c *programCaller) call(
	ctx context.Context, op sysfile.Operation, req tmpl.RequestData,
) (outcome, error) {
	message := program.Request{Function: op.Name, Key: req.Key, Arguments: req.Arguments}
	switch op.Name {
	case "cas":
		message.Old, message.New = &req.Old, &req.New
	case "put", "append", "put_guarded":
		message.Value, _ = json.Marshal(req.Value) // encoding a string never fails
	}
	r, err := c.doWithHint(ctx, message)
	switch {
	case program.HasCode(err, program.CodeKeyAbsent) &&
		(op.NegativeMeaning == sysfile.MeansAbsent || op.Name == "cas"):
		return absentKey{}, nil
	case program.HasCode(err, program.CodePreconditionFailed) && op.Name == "cas":
		return replyOutcome{op: op, fields: replyFields{op.SuccessField: json.RawMessage("false")}}, nil
	case err != nil:
		return nil, err
	}
	o := replyOutcome{op: op, onlyStrings: c.spec.WantsStringValues()}
	if err := json.Unmarshal(r.Line, &o.fields); err != nil {
		return nil, sut.Unreadable(err)
	}
	// A program may spell these two fields in any case, such as "Value". Decoding into a struct
	// ignores case and decoding into a map does not, so take them from the struct.
	o.fields["value"] = r.Value
	if r.Swapped != nil {
		o.fields["swapped"] = strconv.AppendBool(nil, *r.Swapped)
	}
	if op.MayBeCompacted && o.has("compacted") {
		version, err := parseResult(o, "compacted", parseUint)
		if err != nil {
			return nil, err
		}
		return nil, sut.CompactedError{Version: version}
	}
	if op.Name == "cas" && string(o.fields[op.SuccessField]) == "false" && o.isNull("value") {
		return absentKey{}, nil
	}
	return o, nil
}

// replyOutcome is an [outcome] whose results are the fields of a program's reply.
type replyOutcome struct {
	op          sysfile.Operation
	fields      replyFields
	onlyStrings bool // a value must be a string
}

type replyFields = map[string]json.RawMessage

func (o replyOutcome) isNull(name string) bool { return string(o.fields[name]) == "null" }

func (o replyOutcome) positive() (bool, error) {
	if o.op.SuccessField != "" {
		return parseResult(o, o.op.SuccessField, strconv.ParseBool)
	}
	return !o.isNull("value"), nil
}

func (o replyOutcome) has(name string) bool { return o.fields[name] != nil && !o.isNull(name) }

// result returns a field as text: a string without its quotes, a number or a boolean as written.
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
			o.op.Name)
	}
	for _, fields := range list {
		all = append(all, replyOutcome{fields: fields})
	}
	return all, nil
}
