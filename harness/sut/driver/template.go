package driver

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"text/template"
)

// nodeData is the template data for a node: the node itself, all nodes, and the options.
type nodeData struct {
	Node    node
	Nodes   []node            // the nodes that vote
	Kinds   map[string][]node // the nodes of each kind
	all     []node
	Options map[string]string
	// Program is the path of the client program.
	Program string
	joinData
}

// node is a node as templates see it. Number counts from 1, and Name is the host name.
type node struct {
	ID, Addr, Name string
	Number         int
	Port           uint16 // of its endpoint, in a running cluster
	// Kind is the name of the node's kind. NumberInKind counts from 1 within that kind.
	Kind         string
	NumberInKind int
	kindIndex    int // the index of its kind
}

// requestData is the template data for a request.
type requestData struct {
	nodeData
	arguments
	// Kept holds the values saved by "keep" in init and in the earlier requests of the operation.
	Kept map[string]string
	// RequestID is unique to the operation. All its requests have the same ID.
	RequestID int64

	Key, Value, Old, New string
	To                   node // the new leader, in a transfer of leadership
	memberChange

	readOnly bool // the operation has no effect, whatever its response
	// dataArguments is set for the operations of clients; see [dataArguments].
	dataArguments []string
}

// responseData is the template data for a response. JSON is the decoded body, or nil if it is not
// JSON.
type responseData struct {
	requestData
	Status int
	Body   string
	JSON   any
	// Headers has the headers of the response, by their names in lower case.
	Headers map[string]string
	Null    bool // the response is RESP's null reply

	isError  bool    // gRPC or RESP marks the response as an error
	valueErr error   // why no value can be taken from the response, or nil
	request  *opSpec // the request that was answered
}

// templateFuncs returns the template functions that add to Go's own, or replace them.
func templateFuncs() template.FuncMap {
	return template.FuncMap{
		"eq": equality(), "ne": comparison("ne"), "lt": comparison("lt"), "le": comparison("le"),
		"gt": comparison("gt"), "ge": comparison("ge"),
		"add": arithmetic((*big.Int).Add), "sub": arithmetic((*big.Int).Sub),
		"mul": arithmetic((*big.Int).Mul), "div": arithmetic((*big.Int).Div),
		"mod": arithmetic((*big.Int).Mod),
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
		"trim":      onText(strings.TrimSpace),
		"contains":  func(s any, part string) bool { return strings.Contains(fmt.Sprint(s), part) },
	}
}

// arithmetic returns a template function for two integers, which may be written as text. Package
// template turns the panic of a division by zero into an error.
func arithmetic(op func(result, a, b *big.Int) *big.Int) func(a, b any) (any, error) {
	return func(a, b any) (any, error) {
		if a == nil || b == nil {
			return nil, errMissing
		}
		var operands [2]big.Int
		for i, v := range []string{fmt.Sprint(a), fmt.Sprint(b)} {
			if _, ok := operands[i].SetString(v[:min(len(v), maxDigits)], 10); !ok || len(v) > maxDigits {
				return nil, fmt.Errorf("%.40q is not an integer", v)
			}
		}
		result := op(new(big.Int), &operands[0], &operands[1])
		if result.IsInt64() {
			return result.Int64(), nil // which index and if accept
		}
		return result, nil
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

// noValueMarker is the text that Go's templates print for such a value.
const noValueMarker = "<no value>"

// render executes the template. A template that was not set gives "".
func (t fileTemplate) render(data any) (string, error) {
	if t.Template == nil {
		return "", nil
	}
	var buf strings.Builder
	if err := t.Execute(&buf, data); err != nil {
		return "", err
	}
	if !strings.Contains(buf.String(), noValueMarker) {
		return buf.String(), nil
	}
	// The marker is not an error if it comes from the response itself, whose body may have the
	// brackets escaped.
	if resp, isResponse := data.(responseData); isResponse && strings.Contains(resp.Body, "no value") {
		return buf.String(), nil
	}
	return "", errMissing
}

// renderOptional is like [fileTemplate.render], but gives "" if a value is missing.
func (t fileTemplate) renderOptional(data any) (string, error) {
	s, err := t.render(data)
	if errors.Is(err, errMissing) {
		return "", nil
	}
	return s, err
}

// renderArgs executes the templates of a command's arguments. An argument whose template gives ""
// is dropped, so that a flag can be limited to some nodes; an argument that is written as "" stays.
func renderArgs(all []fileTemplate, data any) (rendered []string, err error) {
	for _, t := range all {
		s, err := t.render(data)
		if err != nil {
			return nil, t.from.Wrong(err)
		}
		if s != "" || t.Template == nil || len(t.Root.Nodes) == 0 {
			rendered = append(rendered, s)
		}
	}
	return rendered, nil
}

// renderMap executes the templates of a map.
func renderMap(all map[string]fileTemplate, data any) (map[string]string, error) {
	rendered := map[string]string{}
	var errs []error
	for name, t := range all {
		var err error
		if rendered[name], err = t.render(data); err != nil {
			errs = append(errs, t.from.Wrong(err))
		}
	}
	return rendered, errors.Join(errs...)
}

// render renders the headers h, and then the overriding headers of one request. It leaves out
// headers whose value is empty.
func (h headers) render(overrides headers, data any) (map[string]string, error) {
	rendered := map[string]string{}
	for _, all := range []headers{h, overrides} {
		for name, t := range all {
			s, err := t.render(data)
			if err != nil {
				return nil, fmt.Errorf("header %s: %w", name, err)
			}
			rendered[name] = s
			if s == "" {
				delete(rendered, name)
			}
		}
	}
	return rendered, nil
}

// renderNumber executes a template that gives a number; an empty result is zero.
func (t fileTemplate) renderNumber(data any) (uint64, error) {
	s, err := t.renderOptional(data)
	if err != nil || s == "" {
		return 0, err
	}
	return strconv.ParseUint(s, 10, 64)
}
