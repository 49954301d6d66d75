package described

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// requestCaller is the [caller] that sends the requests which a system file describes.
type requestCaller struct {
	*requestConn
	leader sut.NodeID // named by the latest response
}

func (c *requestCaller) Leader() sut.NodeID { return c.leader }

func (c *requestCaller) call(
	ctx context.Context, op sysfile.Operation, req tmpl.RequestData,
) (outcome, error) {
	req.ReadOnly = op.ReadOnly
	req.DataArguments = dataArguments("", op.Name)
	return c.callRequest(ctx, op.Name, op.Request, req)
}

// callRequest sends op, the request of the named operation, and returns its outcome.
func (c *requestCaller) callRequest(
	ctx context.Context, name string, op *sysfile.OperationSpec, req tmpl.RequestData,
) (outcome, error) {
	resp, class, err := c.do(ctx, &op.OpSpec, req)
	c.recordLeaderHint(resp, err)
	switch {
	case err != nil:
		return nil, err
	case class == sysfile.MeansAbsent:
		return absentKey{}, nil
	case class == sysfile.MeansMismatch && name == "cas":
		return failedCAS(op, resp), nil
	case class == sysfile.MeansCompacted:
		return nil, sut.CompactedError{Version: req.Version}
	}
	return templateOutcome{response: &resp, meaning: class, templates: op}, nil
}

// recordLeaderHint sets c.leader from the response to a request that ended with err.
func (c *requestCaller) recordLeaderHint(resp response, err error) {
	c.leader = ""
	if err != nil {
		hint, _ := c.spec.LeaderHint.Render(resp) // most errors name no leader
		c.leader = c.requests.layout.leaderID(hint, c.nodeData.All)
	}
}

// failedCAS returns the outcome of a cas that found an unexpected value. resp may be the response
// to the cas itself, or to a request under "before". That request's template extracts the value.
func failedCAS(cas *sysfile.OperationSpec, resp response) outcome {
	o := templateOutcome{response: &resp, meaning: sysfile.MeansMismatch,
		templates: &sysfile.OperationSpec{}}
	switch {
	case resp.valueErr != nil: // there is no value to extract
	case resp.request == &cas.OpSpec:
		o.templates = cas
	default:
		o.templates.Value = resp.request.Value
	}
	return o
}

// Do implements [sut.Doer].
func (c *requestCaller) Do(
	ctx context.Context, workload, f, key string, value json.RawMessage,
) (json.RawMessage, error) {
	request, given := c.spec.Workloads[workload][f]
	if !given {
		return nil, sut.Failed(fmt.Errorf("the system %s has no %s in the workload %s: %w",
			c.spec.Name, f, workload, errors.ErrUnsupported))
	}
	known := sysfile.NativeOperations()[workload]
	op := known[slices.Index(sysfile.OperationNames(known), f)]
	req := tmpl.RequestData{Key: key, Value: string(value), ReadOnly: op.ReadOnly,
		DataArguments: dataArguments(workload, f)}
	var g grant
	switch {
	case workload == sysfile.LogWorkload && op.ReadOnly:
		req.Offset, _ = parseInt(req.Value) // the workload sends an integer
	case workload == "lease": // the argument is either a grant or the ID of a lease
		if json.Unmarshal(value, &g) == nil {
			req.Arguments = tmpl.TTLArguments(time.Duration(g.Millis) * time.Millisecond)
		} else if json.Unmarshal(value, &g.ID) == nil {
			req.Lease = g.ID
		}
	}
	o, err := c.callRequest(ctx, op.Name, &request, req)
	switch {
	case err != nil:
		return nil, err
	case o == absentKey{}:
		return json.RawMessage(op.NegativeResult), nil
	case workload == sysfile.LogWorkload:
		return logResult(o)
	case slices.Contains(op.RequiredResults, "lease"):
		if g, err = grantOf(o); err != nil {
			return nil, err
		}
		return json.Marshal(g)
	case slices.Contains(op.OptionalResults, "value"):
		return parseResult(o, "value", parseJSON)
	}
	return json.RawMessage("true"), nil
}

// logResult returns the result of an operation on a log: the list of [offset, message] that a read
// found, or the offset of an append if the file has a template for it.
func logResult(o outcome) (json.RawMessage, error) {
	if o.has("offset") {
		offset, err := parseResult(o, "offset", parseInt)
		return strconv.AppendInt(nil, offset, 10), err
	}
	if !o.has("items") {
		return nil, nil
	}
	items, err := o.items()
	if err != nil {
		return nil, err
	}
	entries := make([][2]any, len(items))
	for i, item := range items {
		offset, err := parseResult(item, "offset", parseInt)
		if err != nil {
			return nil, err
		}
		message, err := item.result("value")
		if err != nil {
			return nil, err
		}
		entries[i] = [2]any{offset, message}
	}
	return json.Marshal(entries)
}

// parseJSON accepts JSON other than null, which the template function json prints for a missing
// field.
func parseJSON(s string) (json.RawMessage, error) {
	s = strings.TrimSpace(s)
	if s == "null" || !json.Valid([]byte(s)) {
		return nil, tmpl.ErrMissing
	}
	return json.RawMessage(s), nil
}

// templateOutcome is an [outcome] that extracts results from a response with the file's templates.
type templateOutcome struct {
	response  *response // shared with the elements of its list
	meaning   sysfile.Meaning
	templates *sysfile.OperationSpec
	// namePrefix precedes the name of a result. It is "item." for an element of a list, and otherwise
	// empty.
	namePrefix string
	item       any // that element
}

func (o templateOutcome) positive() (bool, error) {
	if o.namePrefix != "" {
		return parseResult(o, "found", strconv.ParseBool)
	}
	return o.meaning == sysfile.MeansOK, nil
}

func (o templateOutcome) has(name string) bool {
	return o.templates.Template(o.namePrefix+name).Template != nil
}

func (o templateOutcome) result(name string) (string, error) {
	if name == "value" && o.response.valueErr != nil {
		return "", o.response.valueErr
	}
	if name == "value" && !o.has(name) {
		return o.response.Body, nil
	}
	data := o.response.ResponseData
	data.Item = o.item
	s, err := o.templates.Template(o.namePrefix + name).RenderResult(data)
	if err != nil {
		return "", fmt.Errorf("find the %s in %.100q: %w", o.namePrefix+name, o.response.Body, err)
	}
	return s, nil
}

func (o templateOutcome) items() (all []outcome, err error) {
	list, ok := o.templates.Items.List(&o.response.ResponseData)
	if !ok {
		list, err = parseResult(o, "items", parseList)
	}
	all = make([]outcome, len(list))
	for i, element := range list {
		all[i] = templateOutcome{response: o.response, templates: o.templates, namePrefix: "item.",
			item: element}
	}
	return all, err
}

func parseList(s string) ([]any, error) {
	list, ok := tmpl.DecodeJSON([]byte(s)).([]any)
	if !ok {
		return nil, tmpl.ErrMissing
	}
	return list, nil
}
