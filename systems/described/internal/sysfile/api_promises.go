package sysfile

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"

	"github.com/itchyny/gojq"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/systems/described/internal/typedjq"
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
	r.compiled, r.variables = map[api.Promise]*typedjq.Program{}, nil
	for _, p := range r.params(pools) {
		r.variables = append(r.variables, "$"+p.Name)
	}
	promises := r.Promises()
	for _, kind := range collect.SortedKeys(promises) {
		if kind != api.Always && plainPath.MatchString(promises[kind]) {
			continue
		}
		var err error
		joinsTexts := kind == api.Unique // a sum of two IDs would not be unique
		r.compiled[kind], err = typedjq.Compile(promises[kind], r.variables, joinsTexts)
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
		err := r.evaluate(ctx, kind, args, body, stated)
		if err != nil && !errors.Is(err, context.Canceled) {
			stated.Error = fmt.Sprintf("%s: %.200s", kind, err)
		}
	}
	return stated
}

// evaluate adds the result of a promise to stated.
func (r *APIRequest) evaluate(
	ctx context.Context, kind api.Promise, args map[string]json.RawMessage, body []byte,
	stated *api.Stated,
) (err error) {
	variables := make([]any, len(r.variables))
	for i, name := range r.variables {
		if arg := args[name[1:]]; arg != nil {
			variables[i] = api.Decode(arg)
		}
	}
	var values []any
	switch program := r.compiled[kind]; {
	case program == nil:
		values = api.Select(body, api.Path(r.Promises()[kind]))
	case kind == api.Always:
		var holds *bool
		if holds, stated.Gaps, err = program.Test(ctx, api.Decode(body), variables); holds != nil {
			values = []any{*holds}
		}
	default:
		values, err = program.Values(ctx, api.Decode(body), variables)
	}
	all, unsuitable := recorded(kind, values)
	if stated.Values[kind] = all; len(all) > maxValues {
		stated.Values[kind], stated.Cut = shortened(all), api.TooManyValues
	}
	return cmp.Or(err, unsuitable)
}

// maxValues bounds the values of a promise that the history has of one response.
const maxValues = 10_000

// shortened returns the first values, and a value that occurs twice, if any does.
func shortened(all []json.RawMessage) []json.RawMessage {
	seen := map[string]bool{}
	for _, value := range all {
		if seen[string(value)] {
			return append(all[:maxValues:maxValues], value, value)
		}
		seen[string(value)] = true
	}
	return all[:maxValues]
}

// recorded returns the values of a promise as the history has them: without null, and with a digest
// for a long value. It returns an error if they do not suit the promise.
func recorded(kind api.Promise, values []any) (all []json.RawMessage, _ error) {
	const maxLength = 100
	for _, v := range values {
		raw, _ := gojq.Marshal(v) // it encodes all values of JSON
		switch _, isNumber := api.Number(raw[:min(len(raw), maxLength)]); {
		case v == nil:
			continue
		case kind == api.Increases && (!isNumber || all != nil):
			return nil, fmt.Errorf("got %.50s, want one number", raw)
		case len(raw) > maxLength:
			raw = api.Quote(fmt.Sprintf("%.30s… (%.8x)", raw, sha256.Sum256(raw)))
		}
		all = append(all, raw)
	}
	return all, nil
}
