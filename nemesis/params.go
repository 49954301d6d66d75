package nemesis

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Params holds the parameters of a fault that are set, as text, for example "delay": "200ms". Other
// parameters are derived from the seed of the step, or have the value in the fault's Doc.
type Params map[string]string

// Param describes a parameter.
type Param struct {
	Key string `json:"key"`
	Doc string `json:"doc"`
}

// ParamError reports an invalid parameter.
type ParamError struct {
	// Fault is the name of the fault, and Key is the name of the parameter.
	Fault, Key string
	Problem    string
}

func (e *ParamError) Error() string {
	return fmt.Sprintf("fault %s, parameter %q: %s", e.Fault, e.Key, e.Problem)
}

// Configure returns the fault with the given name and parameters. The error joins a [ParamError]
// for each invalid parameter.
func (c Catalog) Configure(name string, params Params) (Fault, error) {
	f := c.lookup(name)
	if f == nil {
		return nil, c.unknownFaultError(name)
	}
	return configure(f, params)
}

func configure(f Fault, params Params) (Fault, error) {
	if len(params) == 0 {
		return f, nil
	}
	reader := &paramReader{fault: f.Name(), given: params}
	configured := reader.read(definitionOf(f))
	configured.params = maps.Clone(params)
	for key := range params {
		hasKey := func(p Param) bool { return p.Key == key }
		if !slices.ContainsFunc(reader.declared, hasKey) {
			reader.errorf(key, "there is no such parameter%s", phrase.Suggest(key, keysOf(reader.declared)))
		}
	}
	slices.SortFunc(reader.errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return configured, errors.Join(reader.errs...)
}

// ParamsOf lists the parameters of f.
func ParamsOf(f Fault) []Param {
	reader := &paramReader{fault: f.Name()}
	reader.read(definitionOf(f))
	return reader.declared
}

func keysOf(params []Param) (keys []string) {
	for _, p := range params {
		keys = append(keys, p.Key)
	}
	return keys
}

// Spec writes a fault and its parameters as --faults takes them: name:key=value:key=value.
func Spec(f Fault) string {
	text := f.Name()
	params := definitionOf(f).params
	for _, key := range slices.Sorted(maps.Keys(params)) {
		text += ":" + key + "=" + params[key]
	}
	return text
}

// parseSpec reads what [Spec] writes.
func parseSpec(text string) (name string, params Params, err error) {
	name, rest, more := strings.Cut(text, ":")
	for more {
		var field string
		field, rest, more = strings.Cut(rest, ":")
		key, value, ok := strings.Cut(field, "=")
		if !ok || key == "" {
			return name, nil, fmt.Errorf("fault %q: invalid parameter %q; want name:key=value",
				text, field)
		}
		if _, twice := params[key]; twice {
			return name, nil, fmt.Errorf("fault %q: %s is set twice", text, key)
		}
		if params == nil {
			params = Params{}
		}
		params[key] = value
	}
	return name, params, nil
}

// paramReader parses the parameters of a fault. Reading a parameter also declares it, so the same
// code yields the values and the documentation. The methods text, duration, number and choice each
// return a value, and whether the parameter is set and valid.
type paramReader struct {
	fault    string  // the name of the fault
	given    Params  // the values that the user has set
	declared []Param // the parameters that have been read
	errs     []error
}

// read reads the parameters of f, starting with the parameters that every fault has.
func (r *paramReader) read(f fault) fault {
	text, ok := r.text("target", "roles or nodes, joined by \"+\"; each step hits one of them "+
		"at random")
	if ok {
		for name := range strings.SplitSeq(text, "+") {
			if !Target(name).isAnyRole() && !isNode(name) {
				r.errorf("target", "%q is not a role or a node; the roles are %s, and one-KIND "+
					"and all-KIND for a kind of node", name, joinTargets(append(roles(), Primary)))
			}
			f.userTargets = append(f.userTargets, Target(name))
		}
	}
	f.duration, _ = r.duration("for", "how long the fault lasts", time.Millisecond, time.Hour)
	f.when, _ = r.choice("when", "inject the fault only once: during all other faults, after them, "+
		"or after the earlier in-turn steps", whenThroughout, whenLast, whenInTurn)
	if f.custom != nil && f.when == whenThroughout {
		f.exclusive = false // otherwise no other fault would ever begin
	}
	if f.configure != nil {
		f.configure(r)
	}
	return f
}

// isNode reports whether name has the form of a node's name: n and a number.
func isNode(name string) bool { return nodeNumber(name) > 0 }

// nodeNumber returns the number in a node's name, or a number below 1 if name is not a node's name.
func nodeNumber(name string) int {
	digits, ok := strings.CutPrefix(name, "n")
	n, err := strconv.Atoi(digits)
	if !ok || err != nil {
		return 0
	}
	return n
}

func joinTargets(targets []Target) string {
	var names []string
	for _, t := range targets {
		names = append(names, string(t))
	}
	return strings.Join(names, ", ")
}

// errorf records that the parameter key is invalid.
func (r *paramReader) errorf(key, format string, args ...any) {
	r.errs = append(r.errs, &ParamError{r.fault, key, fmt.Sprintf(format, args...)})
}

func (r *paramReader) text(key, doc string) (string, bool) {
	r.declared = append(r.declared, Param{key, doc})
	text, ok := r.given[key]
	return text, ok
}

func (r *paramReader) duration(key, doc string, low, high time.Duration) (time.Duration, bool) {
	text, ok := r.text(key, fmt.Sprintf("%s, %v to %v", doc, low, high))
	if !ok {
		return 0, false
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < low || d > high {
		r.errorf(key, "%q: want a duration from %v to %v", text, low, high)
		return 0, false
	}
	return d, true
}

func (r *paramReader) number(key, doc string, low, high float64) (float64, bool) {
	text, ok := r.text(key, fmt.Sprintf("%s, %v to %v", doc, low, high))
	if !ok {
		return 0, false
	}
	x, err := strconv.ParseFloat(text, 64)
	if err != nil || !(x >= low && x <= high) {
		r.errorf(key, "%q: want a number from %v to %v", text, low, high)
		return 0, false
	}
	return x, true
}

func (r *paramReader) choice(key, doc string, options ...string) (string, bool) {
	text, ok := r.text(key, doc+": "+strings.Join(options, ", "))
	if ok && !slices.Contains(options, text) {
		r.errorf(key, "%q: want one of %s", text, strings.Join(options, ", "))
		return "", false
	}
	return text, ok
}
