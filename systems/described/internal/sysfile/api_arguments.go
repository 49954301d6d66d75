package sysfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"mime/multipart"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// A request of the section "api" has $name in place of an argument. If $name is a whole value under
// "json", the argument keeps its type. If it is a whole value under "json", "query", "form",
// "headers" or "resp", a question mark after it makes the argument optional.

const parameterName = `[a-z][a-z0-9_]*`

var (
	// placeholder matches $name and $$. It also matches {{...}}, so that variables of templates are
	// skipped, and a brace before $name, which must become part of the [tmpl.Literal].
	placeholder      = regexp.MustCompile(`(?s)\{\{.*?\}\}|\$\$|\{?\$` + parameterName)
	wholePlaceholder = regexp.MustCompile(`^\$(` + parameterName + `)(\??)$`)
)

// filler puts arguments into a request.
type filler struct {
	// argument returns the argument of a parameter, or nil if it is left out.
	argument func(name string, optional bool) json.RawMessage
}

// text replaces each placeholder in s by its argument. escape encodes the argument for the request,
// as for a URL or SQL. literal then quotes the result for s, which may be a template.
func (f filler) text(s string, escape, literal func(string) string) string {
	return placeholder.ReplaceAllStringFunc(s, func(match string) string {
		switch {
		case match == "$$":
			return "$"
		case strings.HasPrefix(match, "{{"):
			return match
		}
		brace, name, _ := strings.Cut(match, "$")
		return literal(brace + escape(api.Text(f.argument(name, false))))
	})
}

func unescaped(s string) string { return s }

func escapeSQL(s string) string { return strings.ReplaceAll(s, "'", "''") }

// isLeftOut reports whether s is an optional placeholder without an argument.
func (f filler) isLeftOut(s string) bool {
	parts := wholePlaceholder.FindStringSubmatch(s)
	return parts != nil && parts[2] == "?" && f.argument(parts[1], true) == nil
}

// json returns v with its arguments, or nil if v is left out.
func (f filler) json(v yamldoc.Value) json.RawMessage {
	raw, _ := v.MarshalJSON() // it never fails
	if raw[0] == '"' {
		if parts := wholePlaceholder.FindStringSubmatch(api.Text(raw)); parts != nil {
			return f.argument(parts[1], parts[2] == "?")
		}
		return api.Quote(f.text(api.Text(raw), unescaped, unescaped))
	}
	var parts [][]byte
	switch raw[0] {
	case '{':
		fields, _ := v.Map() // it is a map
		for _, field := range fields {
			if value := f.json(field); value != nil {
				name := api.Quote(f.text(field.Key, unescaped, unescaped))
				parts = append(parts, slices.Concat(name, []byte(":"), value))
			}
		}
	case '[':
		for _, element := range v.List() {
			if value := f.json(element); value != nil {
				parts = append(parts, value)
			}
		}
	default:
		return raw
	}
	return slices.Concat(raw[:1], bytes.Join(parts, []byte(",")), raw[len(raw)-1:])
}

// values returns the fields of a query or a form.
func (f filler) values(v yamldoc.Value) url.Values {
	values := url.Values{}
	fields, _ := v.Map() // a missing key has no fields
	for _, field := range fields {
		for _, element := range field.List() {
			if value := f.json(element); value != nil {
				values.Add(field.Key, api.Text(value))
			}
		}
	}
	return values
}

// formBoundary is fixed, so that the same arguments give the same request.
const formBoundary = "raftcheck-form-5c1e7b90d3a2"

// encodeForm returns the body and the content type of a form. wantedType may be empty.
func encodeForm(fields url.Values, wantedType string) (body, contentType string) {
	if !strings.HasPrefix(strings.ToLower(wantedType), "multipart/form-data") {
		return fields.Encode(), cmp.Or(wantedType, "application/x-www-form-urlencoded")
	}
	var text strings.Builder // writing to it never fails
	w := multipart.NewWriter(&text)
	_ = w.SetBoundary(formBoundary)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		for _, value := range fields[name] {
			_ = w.WriteField(name, value)
		}
	}
	_ = w.Close()
	return text.String(), w.FormDataContentType()
}

