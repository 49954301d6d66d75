package linearizability

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/linearizability/register"
	"github.com/raftcheck/raftcheck/linearizability/unique"
)

// Model specifies an object that is not a register. A custom model has a name, functions and a
// step; see [Options]. States are texts, which are equal if and only if the states are.
type Model struct {
	// Name is the argument of --model. Doc is a one-line description.
	Name, Doc string
	// PerKey makes each key a separate object.
	PerKey bool
	// Functions lists the functions by name; true marks those that never change the state.
	Functions map[string]bool
	// Init is the initial state.
	Init string
	// Step returns the states in which op can leave an object that is in state, or none if op cannot
	// happen there. An op without a response may have returned anything.
	Step func(state string, op *Operation) []string

	// isRegister marks a register, for which there are faster engines.
	isRegister bool
	// addsElements is set if an operation only adds its argument as an element. If no response
	// contains the element, it is unknown whether the operation happened.
	addsElements bool
	// matchesSubstrings is set, with addsElements, if the element may be any substring of a response.
	matchesSubstrings bool
	// rules decides histories in which no element is added twice; nil if there are no rules.
	rules func([]unique.Op) register.Decision
	// accesses returns the values that an operation read and the values that it wrote, so that a proof
	// can include the writer of each value. It is nil if the elements already identify their writers.
	accesses func(op *Operation) (found, left []string)
}

// Operation is a request to an object, and its response. Values are canonical JSON, "null" if there
// is none.
type Operation struct {
	F, Arg, Answer string
	// Answered reports whether the response is known.
	Answered bool
	// Parts are the elements of the response if it is a list, or of the argument if there is no
	// response.
	Parts []json.RawMessage

	elements []string // Parts in canonical form, sorted; nil if that has not been needed yet
}

// Models lists all models in order of their names.
func Models() []Model {
	regular := map[string]bool{"read": true, "get": true, "write": false, "put": false,
		"delete": false}
	cas := maps.Clone(regular)
	cas["cas"] = false
	return []Model{
		{Name: "cas-register", Doc: "read, write, delete and compare-and-set of each key",
			PerKey: true, isRegister: true, Functions: cas},
		{Name: "counter", Doc: "add to a counter, and read the sum", PerKey: true, Init: "0",
			Step: stepCounter,
			Functions: map[string]bool{"add": false, "increment": false, "decrement": false,
				"read": true, "get": true}},
		{Name: "fifo-queue", Doc: "enqueue, and dequeue in the same order", PerKey: true,
			addsElements: true, rules: unique.FIFO,
			Functions: map[string]bool{"enqueue": false, "dequeue": false}, Step: stepFIFO},
		{Name: "kv", Doc: "get, put and append of text to each key", PerKey: true,
			Init: "null", Step: stepKV, addsElements: true, matchesSubstrings: true,
			Functions: map[string]bool{"get": true, "put": false, "append": false}},
		{Name: "multi-register", Doc: "transactions that read, write and append to several registers",
			Init: "{}", Functions: map[string]bool{"txn": false, "read": false, "write": false},
			Step: stepTxn, accesses: txnAccesses},
		{Name: "mutex", Doc: "acquire and release of locks", PerKey: true, Init: "free", Step: stepMutex,
			accesses:  lockAccesses,
			Functions: map[string]bool{"acquire": false, "release": false}},
		{Name: "register", Doc: "read, write and delete of each key", PerKey: true,
			isRegister: true, Functions: regular},
		{Name: "set", Doc: "add to a set, and read all elements", PerKey: true, Step: stepSet,
			addsElements: true, rules: unique.Set,
			Functions: map[string]bool{"add": false, "read": true}},
		{Name: "unordered-queue", Doc: "enqueue, and dequeue in any order", PerKey: true,
			addsElements: true, rules: unique.Bag,
			Functions: map[string]bool{"enqueue": false, "dequeue": false}, Step: stepBag},
	}
}

// ModelNamed returns a model by its name. The error lists the existing models.
func ModelNamed(name string) (*Model, error) {
	var names []string
	for _, m := range Models() {
		if m.Name == name {
			return &m, nil
		}
		names = append(names, m.Name)
	}
	return nil, fmt.Errorf("unknown model %q: want one of %s", name, strings.Join(names, ", "))
}

// canonical returns the canonical text of a JSON value.
func canonical(raw json.RawMessage) (string, error) {
	if len(raw) == 0 {
		return "null", nil
	}
	if _, ok := parseInteger(raw); ok {
		return string(raw), nil
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		return "", fmt.Errorf("value %.40q is not JSON", raw)
	}
	out, err := json.Marshal(v)
	return string(out), err
}

