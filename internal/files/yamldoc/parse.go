package yamldoc

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// ErrEmpty is the error for a file without content.
var ErrEmpty = errors.New("the file is empty")

// Read reads a file; see [Parse].
func Read(path string) (Value, error) {
	text, err := ReadText(path)
	if err != nil {
		return Value{}, err
	}
	return Parse(path, text)
}

// Parse parses a text from a file. Aliases and merge keys (<<) are replaced by what they stand for,
// and top-level keys that begin with "x-", which exist to hold anchors, are left out. No key may
// appear twice.
func Parse(file, text string) (Value, error) {
	all, err := ParseAll(file, text)
	isEmpty := len(all) == 0 || all[0].kind == kindNull ||
		all[0].kind == kindMap && len(all[0].children()) == 0
	switch {
	case len(all) == 0 && err != nil:
		return Value{}, err
	case isEmpty:
		return Value{}, fmt.Errorf("%s: %w", file, ErrEmpty)
	case len(all) > 1:
		return Value{}, all[1].Errorf("the file has a second YAML document: want only one")
	}
	top := all[0]
	if top.kind == kindMap {
		var parts []Value
		for _, part := range top.children() {
			if !strings.HasPrefix(part.Key, "x-") {
				parts = append(parts, part)
			}
		}
		top.parts = &parts
	}
	return top, err
}

// ParseAll is like [Parse], but accepts any number of documents, and keeps keys that begin with
// "x-".
func ParseAll(file, text string) (all []Value, err error) {
	tokens := lexer.Tokenize(text)
	if err := checkLimits(file, tokens); err != nil {
		return nil, err
	}
	tree, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err != nil {
		return nil, syntaxError(file, text, err)
	}
	c := converter{file: file, anchors: map[string]anchor{},
		maxRepeated: aliasFactor * max(maxFileBytes, len(text))}
	for _, doc := range tree.Docs {
		if doc.Body != nil && doc.Body.Type() != ast.DirectiveType {
			all = append(all, c.value("", nil, doc.Body))
		}
	}
	return all, errors.Join(c.errs...)
}

// syntaxError returns an error of the parser with its position.
func syntaxError(file, text string, err error) error {
	e, ok := errors.AsType[yaml.Error](err)
	if !ok || e.GetToken() == nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	pos, message := e.GetToken().Position, e.GetMessage()
	lines := strings.SplitAfter(text, "\n")
	switch {
	case strings.Contains(lines[min(pos.Line, len(lines))-1], "\u00a0"):
		message = "this line has a non-breaking space (U+00A0), often copied from a web page; " +
			"replace it with a normal space"
	case strings.Contains(message, "\t"), strings.Contains(message, " tab "):
		message = "this line is indented with a tab; YAML requires spaces"
	case strings.Contains(message, " end token "):
		message = fmt.Sprintf("the %s that begins here is not closed", e.GetToken().Value)
	}
	return fmt.Errorf("%s:%d:%d: %s", file, pos.Line, pos.Column, message)
}

// converter turns the parser's tree into values.
type converter struct {
	file    string
	anchors map[string]anchor
	errs    []error
	// size counts the bytes of the values so far, and repeated is the part that aliases have added.
	size, repeated, maxRepeated int
}

// anchor is the value of a YAML anchor, with the number of bytes that an alias of it expands to.
type anchor struct {
	Value
	size int
}

// value returns the value of a node. pos is the position of its key, or nil if the node has no key.
func (c *converter) value(key string, pos *token.Position, node ast.Node) Value {
	if pos == nil {
		pos = startPosition(node)
	}
	v := Value{Key: key, file: c.file, pos: pos}
	c.size += valueBytes + len(key)
	switch node := node.(type) {
	case *ast.AnchorNode:
		before := c.size
		v = c.value(key, pos, node.Value)
		c.anchors[node.Name.GetToken().Value] = anchor{v, c.size - before}
		return v
	case *ast.AliasNode:
		return c.expandAlias(v, node.Value.GetToken().Value)
	case *ast.TagNode:
		return c.value(key, pos, node.Value)
	case *ast.NullNode, nil: // v is null already
	case *ast.MappingNode:
		v.kind, v.parts = kindMap, new(c.fields(node.Values))
	case *ast.MappingValueNode:
		v.kind, v.parts = kindMap, new(c.fields([]*ast.MappingValueNode{node}))
	case *ast.SequenceNode:
		v.kind = kindList
		for _, e := range node.Values {
			v.parts = new(append(v.children(), c.value(key, nil, e)))
		}
	case *ast.StringNode:
		v.kind, v.text = kindQuoted, node.Value
		if node.Token.Type == token.StringType { // without quotes
			v.kind = kindBare
		}
	case *ast.BoolNode: // which may be written as True
		v.kind, v.text = kindBare, strconv.FormatBool(node.Value)
	case *ast.LiteralNode:
		v.kind, v.text = kindQuoted, node.Value.Value
	default:
		v.kind, v.text = kindBare, node.GetToken().Value
	}
	c.size += len(v.text)
	return v
}

// startPosition returns the position of a node, which is that of the first key for a map.
func startPosition(node ast.Node) *token.Position {
	if m, ok := node.(*ast.MappingNode); ok && !m.IsFlowStyle && len(m.Values) > 0 {
		return m.Values[0].Key.GetToken().Position
	}
	if node == nil {
		return nil
	}
	return node.GetToken().Position
}

// expandAlias returns v with the content of the named anchor, within the limit for aliases.
func (c *converter) expandAlias(v Value, name string) Value {
	target, ok := c.anchors[name]
	switch {
	case !ok:
		c.errs = append(c.errs, v.Errorf("no anchor &%s is defined before the alias *%s", name, name))
	case c.repeated > c.maxRepeated: // the error has been recorded
	default:
		c.size += target.size
		c.repeated += target.size
		v.kind, v.text, v.parts = target.kind, target.text, target.parts
		if c.repeated > c.maxRepeated {
			c.errs = append(c.errs, v.Wrong(fmt.Errorf("aliases expand to more than %d MiB, which is %w",
				c.maxRepeated>>20, ErrLimit)))
		}
	}
	return v
}

// fields returns the values of a map. Its own keys take precedence over merged keys.
func (c *converter) fields(nodes []*ast.MappingValueNode) (all []Value) {
	var merged []Value
	lines := map[string]int{} // by key
	for _, node := range nodes {
		var name ast.Node = node.Key
		if k, ok := name.(*ast.MappingKeyNode); ok { // ? key
			name = k.Value
		}
		v := c.value(name.GetToken().Value, name.GetToken().Position, node.Value)
		if node.Key.IsMergeKey() {
			merged = append(merged, v.List()...)
			continue
		}
		if lines[v.Key] > 0 {
			c.errs = append(c.errs, v.Errorf("it is set twice, first in line %d", lines[v.Key]))
		}
		all = append(all, v)
		lines[v.Key] = v.pos.Line
	}
	for _, from := range merged {
		fields, err := from.Map()
		if err != nil {
			c.errs = append(c.errs, err)
		}
		for _, v := range fields {
			if lines[v.Key] == 0 {
				all = append(all, v)
				lines[v.Key] = v.pos.Line
			}
		}
	}
	return all
}
