// Package yamldoc reads the files that people write, such as settings, plans and descriptions of
// systems, in YAML or JSON. A [Value] keeps its position in the file, so that every validation
// error is reported as
//
//	file:line:column: key: what is wrong
package yamldoc

import (
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/token"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Value is a value in a file: a scalar, a list or a map. Numbers are kept as text, exactly as
// written, so that the version 1.10 does not become 1.1.
type Value struct {
	// Key is the key of the value. The elements of a list have the key of the list.
	Key string

	file  string          // empty if the value is in no file
	pos   *token.Position // of the key, or of the value if it has no key
	kind  kind
	text  string   // of a scalar
	parts *[]Value // of a list or a map; a pointer keeps Value comparable
}

func (v Value) children() []Value {
	if v.parts == nil {
		return nil
	}
	return *v.parts
}

type kind int

const (
	kindNull   kind = iota // the key has no value
	kindQuoted             // in quotes
	kindBare               // a word, or a number, true or false
	kindList
	kindMap
)

// Wrong turns err into a validation error about v, by adding the position and the key of v.
func (v Value) Wrong(err error) error {
	if v.Key != "" && !strings.HasPrefix(err.Error(), v.Key+" ") { // else err names the key
		err = fmt.Errorf("%s: %w", v.Key, err)
	}
	if v.file == "" {
		return err
	}
	return fmt.Errorf("%s:%d:%d: %w", v.file, v.pos.Line, v.pos.Column, err)
}

// Position returns "file:line", or "" if the value is in no file.
func (v Value) Position() string {
	if v.file == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", v.file, v.pos.Line)
}

// Errorf is [Value.Wrong] for a new error.
func (v Value) Errorf(format string, args ...any) error {
	return v.Wrong(fmt.Errorf(format, args...))
}

// Unknown returns a validation error for a name that is not among the valid names. The message
// begins with what, and suggests the name that was probably meant.
func (v Value) Unknown(what, name string, valid []string) error {
	return v.Errorf("%s%s", what, phrase.Suggest(name, valid))
}

// IsMap reports whether the value is a map.
func (v Value) IsMap() bool { return v.kind == kindMap }

// Map returns the values of a map in the order of the file.
func (v Value) Map() ([]Value, error) {
	if v.kind != kindMap {
		return nil, v.Errorf("want keys and values, such as key: value")
	}
	return v.children(), nil
}

// At returns the value of a key in a map. For a missing key, it returns an empty value with the
// position of the map.
func (v Value) At(key string) Value {
	if v.kind == kindMap {
		for _, part := range v.children() {
			if part.Key == key {
				return part
			}
		}
	}
	return Value{Key: key, file: v.file, pos: v.pos}
}

// Has reports whether a map has a value for a key.
func (v Value) Has(key string) bool { return v.At(key).kind != kindNull }

// List returns the elements of a list. Any other value is a list of one element; a key without a
// value has no elements.
func (v Value) List() []Value {
	switch v.kind {
	case kindList:
		return v.children()
	case kindNull:
		return nil
	}
	return []Value{v}
}

// Text returns the value in the syntax of a command-line flag: a word or number exactly as written,
// or a list separated by commas. A fault with parameters may also be written as a map.
func (v Value) Text() (string, error) { return v.Join(",") }

// Join is [Value.Text] for lists with another separator.
func (v Value) Join(separator string) (string, error) {
	switch v.kind {
	case kindNull:
		return "", v.Errorf("it has no value; remove the key, or comment it out with #")
	case kindMap:
		return v.faultText()
	case kindList:
		var all []string
		for _, e := range v.children() {
			text, err := e.Join(separator)
			if err != nil {
				return "", err
			}
			all = append(all, text)
		}
		return strings.Join(all, separator), nil
	}
	return v.text, nil
}

// faultText returns the form name:key=value of a fault that is written as
//
//	{fault: network-slow, target: leader, params: {delay: 200ms}}
func (v Value) faultText() (string, error) {
	name, rest := "", ""
	for _, f := range v.children() {
		params := []Value{f}
		if f.Key == "params" {
			var err error
			if params, err = f.Map(); err != nil {
				return "", err
			}
		}
		for _, p := range params {
			word, err := p.Join("+")
			if err != nil {
				return "", err
			}
			if p.Key == "fault" {
				name = word
			} else {
				rest += ":" + p.Key + "=" + word
			}
		}
	}
	if name == "" {
		return "", v.Wrong(errors.New("want a plain value, or {fault: NAME, params: {…}} for a fault"))
	}
	return name + rest, nil
}
