package driver

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"text/template"
)

// place is the template data for a node: the node itself, all nodes, and the options.
type place struct {
	Node    node
	Nodes   []node            // the nodes that vote
	Kinds   map[string][]node // the nodes of each kind
	all     []node
	Options map[string]string
	// Program is the path of the client program.
	Program string
	joining
}

// node is a node in templates; Number counts from 1. Name is its host name.
type node struct {
	ID, Addr, Name string
	Number         int
	Port           uint16 // of its endpoint, in a running cluster
	// Kind is the name of its kind, among whose nodes NumberInKind counts from 1.
	Kind         string
	NumberInKind int
	kind         int // the index of its kind
}

// question is the template data for a request.
type question struct {
	place
	arguments
	// Kept has the values that init and the earlier requests of the operation have kept.
	Kept map[string]string

	Key, Value, Old, New string
	To                   node // the new leader, in a transfer of leadership
	memberChange

	readOnly bool // the operation has no effect, whatever its response
}

// answer is the template data for a response. JSON is the decoded body, or nil if it is not JSON.
type answer struct {
	question
	Status int
	Body   string
	JSON   any
	// Headers has the headers of the response, by their names in lower case.
	Headers map[string]string
	Null    bool // the response is RESP's null reply

	isError bool    // gRPC or RESP marks the response as an error
	noValue error   // why no value can be taken from the response, or nil
	request *opSpec // the request that was answered
}

// functions returns the template functions that add to Go's own, or replace them.
func functions() template.FuncMap {
	return template.FuncMap{
		"eq": equality(), "ne": comparison("ne"), "lt": comparison("lt"), "le": comparison("le"),
		"gt": comparison("gt"), "ge": comparison("ge"),
		"b64": onText(func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }),
		"unb64": func(s any) (string, error) {
			raw, err := base64.StdEncoding.DecodeString(fmt.Sprint(s))
			return string(raw), err
		},
		"json": func(v any) (string, error) {
			raw, err := json.Marshal(v)
			return string(raw), err
		},
		"path": onText(url.PathEscape),
		"find": findPattern,
		"nodes": func(layout, sep string, all []node) string {
			var parts []string
			for _, n := range all {
				parts = append(parts, strings.NewReplacer("ID", n.ID, "ADDR", n.Addr, "NUMBER",
					strconv.Itoa(n.Number)).Replace(layout))
			}
			return strings.Join(parts, sep)
		},
		"hasPrefix": func(s any, prefix string) bool { return strings.HasPrefix(fmt.Sprint(s), prefix) },
		"contains":  func(s any, part string) bool { return strings.Contains(fmt.Sprint(s), part) },
	}
}

// findPattern returns the last group of the first match of a regular expression, the match itself
// if the expression has no group, or "" if nothing matches.
func findPattern(pattern string, in any) (string, error) {
	re, err := regexp.Compile(pattern)
	if err != nil {
		return "", err
	}
	if groups := re.FindStringSubmatch(fmt.Sprint(in)); groups != nil {
		return groups[len(groups)-1], nil
	}
	return "", nil
}

// errMissing reports that a template uses a field that the response does not have or that is null,
// or an option that the file does not declare.
var errMissing = errors.New("the template uses a missing field or option")

// missing is the text that Go's templates print for such a value.
const missing = "<no value>"

// fill executes the template. A template that was not set gives "".
func (t text) fill(data any) (string, error) {
	if t.Template == nil {
		return "", nil
	}
	var buf strings.Builder
	if err := t.Execute(&buf, data); err != nil {
		return "", err
	}
	if !strings.Contains(buf.String(), missing) {
		return buf.String(), nil
	}
	// The response itself may contain this text, possibly with escaped brackets.
	if a, answered := data.(answer); answered && strings.Contains(a.Body, "no value") {
		return buf.String(), nil
	}
	return "", errMissing
}

// fillOptional is like [text.fill], but gives "" if a value is missing.
func (t text) fillOptional(data any) (string, error) {
	s, err := t.fill(data)
	if errors.Is(err, errMissing) {
		return "", nil
	}
	return s, err
}

// fillAll executes the templates of a command's arguments. An argument whose template gives "" is
// dropped, so that a flag can be limited to some nodes; an argument that is written as "" stays.
func fillAll(all []text, data any) (filled []string, err error) {
	for _, t := range all {
		s, err := t.fill(data)
		if err != nil {
			return nil, t.from.Wrong(err)
		}
		if s != "" || t.Template == nil || len(t.Root.Nodes) == 0 {
			filled = append(filled, s)
		}
	}
	return filled, nil
}

// fillMap executes the templates of a map.
func fillMap(all map[string]text, data any) (map[string]string, error) {
	filled := map[string]string{}
	var errs []error
	for name, t := range all {
		var err error
		if filled[name], err = t.fill(data); err != nil {
			errs = append(errs, t.from.Wrong(err))
		}
	}
	return filled, errors.Join(errs...)
}

// fill executes the templates of the headers, which the headers of a request can override.
func (h headers) fill(over headers, data any) (map[string]string, error) {
	filled := map[string]string{}
	for _, all := range []headers{h, over} {
		for name, t := range all {
			s, err := t.fill(data)
			if err != nil {
				return nil, fmt.Errorf("header %s: %w", name, err)
			}
			if filled[name] = s; s == "" {
				delete(filled, name)
			}
		}
	}
	return filled, nil
}

// number executes a template that gives a number; an empty result is zero.
func (t text) number(data any) (uint64, error) {
	s, err := t.fillOptional(data)
	if err != nil || s == "" {
		return 0, err
	}
	return strconv.ParseUint(s, 10, 64)
}
