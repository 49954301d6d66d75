package tmpl

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/big"
	"strings"
	"sync"
	"text/template"
)

// Numbers in responses stay text, so that no digit is lost. This file makes them behave as numbers
// in templates all the same: 0 is false, and comparisons are numeric.

// zero represents the number 0 in a response. Its value is always the empty string, so that
// templates treat it as false, but it prints as 0.
type zero string

func (zero) String() string { return "0" }

// MarshalJSON implements [json.Marshaler].
func (zero) MarshalJSON() ([]byte, error) { return []byte("0"), nil }

// quotedZero is like [zero] for the 64-bit numbers of gRPC, which are strings in JSON.
type quotedZero string

func (quotedZero) String() string { return "0" }

// MarshalJSON implements [json.Marshaler].
func (quotedZero) MarshalJSON() ([]byte, error) { return []byte(`"0"`), nil }

// DecodeJSON decodes a JSON body for templates, or returns nil if the body is not JSON. Trailing
// data is allowed after an object or a list, as in JSON lines, but not after a scalar: "404 not
// found" must not be read as a number.
func DecodeJSON(body []byte) any {
	if len(body) == 0 {
		return nil
	}
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	var v any
	if dec.Decode(&v) != nil {
		return nil
	}
	switch v.(type) {
	case map[string]any, []any:
	default:
		if !json.Valid(body) {
			return nil
		}
	}
	return markZeros(v)
}

// markZeros replaces each number 0 in decoded JSON by [zero], in place.
func markZeros(v any) any {
	switch v := v.(type) {
	case []any:
		for i, element := range v {
			v[i] = markZeros(element)
		}
	case map[string]any:
		for name, field := range v {
			if marked := markZeros(field); marked == zero("") {
				v[name] = marked
			}
		}
	case json.Number:
		if f, err := v.Float64(); err == nil && f == 0 {
			return zero("")
		}
	}
	return v
}

// numbersAsText returns a copy of decoded JSON, with strings in place of its numbers.
func numbersAsText(v any) any {
	switch v := v.(type) {
	case []any:
		list := make([]any, len(v))
		for i, element := range v {
			list[i] = numbersAsText(element)
		}
		return list
	case map[string]any:
		object := make(map[string]any, len(v))
		for name, field := range v {
			object[name] = numbersAsText(field)
		}
		return object
	}
	return numberAsText(v)
}

// MarkQuotedZeros replaces each 64-bit zero in a gRPC message with [quotedZero]. In JSON, such a
// zero looks the same as the string "0". To tell them apart, it consults sparse, the same message
// without default values, which has the string but not the number. sparse is nil for other
// responses.
func MarkQuotedZeros(message, sparse any) any {
	switch sparse := sparse.(type) {
	case []any:
		for i, element := range message.([]any) {
			MarkQuotedZeros(element, sparse[i])
		}
	case map[string]any:
		fields := message.(map[string]any)
		for name, field := range fields {
			if MarkQuotedZeros(field, sparse[name]) == "0" && sparse[name] == nil {
				fields[name] = quotedZero("")
			}
		}
	}
	return message
}

// RenderResult is like [Text.Render] for the result of an operation. Files write {{or
// .JSON.value ""}} to allow for a missing field, but that also drops the number 0, which is false.
// So if the output is empty, the template is executed again with all numbers converted to strings.
func (t Text) RenderResult(resp ResponseData) (string, error) {
	if s, ok := t.printField(&resp); ok {
		return s, nil
	}
	if s, err := t.Render(resp); s != "" {
		return s, err
	}
	resp.JSON, resp.Item = numbersAsText(resp.JSON), numbersAsText(resp.Item)
	return t.Render(resp)
}

// numberAsText returns a number of a response as a string, and any other value as it is.
func numberAsText(v any) any {
	switch v.(type) {
	case json.Number, zero, quotedZero:
		return fmt.Sprint(v)
	}
	return v
}

// onText returns a template function that applies f to a text, or to a number of a response.
func onText(f func(string) string) func(any) (string, error) {
	return func(v any) (string, error) {
		s, ok := numberAsText(v).(string)
		if !ok {
			return "", fmt.Errorf("want text, not %.100s", fmt.Sprint(v))
		}
		return f(s), nil
	}
}

// comparison returns Go's template function of this name, extended so that it compares a number by
// its value with any other number, also with a number that is written as text.
func comparison(name string) func(a, b any) (bool, error) {
	// Package template does not export its functions, so only a template can call them.
	builtin := sync.OnceValue(func() *template.Template {
		return template.Must(template.New(name).Parse("{{" + name + " .A .B}}"))
	})
	return func(a, b any) (bool, error) {
		_, aIsText := a.(string)
		_, bIsText := b.(string)
		_, aIsBool := a.(bool)
		_, bIsBool := b.(bool)
		if name == "eq" && (aIsText && bIsText || aIsBool && bIsBool) { // these need no template
			return a == b, nil
		}
		operands := struct{ A, B any }{numberAsText(a), numberAsText(b)}
		if x, y := numericValue(a), numericValue(b); x != nil && y != nil && (!aIsText || !bIsText) {
			operands.A, operands.B = x.Cmp(y), 0
		}
		var out strings.Builder
		if builtin().Execute(&out, operands) != nil {
			return false, fmt.Errorf("cannot compare %.40q with %.40q", fmt.Sprint(a), fmt.Sprint(b))
		}
		return out.String() == "true", nil
	}
}

// equality returns the function eq, which compares its first argument with each other argument.
func equality() func(a, b any, more ...any) (bool, error) {
	eq := comparison("eq")
	return func(a, b any, more ...any) (bool, error) {
		equal, err := eq(a, b)
		for i := 0; i < len(more) && !equal && err == nil; i++ {
			equal, err = eq(a, more[i])
		}
		return equal, err
	}
}

// maxDigits is the length of the longest number that is compared by its value.
const maxDigits = 64

// numericValue returns the number that v prints as, or nil.
func numericValue(v any) *big.Float {
	s := fmt.Sprint(v)
	if len(s) > maxDigits {
		return nil
	}
	f, _, _ := big.ParseFloat(s, 10, 4*maxDigits, big.ToNearestEven) // nil after an error
	return f
}
