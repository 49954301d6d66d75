package apidraft

import (
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// MaxOptional bounds the optional parts of a line.
const MaxOptional = 8

// Request is a write or a read of a [Section].
type Request struct {
	Name   string
	IsRead bool
	// WhyNot is the reason why the request is a comment, or "".
	WhyNot string
	// IsFixed says that the user has written or edited its line, which therefore stays.
	IsFixed bool
	// Accepted has the fillings that the store has accepted. The line can repeat the first, and sums
	// up the others. If there are none, the line is a guess.
	Accepted []Filling
	// Refused has values for which the store has refused a filling. The line keeps a few.
	Refused []Change
	// FreeName is the leaf whose value must not be in use yet, if any.
	FreeName *Part
	// Refusal is the response to the filling that has got furthest without being accepted.
	Refusal string

	*operation
	budget  *budget
	created map[string]Source // by the kind of object, where responses probably have its ID
	root    *Part             // its parts are the inputs
	parts   int
	pages   pages
	line    line // as it was last written
}

// addInputs adds the parts of the operation: those of its path first, and its body last.
func (r *Request) addInputs() {
	r.root = &Part{field: field{shape: &shape{kind: object}}, request: r, parts: []*Part{}}
	r.pages = r.findPages()
	for _, at := range pathParam.FindAllStringIndex(r.path, -1) {
		f := field{name: r.path[at[0]+1 : at[1]-1], shape: &shape{}, in: inPath, required: true}
		for _, input := range r.inputs {
			if input.in == inPath && input.name == f.name && input.flat(r.budget).kind <= boolean {
				f.shape = input.shape
			}
		}
		p := r.root.add(f, nil)
		p.route = pathParam.ReplaceAllString(r.path[:at[0]], "{}")
		p.guessID(nounBefore(r.path[:at[0]]))
	}
	for _, in := range []string{inQuery, inHeaders, inForm, inJSON, inBody} {
		for _, f := range r.inputs {
			isNew := !slices.ContainsFunc(r.root.parts,
				func(p *Part) bool { return p.in == in && p.name == f.name })
			if f.in == in && isNew && r.root.wants(f) && r.parts < maxParts {
				r.root.add(f, nil)
			}
		}
	}
}

// Start returns the filling with the required parts, and those that the request probably needs.
func (r *Request) Start() Filling {
	f := Filling{}
	f.add(r.root)
	return f
}

// Parts returns up to limit parts, the outermost first.
func (r *Request) Parts(limit int) []*Part { return r.root.below(limit) }

// Title returns the names that say what the request does.
func (r *Request) Title() string { return r.Name + " " + r.title() }

// Removes reports whether the request seems to remove an object.
func (r *Request) Removes() bool {
	return r.method == http.MethodDelete || hasWord(r.Name, removeWords)
}

// MayBeRead reports whether the method of the request allows it to be a read.
func (r *Request) MayBeRead() bool { return r.isRPC() || r.method == http.MethodGet }

// Guess returns a filling, and those of its variations that the store probably accepts.
func (r *Request) Guess(first Filling) []Filling {
	all := []Filling{first}
	for _, c := range r.Variations(all[0], MaxOptional) {
		if f, ok := all[0].With(c); r.budget.spend(len(f)) && ok {
			all = append(all, f)
		}
	}
	return all
}

// TrialArgs returns the arguments with which the line in [Section.TrialText] sends a filling. leaf
// returns the value of a leaf.
func (r *Request) TrialArgs(
	f Filling, leaf func(*Part) json.RawMessage,
) map[string]json.RawMessage {
	args := map[string]json.RawMessage{}
	for _, p := range f.in(r.root) {
		args[r.trialParam(p)] = f.json(p, leaf)
	}
	return args
}

// trialPool is the pool of all parameters in [Section.TrialText].
const trialPool = "trial_value"

func (r *Request) trialParam(input *Part) string {
	if r.IsFixed {
		return input.name
	}
	return trialPool + strconv.Itoa(slices.Index(r.root.parts, input))
}

// literal escapes the characters that a request would take for a parameter or a template.
var literal = strings.NewReplacer("$", "$$", "{", "%7B", "}", "%7D", " ", "%20")

var startsName = regexp.MustCompile(`^\w`)

// address returns the keys that say where the operation goes. param returns the placeholder for the
// parameter of the path with an index.
func (op *operation) address(isRead bool, param func(int) string) (keys []string) {
	if op.grpc != "" {
		return []string{"grpc: " + yamldoc.Scalar(op.grpc)}
	}
	if op.method != http.MethodGet || !isRead {
		keys = append(keys, "method: "+op.method)
	}
	path := ""
	for i, text := range pathParam.Split(op.path, -1) {
		if i > 0 {
			path += param(i - 1)
		}
		if i > 0 && startsName.MatchString(text) {
			path += `{{""}}` // ends the name of the parameter
		}
		path += literal.Replace(text)
	}
	return append(keys, "path: "+yamldoc.Scalar(path))
}

// keys returns the keys of the request's line. input returns the YAML for an input, or "".
func (r *Request) keys(input func(*Part) string) []string {
	keys := r.address(r.IsRead, func(i int) string { return input(r.root.parts[i]) })
	if !slices.Contains([]string{"", jsonType, formType}, r.mediaType) && isSafeType(r.mediaType) {
		keys = append(keys, "type: "+yamldoc.Scalar(r.mediaType))
	}
	for _, in := range []string{inQuery, inHeaders, inForm, inJSON, inBody} {
		var entries []string
		for _, p := range r.root.parts {
			if p.in != in {
				continue
			}
			if value := input(p); value != "" && p.isBody() {
				keys = append(keys, in+": "+value)
			} else if value != "" {
				entries = append(entries, yamldoc.Scalar(p.name)+": "+value)
			}
		}
		if entries != nil {
			keys = append(keys, in+": {"+strings.Join(entries, ", ")+"}")
		}
	}
	if r.polls && !r.IsRead {
		keys = append(keys, "poll: {}")
	}
	if r.IsRead {
		keys = append(keys, r.responseKeys()...)
	}
	return keys
}

var isSafeType = regexp.MustCompile(`^[\w.+-]+/[\w.+;= -]+$`).MatchString

// Step returns the step of a story that sends a filling through the line in [Section.Text]. n is
// the number of the current name. ids has, by pool, the story's name for the latest ID.
func (r *Request) Step(f Filling, n int, ids map[string]string) api.Step {
	step := api.Step{Send: r.Name, With: map[string]json.RawMessage{}}
	for name, p := range r.line.params {
		if id := ids[poolOf(name)]; id != "" && f[p].ID != (Source{}) {
			step.With[name] = api.Quote("$" + id)
		} else if f.Has(p) {
			step.With[name] = api.Literal(f.json(p, func(leaf *Part) json.RawMessage {
				if f[leaf].ID != (Source{}) {
					return leaf.Value(f.literal(leaf), n)
				}
				return leaf.Value(f[leaf], n)
			}))
		}
	}
	return step
}

// poolOf returns the pool of a parameter such as name2.
func poolOf(param string) string { return strings.TrimRight(param, "0123456789") }

// literal returns the choice of a leaf as a pool can list it, with a guess in place of an ID.
func (f Filling) literal(leaf *Part) Choice {
	if f[leaf].Name == OwnName {
		return Choice{Name: SharedName}
	}
	if f[leaf].ID != (Source{}) && len(leaf.guesses) > 0 {
		return leaf.guesses[0]
	}
	return f[leaf]
}
