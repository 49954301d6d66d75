package typedjq

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/itchyny/gojq"
)

// site is a place in an expression that uses values.
type site struct {
	op       gojq.Operator
	operands []string // as the user wrote them
}

// The replacements are jq. In them, @ stands for the arguments with which a function of this
// package finds its run and its site, and %s for the original call or its argument.
const (
	orEmpty    = `(if _has(@; .) then . else [] end)` // unlike a function of Go, it keeps the path
	sortedBy   = `_sort(@; . // [] | map([%s]); false)`
	extremeBy  = `_sort(@; . // [] | map([%s]); true)`
	arithmetic = `_calculate(@; %s; %s) | if length == 1 then .[0] else .[0] %s .[1] end`
)

// replacements has the builtins that depend on types, by their name and arity. The argument of
// those without one is ".".
var replacements = map[string]string{
	"sort/0": sortedBy, "sort_by/1": sortedBy,
	"min/0": extremeBy + ` | first`, "min_by/1": extremeBy + ` | first`,
	"max/0": extremeBy + ` | last`, "max_by/1": extremeBy + ` | last`,
	"unique/0":    orEmpty + ` | unique_by([%s] | [_unquote, .])`,
	"unique_by/1": orEmpty + ` | unique_by([%s] | [_unquote, .])`,
	"group_by/1":  orEmpty + ` | group_by([%s] | [_unquote, .])`,
}

// These builtins only need their input prepared.
var (
	takeList   = strings.Fields("length/0 keys/0 to_entries/0 map/1 all/0 all/1 any/0 any/1")
	takeNumber = strings.Fields("abs/0 fabs/0 floor/0 ceil/0 round/0 sqrt/0 tonumber/0")
)

// rewriter replaces the operators and the builtins of a query that depend on types.
type rewriter struct {
	sites      []site
	joinsTexts bool
	defined    []string // the user's own functions, by name and arity
}

func (w *rewriter) rewrite(q *gojq.Query) { w.walk(reflect.ValueOf(q), ".") }

// walk rewrites any node of the syntax tree. input is the expression that is piped into it.
func (w *rewriter) walk(v reflect.Value, input string) {
	if v.Kind() == reflect.Slice {
		for i := range v.Len() {
			w.walk(v.Index(i), ".")
		}
	}
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return
	}
	switch node := v.Interface().(type) {
	case *gojq.FuncDef:
		w.defined = append(w.defined, fmt.Sprint(node.Name, "/", len(node.Args)))
		for _, arg := range node.Args {
			w.defined = append(w.defined, strings.TrimPrefix(arg, "$")+"/0")
		}
		w.rewrite(node.Body)
	case *gojq.Query:
		w.query(node, input)
	case *gojq.Term:
		w.term(node, input)
	default:
		w.walkFields(node, input)
	}
}

func (w *rewriter) walkFields(node any, input string) {
	for _, field := range reflect.ValueOf(node).Elem().Fields() {
		w.walk(field, input)
	}
}

func (w *rewriter) query(q *gojq.Query, input string) {
	if q.Term != nil {
		w.walkFields(q, input)
		return
	}
	if op, updates := strings.CutSuffix(q.Op.String(), "="); updates && isArithmetic(op) {
		*q = gojq.Query{FuncDefs: q.FuncDefs,
			Term: parse(`(%s) as $_x | (%s) |= . %s $_x`, q.Right, q.Left, op)}
		w.query(q, input)
		return
	}
	s := site{q.Op, []string{nameOf(q.Left, input), nameOf(q.Right, input)}}
	w.walk(reflect.ValueOf(q.FuncDefs), ".")
	w.walk(reflect.ValueOf(q.Left), input)
	if q.Op == gojq.OpPipe && q.Patterns == nil {
		input = s.operands[0]
	}
	w.walk(reflect.ValueOf(q.Right), input)
	var typed *gojq.Term
	switch op := q.Op.String(); {
	case slices.Contains([]string{"<", "<=", ">", ">="}, op):
		typed = parse(w.at(s, `_order(@; %s; %s)`), q.Left, q.Right)
	case (op == "==" || op == "!=") && !slices.Contains(s.operands, "null"):
		typed = parse(w.at(s, `_equals(@; %s; %s)`), q.Left, q.Right)
	case isArithmetic(op) && (op != "+" || !w.joinsTexts):
		typed = parse(w.at(s, arithmetic), q.Left, q.Right, op)
	default:
		return
	}
	*q = gojq.Query{FuncDefs: q.FuncDefs, Term: typed}
}

