package sysfile

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/itchyny/gojq"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Promises returns the promises that r states, by their keys.
func (r *APIRequest) Promises() map[api.Promise]string {
	var all map[api.Promise]string
	for kind, text := range map[api.Promise]string{api.Unique: r.Unique, api.Increases: r.Increases,
		api.Always: r.Always} {
		if r.From.Has(kind) && all == nil {
			all = map[api.Promise]string{}
		}
		if r.From.Has(kind) {
			all[kind] = text
		}
	}
	return all
}

// plainPath matches a promise that is an [api.Path]. Any other is a jq expression.
var plainPath = regexp.MustCompile(`^[\pL\d_*-]+(\.[\pL\d_*-]+)*$`)

// compilePromises compiles the jq expressions of r, in which each parameter is a variable.
func (r *APIRequest) compilePromises(errs *Errors, pools []string) {
	r.compiled, r.variables = map[api.Promise]*gojq.Code{}, nil
	for _, p := range r.params(pools) {
		r.variables = append(r.variables, "$"+p.Name)
	}
	promises := r.Promises()
	for _, kind := range collect.SortedKeys(promises) {
		if kind != api.Always && plainPath.MatchString(promises[kind]) {
			continue
		}
		query, err := gojq.Parse(promises[kind])
		if err == nil {
			r.compiled[kind], err = gojq.Compile(query, gojq.WithVariables(r.variables))
		}
		want := "a path such as job.id, or a jq expression such as .job.id"
		if kind == api.Always {
			want = "a jq condition in quotes, such as '.used <= .limit'"
		}
		errs.AddIf(err != nil, r.From.At(kind), "%v; want %s", err, want)
	}
}

// Stated evaluates the promises of r for a successful response. It returns nil if r has none.
func (r *APIRequest) Stated(
	ctx context.Context, args map[string]json.RawMessage, body []byte,
) *api.Stated {
	promises := r.Promises()
	if promises == nil {
		return nil
	}
	stated := &api.Stated{Values: map[api.Promise][]json.RawMessage{}}
	for _, kind := range collect.SortedKeys(promises) {
		values, err := r.evaluate(ctx, kind, api.Path(promises[kind]), args, body)
		if err == nil {
			stated.Values[kind], err = recorded(kind, values)
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			stated.Error = fmt.Sprintf("%s: %.200s", kind, err)
		}
	}
	return stated
}

// maxValues bounds the values that a promise selects from a response.
const maxValues = 10_000

// evaluate returns the values that a promise selects.
func (r *APIRequest) evaluate(
	ctx context.Context, kind api.Promise, path api.Path, args map[string]json.RawMessage, body []byte,
) (values []any, _ error) {
	if r.compiled[kind] == nil {
		return api.Select(body, path), nil
	}
	variables := make([]any, len(r.variables))
	for i, name := range r.variables {
		if arg := args[name[1:]]; arg != nil {
			variables[i] = api.Decode(arg)
		}
	}
	results := r.compiled[kind].RunWithContext(ctx, api.Decode(body), variables...)
	for v, ok := results.Next(); ok && len(values) <= maxValues; v, ok = results.Next() {
		if err, failed := v.(error); failed {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}

// recorded returns the values of a promise as the history has them: without null, and with a digest
// for a long value. It returns an error if they do not suit the promise.
func recorded(kind api.Promise, values []any) (all []json.RawMessage, _ error) {
	const maxLength = 100
	for _, v := range values[:min(len(values), maxValues)] {
		raw, _ := gojq.Marshal(v) // it encodes all values of JSON
		_, isBool := v.(bool)
		switch _, isNumber := api.Number(raw[:min(len(raw), maxLength)]); {
		case v == nil:
			continue
		case kind == api.Always && !isBool:
			return nil, fmt.Errorf("got %.50s, want true or false", raw)
		case kind == api.Increases && (!isNumber || all != nil):
			return nil, fmt.Errorf("got %.50s, want one number", raw)
		case len(raw) > maxLength:
			raw = api.Quote(fmt.Sprintf("%.30s… (%.8x)", raw, sha256.Sum256(raw)))
		}
		all = append(all, raw)
	}
	return all, nil
}
