// Package document reads the files that people write, such as settings, plans and descriptions of
// systems, in YAML or JSON. A [Value] is what such a file says, and where, so that every mistake is
// reported as
//
//	file:line:column: key: what is wrong
package document

import (
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/token"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Value is a value in a file: a text, a list or a map. Numbers are texts as they were written, so
// that the version 1.10 stays 1.10.
type Value struct {
	// Key is the key of the value. The elements of a list have the key of the list.
	Key string

	file  string // empty if the value is in no file
	at    *token.Position
	kind  kind
	text  string  // of a scalar
	parts []Value // of a list or a map
}

type kind int

const (
	isNull  kind = iota // the key has no value
	isText              // in quotes
	isOther             // a word, or a number, true or false
	isList
	isMap
)

// Wrong returns err with the position and the key of the value.
func (v Value) Wrong(err error) error {
	if v.Key != "" && !strings.HasPrefix(err.Error(), v.Key+" ") { // else err names the key
		err = fmt.Errorf("%s: %w", v.Key, err)
	}
	if v.file == "" {
		return err
	}
	return fmt.Errorf("%s:%d:%d: %w", v.file, v.at.Line, v.at.Column, err)
}

// Position returns "file:line", or "" if the value is in no file.
func (v Value) Position() string {
	if v.file == "" {
		return ""
	}
	return fmt.Sprintf("%s:%d", v.file, v.at.Line)
}

// Errorf is [Value.Wrong] for a new error.
func (v Value) Errorf(format string, args ...any) error {
	return v.Wrong(fmt.Errorf(format, args...))
}

// Unknown returns an error for a name that is not among the valid names, with the name that was
// probably meant.
func (v Value) Unknown(what, name string, valid []string) error {
	return v.Errorf("%s%s", what, phrase.Suggest(name, valid))
}

// IsMap reports whether the value is a map.
func (v Value) IsMap() bool { return v.kind == isMap }

// Map returns the values of a map in the order of the file.
func (v Value) Map() ([]Value, error) {
	if v.kind != isMap {
		return nil, v.Errorf("want keys and values, such as key: value")
	}
	return v.parts, nil
}

// At returns the value of a key in a map. For a missing key, it returns an empty value with the
// position of the map.
func (v Value) At(key string) Value {
	if v.kind == isMap {
		for _, part := range v.parts {
			if part.Key == key {
				return part
			}
		}
	}
	return Value{Key: key, file: v.file, at: v.at}
}

// List returns the elements of a list. Any other value is a list of one element; a key without a
// value has no elements.
func (v Value) List() []Value {
	switch v.kind {
	case isList:
		return v.parts
	case isNull:
		return nil
	}
	return []Value{v}
}

// Text returns the value as a flag takes it: a word or number exactly as written, or a list
// separated by commas. A fault with parameters may also be written as a map.
func (v Value) Text() (string, error) { return v.Join(",") }

// Join is [Value.Text] for lists with another separator.
func (v Value) Join(separator string) (string, error) {
	switch v.kind {
	case isNull:
		return "", v.Errorf("it has no value; remove the key, or comment it out with #")
	case isMap:
		return v.fault()
	case isList:
		var all []string
		for _, e := range v.parts {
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

// fault returns the form name:key=value of a fault that is written as
//
//	{fault: network-slow, target: leader, params: {delay: 200ms}}
func (v Value) fault() (string, error) {
	name, rest := "", ""
	for _, f := range v.parts {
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