func isArithmetic(op string) bool { return len(op) == 1 && strings.Contains("+-*/%", op) }

// nameOf returns the text of an operand.
func nameOf(operand fmt.Stringer, input string) string {
	if text := operand.String(); text != "." {
		return text
	}
	return input
}

func (w *rewriter) term(t *gojq.Term, input string) {
	for i, suffix := range slices.Backward(t.SuffixList) {
		isOptional := suffix.Optional || i+1 < len(t.SuffixList) && t.SuffixList[i+1].Optional
		if !suffix.Iter || isOptional {
			continue
		}
		list, rest := *t, t.SuffixList[i:]
		list.SuffixList = t.SuffixList[:i]
		s := site{operands: []string{nameOf(&list, input)}}
		w.term(&list, input)
		w.walk(reflect.ValueOf(rest), ".")
		*t = *parse(w.at(s, `%s | `+orEmpty), &list)
		t.SuffixList = rest
		return
	}
	w.walkFields(t, input)
	var typed *gojq.Term
	switch {
	case t.Func != nil:
		typed = w.call(t.Func, site{operands: []string{input}})
	case t.Unary != nil && t.Unary.Op == gojq.OpSub && t.Unary.Term.Type != gojq.TermTypeNumber:
		s := site{operands: []string{"the operand of -"}}
		typed = parse(w.at(s, `%s | _number(@) | -.`), t.Unary.Term)
	}
	if typed != nil {
		typed.SuffixList = t.SuffixList
		*t = *typed
	}
}

// call returns the replacement of a call, or nil.
func (w *rewriter) call(f *gojq.Func, s site) *gojq.Term {
	name, argument := fmt.Sprint(f.Name, "/", len(f.Args)), "."
	if len(f.Args) > 0 {
		argument = f.Args[0].String()
	}
	switch {
	case slices.Contains(w.defined, name):
		return nil
	case replacements[name] != "":
		return parse(w.at(s, replacements[name]), argument)
	case slices.Contains(takeList, name):
		return parse(w.at(s, orEmpty+` | %s`), f)
	case slices.Contains(takeNumber, name):
		return parse(w.at(s, `_number(@) | %s`), f)
	case name == "add/0" && !w.joinsTexts:
		return w.sum(s, w.at(s, orEmpty+` | .[]`))
	case name == "add/1" && !w.joinsTexts:
		return w.sum(s, argument)
	case name == "IN/1":
		s = site{gojq.OpEq, []string{s.operands[0], "the argument of IN"}}
		return parse(w.at(s, `. as $_x | any(%s; _equals(@; $_x; .))`), argument)
	}
	return nil
}

// sum returns the replacement of add.
func (w *rewriter) sum(s site, elements string) *gojq.Term {
	name := "each element of " + s.operands[0]
	step := w.at(site{gojq.OpAdd, []string{name, name}},
		`if _has(@; $_x) and . != null then `+arithmetic+` else . // $_x end`)
	return parse(`reduce (%s) as $_x (null; `+step+`)`, elements, ".", "$_x", "+")
}

// at adds a site, and returns a replacement that refers to it.
func (w *rewriter) at(s site, replacement string) string {
	w.sites = append(w.sites, s)
	return strings.ReplaceAll(replacement, "@", fmt.Sprint("$_run; ", len(w.sites)-1))
}

// parse returns a replacement in parentheses. Its parts come from a query that was parsed before.
func parse(format string, parts ...any) *gojq.Term {
	q, err := gojq.Parse("(" + fmt.Sprintf(format, parts...) + ")")
	if err != nil {
		panic("typedjq: parse a replacement: " + err.Error())
	}
	return q.Term
}
