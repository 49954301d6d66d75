package typedjq

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"

	"github.com/itchyny/gojq"
)

// functions returns the functions that the replacements call.
func functions() []gojq.CompilerOption {
	define := func(name string, arity int, f func(*run, int, any, []any) any) gojq.CompilerOption {
		return gojq.WithFunction(name, arity+2, arity+2, func(input any, args []any) any {
			r, isRun := args[0].(*run)
			if at, isSite := args[1].(int); isRun && isSite {
				return f(r, at, input, args[2:])
			}
			return errors.New("the variable $_run is reserved")
		})
	}
	return []gojq.CompilerOption{
		define("_has", 1, (*run).has), define("_number", 0, (*run).number),
		define("_order", 2, (*run).order), define("_equals", 2, (*run).equals),
		define("_calculate", 2, (*run).calculate), define("_sort", 2, (*run).sort),
		gojq.WithFunction("_unquote", 0, 0, func(v any, _ []any) any { return unquote(v) }),
	}
}

// has reports whether its argument is not null. The caller takes null for an empty value.
func (r *run) has(at int, _ any, args []any) any {
	r.assumed[at] = true
	r.use(at, args[0])
	return args[0] != nil
}

// number returns its input without quotes.
func (r *run) number(at int, input any, _ []any) any {
	if !r.use(at, input) {
		return math.NaN()
	}
	return unquote(input)
}

// order implements <, <=, > and >=.
func (r *run) order(at int, _ any, args []any) any {
	s, left, right := r.sites[at], exact(args[0]), exact(args[1])
	sign, ok := compare(left, right)
	holds := sign < 0 && (s.op == gojq.OpLt || s.op == gojq.OpLe) ||
		sign > 0 && (s.op == gojq.OpGt || s.op == gojq.OpGe) ||
		sign == 0 && (s.op == gojq.OpLe || s.op == gojq.OpGe)
	if !ok && !slices.ContainsFunc(args, isMissing) {
		r.addGap(at, fmt.Sprintf("%s was %s and %s was %s", s.operands[0], describe(args[0]),
			s.operands[1], describe(args[1])))
	} else if r.use(at, args...) {
		return holds
	}
	return r.choose(question{at, holds})
}

// equals implements == and !=. Null may stand for an empty value, and differs from any other.
func (r *run) equals(at int, _ any, args []any) any {
	s := r.sites[at]
	isEqual, ok := equal(args[0], args[1])
	if ok && (args[0] == nil || args[1] == nil) {
		sign, isComparable := compare(exact(args[0]), exact(args[1]))
		isEqual = isComparable && sign == 0
		ok = !isEqual
		r.assumed[at] = r.assumed[at] || ok
	}
	if !ok && !slices.ContainsFunc(args, isMissing) {
		r.addGap(at, fmt.Sprintf("%s and %s were equal only as numbers", s.operands[0], s.operands[1]))
	} else {
		r.use(at, args...)
	}
	if !ok {
		isEqual = r.choose(question{at, isEqual})
	}
	return isEqual == (s.op == gojq.OpEq)
}

// calculate returns a list with the result of an arithmetic operator, or with the operands for jq.
// A sum skips null, as in jq. Any other result with null is NaN, which has no order either.
func (r *run) calculate(at int, _ any, args []any) any {
	op := r.sites[at].op
	switch hasOperands := r.use(at, args...); {
	case !hasOperands && op == gojq.OpAdd && (args[0] == nil || args[1] == nil):
		r.assumed[at] = true
		return slices.Clone(args)
	case !hasOperands:
		return []any{math.NaN()}
	}
	left, right := numberOf(args[0]), numberOf(args[1])
	if left == nil || right == nil || !isText(args[0]) && !isText(args[1]) {
		return slices.Clone(args)
	}
	// Decimals in quotes, such as amounts of money, must not be rounded.
	exactly := map[gojq.Operator]func(x, y *big.Rat) *big.Rat{
		gojq.OpAdd: left.Add, gojq.OpSub: left.Sub, gojq.OpMul: left.Mul}[op]
	if exactly == nil {
		return []any{unquote(args[0]), unquote(args[1])}
	}
	return []any{decimal(exactly(left, right))}
}

// sort sorts its input by a list of keys. An element whose key has null either counts as zero, or
// is left out of the order: it keeps its place, or is dropped if the second argument is true.
func (r *run) sort(at int, input any, args []any) any {
	list, isList := input.([]any)
	if !isList && input != nil {
		return fmt.Errorf("cannot sort %s", gojq.Preview(input))
	}
	if input == nil {
		r.has(at, nil, []any{nil})
	}
	keys, _ := exact(args[0]).([]any)
	var places []int
	for i := range list {
		if !hasMissing(keys[i]) || r.choose(question{site: at}) {
			places = append(places, i)
		}
	}
	order, name := slices.Clone(places), r.sites[at].operands[0]
	slices.SortStableFunc(order, func(i, j int) int {
		sign, ok := compare(keys[i], keys[j])
		if !ok {
			r.isVoid = true
			r.addGap(at, name+" had values of different types")
		}
		return sign
	})
	if slices.ContainsFunc(keys, func(key any) bool { return !hasMissing(key) }) && !r.isVoid {
		r.gaps[at] = ""
	} else if len(keys) > 0 {
		r.assumed[at] = true
		r.addGap(at, "each value to sort in "+name+" was null")
	}
	flag, _ := args[1].(bool)
	return arrange(list, places, order, flag)
}

// arrange returns a list that has the elements with the indexes in order at the given places.
func arrange(list []any, places, order []int, dropsOthers bool) []any {
	sorted := append([]any{}, list...)
	for i, from := range order {
		if dropsOthers {
			sorted[i] = list[from]
		} else {
			sorted[places[i]] = list[from]
		}
	}
	if dropsOthers {
		return sorted[:len(order)]
	}
	return sorted
}
