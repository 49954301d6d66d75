package tmpl

import (
	"encoding/json"
	"strconv"
	syntax "text/template/parse"
)

// Most templates of a response only name one of its fields, and those of a list are executed for
// each element. This file finds such a field without package template, which takes many times
// longer. Whatever it does not find is left to that package, which also reports all errors.

// onlyCommand returns the words of the only command in t, or nil if t has anything else.
func (t Text) onlyCommand() []syntax.Node {
	if t.Template == nil || t.Tree == nil || len(t.Root.Nodes) != 1 {
		return nil
	}
	action, ok := t.Root.Nodes[0].(*syntax.ActionNode)
	if !ok || len(action.Pipe.Decl) > 0 || len(action.Pipe.Cmds) != 1 {
		return nil
	}
	return action.Pipe.Cmds[0].Args
}

// field returns the value of a word such as .JSON.a.b or .Item.a, or nil.
func (r *ResponseData) field(word syntax.Node) (v any) {
	path, ok := word.(*syntax.FieldNode)
	if !ok {
		return nil
	}
	switch path.Ident[0] {
	case "JSON":
		v = r.JSON
	case "Item":
		v = r.Item
	}
	for _, name := range path.Ident[1:] {
		object, _ := v.(map[string]any)
		v = object[name]
	}
	return v
}

// printField returns the output of a template such as {{.JSON.value}}, if that field is a scalar.
func (t Text) printField(resp *ResponseData) (_ string, ok bool) {
	words := t.onlyCommand()
	if len(words) != 1 {
		return "", false
	}
	switch v := resp.field(words[0]).(type) {
	case string:
		return v, true
	case json.Number:
		return string(v), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}

// List returns the list that a template such as {{json .JSON.items}} prints. If ok is false, the
// caller must render the template and decode its output.
func (t Text) List(resp *ResponseData) (list []any, ok bool) {
	if words := t.onlyCommand(); len(words) == 2 && words[0].String() == "json" {
		list, ok = resp.field(words[1]).([]any)
	}
	return list, ok
}
