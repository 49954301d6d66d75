package importer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// steps maps functions to the names that models use for the steps of a transaction.
var steps = map[string]string{"read": "r", "get": "r", "write": "w", "put": "w", "append": "append"}

// stepOf returns the models' name for a step, or "" if no model has such a step.
func stepOf(name string) string { return steps[functions[plainWord(name)]] }

// stepAlias matches a step that models know by another name.
var stepAlias = func() *regexp.Regexp {
	var names []string
	for name := range functions {
		if step := stepOf(name); step != "" && step != name {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return regexp.MustCompile(`(?i)\[":?(?:` + strings.Join(names, "|") + `)"`)
}()

// isTransaction reports whether a value is a list of steps such as ["r",1,null].
func isTransaction(value []byte) bool {
	p, _ := splitList(value)
	if p.n == 0 {
		return false
	}
	step, isList := splitList(p.items[0])
	hasStepLength := isList && (step.n == 2 || step.n == 3)
	return hasStepLength && step.items[0][0] == '"' && stepOf(nameOf(step.items[0])) != ""
}

// stepsAsLists converts steps that are objects, such as {"op":"read","key":"x","value":5}, to
// lists. It returns any other value unchanged, including a transaction with a step that is not
// understood, for which [normalizer.normalize] records a doubt.
func stepsAsLists(value []byte) []byte {
	if !bytes.HasPrefix(value, []byte(`[{"`)) {
		return value
	}
	var all [][]byte
	for _, object := range ednjson.Members(value) {
		f := stepName(object)
		if f == "" {
			return value
		}
		var key, stepValue, answer []byte
		for name, part := range ednjson.Members(object) {
			switch p := partOf(string(name)); {
			case isNull(part):
			case p == partKey:
				key = part
			case p == partValue, p == partContent, p == partArgument:
				stepValue = part
			case p == partAnswer:
				answer = part
			case p == partUnknown, p == partOld, p == partNew, p == partError && !isEmpty(part),
				(p == partOutcome || p == partState || p == partSuccess) && outcomeOf(part) != happened:
				// A list cannot express this member, which may be a condition, a part of the key, or the
				// report of a failure.
				return value
			}
		}
		if isNull(key) {
			return value
		}
		if stepValue == nil || f == "r" && answer != nil {
			stepValue = answer
		}
		all = append(all,
			fmt.Appendf(nil, "[%s,%s,%s]", ednjson.Quote([]byte(f)), key, orNull(stepValue)))
	}
	return slices.Concat([]byte{'['}, bytes.Join(all, []byte{','}), []byte{']'})
}

// typeName matches the type of a value, as in {"key":"a","type":"int64","value":1}.
var typeName = regexp.MustCompile(`^(?:str(?:ing)?|bool(?:ean)?|u?int\d*|integer|long|number|` +
	`float\d*|double|binary|bytes)$`)

// stepName returns the function of a step that is an object: the models' name for it, or else its
// own name. It returns "" if the object is not a step.
func stepName(object []byte) string {
	for name, value := range ednjson.Members(object) {
		if partOf(string(name)) != partFunction || !isScalar(value) {
			continue
		}
		if f := nameOf(value); !typeName.MatchString(strings.ToLower(f)) {
			return cmp.Or(stepOf(f), f)
		}
	}
	return ""
}

// normalizeSteps renames the steps of a transaction to the models' names. group is the key of the
// transaction itself, or "". Such a key names a group of objects, so it becomes the prefix of the
// key of each step.
func normalizeSteps(group string, value []byte) []byte {
	if group == `""` { // convert writes this key for a transaction that has none
		group = ""
	}
	if group == "" && !stepAlias.Match(value) {
		return value
	}
	var all [][]json.RawMessage
	if json.Unmarshal(orNull(value), &all) != nil {
		return value
	}
	for _, s := range all {
		if len(s) < 2 {
			continue
		}
		if name := nameOf(s[0]); stepOf(name) != "" {
			s[0] = bytes.Replace(s[0], []byte(name), []byte(stepOf(name)), 1)
		}
		if group != "" && !strings.HasPrefix(textOf(s[1]), group+"/") {
			s[1] = ednjson.Quote([]byte(group + "/" + textOf(s[1])))
		}
	}
	out, err := json.Marshal(all)
	if err != nil {
		return value
	}
	return out
}
