package typedjq

import (
	"cmp"
	"encoding/json"
	"math"
	"math/big"
	"regexp"
	"slices"

	"github.com/itchyny/gojq"
)

// quotedNumber matches the texts that are numbers. "007" is none, and nor is "12e34", which is more
// likely a hash.
var quotedNumber = regexp.MustCompile(
	`^-?(0|[1-9]\d{0,99})(\.\d{1,99}([eE][-+]?\d{1,3})?|[eE][-+]\d{1,3})?$`)

func isText(v any) bool { return gojq.TypeOf(v) == "string" }

// unquote returns v with numbers in place of the numbers in quotes, also in lists.
func unquote(v any) any {
	if text, ok := v.(string); ok && quotedNumber.MatchString(text) {
		return json.Number(text)
	}
	return mapList(v, unquote)
}

// mapList returns the results of f for the elements of v, or v if it is no list.
func mapList(v any, f func(any) any) any {
	list, isList := v.([]any)
	if !isList {
		return v
	}
	results := make([]any, len(list))
	for i, element := range list {
		results[i] = f(element)
	}
	return results
}

// numberOf returns the value of a number, which may be in quotes, or nil.
func numberOf(v any) *big.Rat {
	if _, isList := v.([]any); isList || gojq.TypeOf(unquote(v)) != "number" {
		return nil
	}
	n, _ := new(big.Rat).SetString(marshal(unquote(v))) // it is nil for NaN
	return n
}

// decimal returns a number that has finitely many digits.
func decimal(n *big.Rat) json.Number {
	digits, _ := n.FloatPrec()
	return json.Number(n.FloatString(digits))
}

// exact returns v as [compare] needs it: each number is a [big.Rat], also in lists.
func exact(v any) any {
	if n := numberOf(v); n != nil {
		return n
	}
	return mapList(v, exact)
}

// isMissing reports whether v is null, or NaN, which a calculation with null gives.
func isMissing(v any) bool {
	f, isFloat := v.(float64)
	return v == nil || isFloat && math.IsNaN(f)
}

func hasMissing(v any) bool {
	list, _ := v.([]any)
	return isMissing(v) || slices.ContainsFunc(list, hasMissing)
}

// compare orders two results of [exact], with null as the empty value of the other's type. ok is
// false if their types differ.
func compare(left, right any) (sign int, ok bool) {
	if left == nil && right != nil {
		sign, ok = compare(right, left)
		return -sign, ok
	}
	switch l := left.(type) {
	case *big.Rat:
		if r, ok := as[*big.Rat](right); ok {
			return l.Cmp(cmp.Or(r, new(big.Rat))), true
		}
	case []any:
		r, ok := as[[]any](right)
		return slices.CompareFunc(l, r, func(a, b any) int {
			sign, isComparable := compare(a, b)
			ok = ok && isComparable
			return sign
		}), ok
	case string:
		return compareAs(l, right)
	case bool:
		return compareAs(l, right)
	case map[string]any:
		return compareAs(l, right)
	}
	return 0, left == nil
}

// as returns v as a T. Null is its zero value.
func as[T any](v any) (_ T, ok bool) {
	t, ok := v.(T)
	return t, ok || v == nil
}

func compareAs[T any](left T, right any) (sign int, ok bool) {
	r, ok := as[T](right)
	return gojq.Compare(left, r), ok
}

// equal reports whether two values are equal. ok is false for NaN, and for texts such as "1.1" and
// "1.10", which may be amounts or versions.
func equal(left, right any) (isEqual, ok bool) {
	if l, r := numberOf(left), numberOf(right); l != nil && r != nil {
		isEqual = l.Cmp(r) == 0
		return isEqual, !isEqual || !isText(left) || !isText(right) || left == right
	}
	if left != nil && isMissing(left) || right != nil && isMissing(right) {
		return false, false
	}
	l, r := partsOf(left), partsOf(right)
	if len(l) == 0 || len(l) != len(r) || gojq.TypeOf(left) != gojq.TypeOf(right) {
		return gojq.Compare(left, right) == 0, true
	}
	ok = true
	for key, part := range l {
		other, exists := r[key]
		isEqual, isKnown := equal(part, other)
		if !exists || isKnown && !isEqual {
			return false, true
		}
		ok = ok && isKnown
	}
	return true, ok
}

// partsOf returns the elements of a list or the members of an object, by their index or key.
func partsOf(v any) map[any]any {
	parts := map[any]any{}
	list, _ := v.([]any)
	for i, element := range list {
		parts[i] = element
	}
	object, _ := v.(map[string]any)
	for key, member := range object {
		parts[key] = member
	}
	return parts
}

// describe names the type of v. It does not quote v, which may be an ignored field.
func describe(v any) string {
	if numberOf(v) != nil {
		return "a number"
	}
	return map[string]string{"string": "a text", "boolean": "a boolean", "array": "a list",
		"object": "an object", "number": "too large"}[gojq.TypeOf(v)]
}

func marshal(v any) string {
	text, _ := gojq.Marshal(v) // it encodes all values of JSON
	return string(text)
}