// template returns t with its arguments, which are not executed as templates.
func (f filler) template(t tmpl.Text, escape func(string) string) tmpl.Text {
	if t.Template == nil {
		return t
	}
	source := t.Source()
	if parts := wholePlaceholder.FindStringSubmatch(source); parts != nil && parts[2] == "?" {
		return t.WithSource(tmpl.Literal(escape(api.Text(f.argument(parts[1], true)))))
	}
	return t.WithSource(f.text(source, escape, tmpl.Literal))
}

// request returns a copy of op with its arguments.
func (f filler) request(op OpSpec) *OpSpec {
	op.Path = f.template(op.Path, url.PathEscape)
	op.Body = f.template(op.Body, unescaped)
	op.SQL = f.template(op.SQL, escapeSQL)
	op.Headers = maps.Clone(op.Headers)
	for _, name := range slices.Sorted(maps.Keys(op.Headers)) {
		op.Headers[name] = f.template(op.Headers[name], unescaped)
	}
	words, before := op.RESP, op.Before
	op.RESP, op.Before = nil, nil
	for _, word := range words {
		if !f.isLeftOut(word.Source()) {
			op.RESP = append(op.RESP, f.template(word, unescaped))
		}
	}
	for _, earlier := range before {
		op.Before = append(op.Before, f.request(*cmp.Or(earlier, &OpSpec{})))
	}
	return &op
}

// fill returns r as an ordinary request, and the value of its key "json", or nil.
func (r *APIRequest) fill(f filler) (op *OpSpec, body json.RawMessage) {
	op = f.request(r.OpSpec)
	if query := f.values(r.From.At("query")).Encode(); query != "" && op.Path.Template != nil {
		separator := "?"
		if strings.Contains(r.Path.Source(), "?") {
			separator = "&"
		}
		op.Path = op.Path.WithSource(op.Path.Source() + separator + tmpl.Literal(query))
	}
	if r.From.Has("json") {
		body = f.json(r.From.At("json"))
		op.Body = op.Body.WithSource(tmpl.Literal(string(body)))
		if body == nil {
			op.Type = "" // a server may refuse an empty body that claims to be JSON
		} else if op.Path.Template != nil {
			op.Type = cmp.Or(op.Type, "application/json")
		}
	}
	if r.From.Has("form") {
		form, contentType := encodeForm(f.values(r.From.At("form")), op.Type)
		op.Body, op.Type = op.Body.WithSource(tmpl.Literal(form)), contentType
	}
	if r.Poll != nil {
		op.Polling = &PollSpec{Path: f.template(r.Poll.Path, url.PathEscape), Until: r.Poll.Until}
	}
	return op, body
}

// Fill returns r with its arguments as an ordinary request. For a client program, only the value of
// the key "json" matters, which is nil if r has no such key.
func (a *APISpec) Fill(r *APIRequest, args map[string]json.RawMessage) (*OpSpec, json.RawMessage) {
	op, body := r.fill(filler{func(name string, _ bool) json.RawMessage { return args[name] }})
	op.Answers = slices.Concat(op.Answers, a.Answers)
	op.HasUsualAnswers = true
	return op, body
}

// HeaderArguments returns the values of the headers of r that carry arguments. A header that is
// left out has the value "". The result lacks headers with a template, which may print a secret.
func (r *APIRequest) HeaderArguments(args map[string]json.RawMessage) map[string]string {
	values := map[string]string{}
	for name, t := range r.Headers {
		hasArgument := false
		filled := filler{func(name string, _ bool) json.RawMessage {
			hasArgument = true
			return args[name]
		}}.template(t, unescaped)
		if hasArgument && !anyTemplate.MatchString(t.Source()) {
			values[name], _ = filled.Render(nil) // it only prints literals
		}
	}
	return values
}

// params returns the parameters of r. A parameter is named after its pool, with an optional number:
// $queue and $queue2 are two arguments from the pool "queue". Pool is "" if there is no such pool.
func (r *APIRequest) params(pools []string) (all []api.Param) {
	r.fill(filler{func(name string, optional bool) json.RawMessage {
		i := slices.IndexFunc(all, func(p api.Param) bool { return p.Name == name })
		if i < 0 {
			i = len(all)
			all = append(all, api.Param{Name: name, Optional: true})
		}
		all[i].Optional = all[i].Optional && optional
		for _, pool := range []string{strings.TrimRight(name, "0123456789"), name} {
			if slices.Contains(pools, pool) {
				all[i].Pool = pool
			}
		}
		return json.RawMessage("0") // any value will do, since the filled request is discarded
	}})
	return all
}