func stepMutex(state string, op *Operation) []string {
	switch {
	case op.F == "acquire" && state == "free":
		return []string{"held"}
	case op.F == "release" && state == "held":
		return []string{"free"}
	}
	return nil
}

// A state that is a list consists of the texts of its elements, each followed by a line feed, which
// canonical JSON never contains.

func stepFIFO(state string, op *Operation) []string {
	if op.F == "enqueue" {
		return []string{state + op.Arg + "\n"}
	}
	if op.Answered && op.Answer == "null" {
		return ifEmpty(state)
	}
	head, rest, found := strings.Cut(state, "\n")
	if !found || op.Answered && head != op.Answer {
		return nil
	}
	return []string{rest}
}

// ifEmpty returns the next states after a dequeue that found nothing.
func ifEmpty(state string) []string {
	if state != "" {
		return nil
	}
	return []string{state}
}

func stepBag(state string, op *Operation) []string {
	all := elements(state)
	if op.F == "enqueue" {
		at, _ := slices.BinarySearch(all, op.Arg)
		return []string{joined(slices.Insert(all, at, op.Arg))}
	}
	if op.Answered && op.Answer == "null" {
		return ifEmpty(state)
	}
	if op.Answered {
		at, found := slices.BinarySearch(all, op.Answer)
		if !found {
			return nil
		}
		return []string{joined(slices.Delete(all, at, at+1))}
	}
	var next []string
	for i := range all {
		if i == 0 || all[i] != all[i-1] {
			next = append(next, joined(slices.Delete(slices.Clone(all), i, i+1)))
		}
	}
	return next
}

func stepSet(state string, op *Operation) []string {
	all := elements(state)
	if op.F == "add" {
		if at, found := slices.BinarySearch(all, op.Arg); !found {
			state = joined(slices.Insert(all, at, op.Arg))
		}
		return []string{state}
	}
	if op.Answered &&
		(len(all) != len(op.Parts) || !slices.Equal(all, op.sortedElements())) {
		return nil
	}
	return []string{state}
}

// sortedElements returns the elements of the response in canonical form, sorted. The caller must
// not modify the result.
func (op *Operation) sortedElements() []string {
	if op.elements == nil {
		op.elements = make([]string, 0, len(op.Parts))
		for _, p := range op.Parts {
			if s, err := canonical(p); err == nil {
				op.elements = append(op.elements, s)
			}
		}
		slices.Sort(op.elements)
	}
	return op.elements
}

func elements(state string) []string {
	if state == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(state, "\n"), "\n")
}

func joined(all []string) string {
	if len(all) == 0 {
		return ""
	}
	return strings.Join(all, "\n") + "\n"
}

func stepKV(state string, op *Operation) []string {
	switch op.F {
	case "put":
		return []string{op.Arg}
	case "append":
		old := asText(state)
		return []string{old[:len(old)-1] + asText(op.Arg)[1:]}
	}
	if op.Answered && op.Answer != state {
		return nil
	}
	return []string{state}
}

// asText returns a value as a JSON string: null becomes an empty string, and other values that are
// not strings become strings that hold their JSON.
func asText(value string) string {
	switch {
	case value == "null":
		return `""`
	case value[0] == '"':
		return value
	}
	out, err := json.Marshal(value)
	if err != nil {
		panic("linearizability: a text that cannot be encoded as JSON: " + err.Error())
	}
	return string(out)
}

// stepTxn applies the steps [f, register, value] of a transaction in order. A register may be a
// list, which is empty or null at first.
func stepTxn(state string, op *Operation) []string {
	registers := map[string]json.RawMessage{}
	if json.Unmarshal([]byte(state), &registers) != nil {
		return nil
	}
	for _, raw := range op.Parts {
		var part [3]any
		dec := json.NewDecoder(bytes.NewReader(raw))
		dec.UseNumber()
		if dec.Decode(&part) != nil {
			return nil
		}
		value, err := json.Marshal(part[2])
		if err != nil {
			return nil
		}
		name := fmt.Sprint(part[1])
		old, known := registers[name]
		switch f := strings.TrimPrefix(fmt.Sprint(part[0]), ":"); f {
		case "w", "write":
			registers[name] = value
		case "append":
			if !known {
				old = json.RawMessage("[]")
			}
			var list []json.RawMessage
			if json.Unmarshal(old, &list) != nil {
				return nil
			}
			if registers[name], err = json.Marshal(append(list, value)); err != nil {
				return nil
			}
		case "r", "read":
			if !known {
				old = json.RawMessage("null")
				if string(value) == "[]" {
					value = old
				}
			}
			if op.Answered && !bytes.Equal(old, value) {
				return nil
			}
		default:
			return nil
		}
	}
	out, err := json.Marshal(registers)
	if err != nil {
		return nil
	}
	return []string{string(out)}
}
