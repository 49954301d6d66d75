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

// Configure is [Catalog.Configure] for the built-in faults.
func Configure(name string, params Params) (Fault, error) {
	return Catalog{}.Configure(name, params)
}

// Configure returns the fault with the given name and parameters. The error joins a [ParamError]
// for each invalid parameter.
func (c Catalog) Configure(name string, params Params) (Fault, error) {
	f := c.named(name)
	if f == nil {
		return nil, c.unknown(name)
	}
	return configure(f, params)
}

func configure(f Fault, params Params) (Fault, error) {
	if len(params) == 0 {
		return f, nil
	}
	s := &settings{fault: f.Name(), given: params}
	t := s.read(dataOf(f))
	t.params = maps.Clone(params)
	for key := range params {
		has := func(p Param) bool { return p.Key == key }
		if !slices.ContainsFunc(s.known, has) {
			s.wrong(key, "there is no such parameter%s", phrase.Suggest(key, keysOf(s.known)))
		}
	}
	slices.SortFunc(s.errs, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return t, errors.Join(s.errs...)
}

// ParamsOf lists the parameters of f.
func ParamsOf(f Fault) []Param {
	s := &settings{fault: f.Name()}
	s.read(dataOf(f))
	return s.known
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
	params := dataOf(f).params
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

// settings reads parameters, and records in known which parameters the fault has.
type settings struct {
	fault string
	given Params
	known []Param
	errs  []error
}

// read reads the parameters of f, starting with the parameters that every fault has.
func (s *settings) read(f fault) fault {
	text, ok := s.text("target", "roles or nodes, joined by \"+\"; each step hits one of them "+
		"at random")
	if ok {
		for name := range strings.SplitSeq(text, "+") {
			if !Target(name).isAnyRole() && !isNode(name) {
				s.wrong("target", "%q is not a role or a node; the roles are %s, and one-KIND "+
					"and all-KIND for a kind of node", name, joinTargets(append(roles(), Primary)))
			}
			f.chosenTargets = append(f.chosenTargets, Target(name))
		}
	}
	f.duration, _ = s.duration("for", "how long the fault lasts", time.Millisecond, time.Hour)
	f.when, _ = s.choice("when", "inject the fault only once: during all other faults, after them, "+
		"or after the earlier in-turn steps", throughout, last, inTurn)
	if f.custom != nil && f.when == throughout {
		f.solitary = false // otherwise no other fault would ever begin
	}
	if f.configure != nil {
		f.configure(s)
	}
	return f
}

// isNode reports whether name has the form of a node's name: n and a number.
func isNode(name string) bool { return numberOf(name) > 0 }

// numberOf returns the number in a node's name, or a number below 1 if name is not a node's name.
func numberOf(name string) int {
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

func (s *settings) wrong(key, format string, args ...any) {
	s.errs = append(s.errs, &ParamError{s.fault, key, fmt.Sprintf(format, args...)})
}

func (s *settings) text(key, doc string) (string, bool) {
	s.known = append(s.known, Param{key, doc})
	text, ok := s.given[key]
	return text, ok
}

func (s *settings) duration(key, doc string, low, high time.Duration) (time.Duration, bool) {
	text, ok := s.text(key, fmt.Sprintf("%s, %v to %v", doc, low, high))
	if !ok {
		return 0, false
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < low || d > high {
		s.wrong(key, "%q: want a duration from %v to %v", text, low, high)
		return 0, false
	}
	return d, true
}

func (s *settings) number(key, doc string, low, high float64) (float64, bool) {
	text, ok := s.text(key, fmt.Sprintf("%s, %v to %v", doc, low, high))
	if !ok {
		return 0, false
	}
	x, err := strconv.ParseFloat(text, 64)
	if err != nil || !(x >= low && x <= high) {
		s.wrong(key, "%q: want a number from %v to %v", text, low, high)
		return 0, false
	}
	return x, true
}

func (s *settings) choice(key, doc string, options ...string) (string, bool) {
	text, ok := s.text(key, doc+": "+strings.Join(options, ", "))
	if ok && !slices.Contains(options, text) {
		s.wrong(key, "%q: want one of %s", text, strings.Join(options, ", "))
		return "", false
	}
	return text, ok
}
