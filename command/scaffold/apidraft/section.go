package apidraft

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

const heading = `
# TODO: review these requests; raftcheck doctor --system FILE --write tries each of them. See
# https://github.com/raftcheck/raftcheck/blob/HEAD/docs/reference/WHOLE_API.md
api:
`

// requestList is the YAML of the reads or of the writes.
type requestList struct {
	lines strings.Builder
	count int // of the requests that are not comments
}

// draft returns the draft for the operations.
func draft(operations []*operation, b *budget) (Draft, error) {
	p := &pools{budget: b, values: map[string]string{}, byValues: map[string]string{},
		captured: map[string]bool{}}
	harmless := map[*shape]bool{}
	for _, op := range operations {
		op.whyNot = cmp.Or(op.whyNot, op.risk(b, harmless))
		if op.createdPool, op.idPath = op.capture(b); op.createdPool != "" && op.whyNot == "" {
			p.captured[op.createdPool] = true
		}
		if err := b.check(op.place()); err != nil {
			return Draft{}, err
		}
	}
	var reads, writes requestList
	names := map[string]bool{}
	canBegin := false // some write needs no ID
	for _, op := range operations {
		requests := &writes
		if op.isRead() {
			requests = &reads
		}
		r := request{operation: op, pools: p, uses: map[string]int{}, optionalLeft: maxOptional}
		line := uniqueName(op, names) + ": " + r.text()
		if err := b.check(op.place()); err != nil {
			return Draft{}, err
		}
		if op.whyNot != "" {
			line = "# " + line + " # " + op.whyNot
		} else {
			requests.count++
			canBegin = canBegin || !op.isRead() && !r.needsID
		}
		requests.lines.WriteString("    " + line + "\n")
	}
	if !canBegin || reads.count == 0 {
		return Draft{}, errors.New("want at least one read, and one write that is safe to send and " +
			"needs no ID; name further descriptions, or write the section \"api\" by hand")
	}
	var section strings.Builder
	section.WriteString(heading[1:] + "  pools:\n")
	for _, name := range p.names {
		section.WriteString("    " + yamldoc.Scalar(name) + ": " + p.values[name] + "\n")
	}
	section.WriteString("  writes:\n" + writes.lines.String() + "  reads:\n" + reads.lines.String())
	return Draft{Status: statusOf(operations), Section: section.String(),
		Summary: fmt.Sprintf("drafted %s and %s, and %d more as comments",
			phrase.Count(writes.count, "write"), phrase.Count(reads.count, "read"),
			len(operations)-writes.count-reads.count)}, nil
}

// statusOf returns the key "status" with the request that probably reports the state of a node.
func statusOf(operations []*operation) string {
	found := &operation{method: http.MethodGet, path: "/status"}
	for _, words := range []string{"status", "health healthz ready readyz ping"} {
		reportsState := func(op *operation) bool {
			return op.isAboutNode() && hasWord(op.title(), words) && !hasWord(op.title(), "auth")
		}
		if i := slices.IndexFunc(operations, reportsState); i >= 0 {
			found = operations[i]
			break
		}
	}
	r := request{operation: found}
	answer := "{status: [200], is: ok}"
	if found.grpc != "" {
		answer = "{is: ok}"
	}
	return "status: # TODO: a guess: which request shows that a node is up?\n  " +
		strings.Join(r.address(), "\n  ") + "\n  answers: [" + answer + "]\n" +
		"  # role: \"{{.JSON.role}}\" # TODO: lets faults target the leader\n" +
		"  # applied: \"{{.JSON.applied}}\" # TODO: shows when a node has caught up\n"
}

// uniqueName returns a valid name for an operation that is not among taken, and adds it.
func uniqueName(op *operation, taken map[string]bool) string {
	const maxLength = 54 // leaves room for a number
	base := strings.Join(wordsOf(op.name), "-")
	if base == "" || base[0] < 'a' {
		base = strings.Join(wordsOf(cmp.Or(op.method, "call")+" "+op.path+" "+op.name), "-")
	}
	base = base[:min(len(base), maxLength)]
	name := base
	for n := 2; taken[name]; n++ {
		name = base + "-" + strconv.Itoa(n)
	}
	taken[name] = true
	return yamldoc.Scalar(name)
}

// request writes an operation as YAML.
type request struct {
	*operation
	pools        *pools
	uses         map[string]int // by pool, the number of its parameters
	optionalLeft int
	needsID      bool // a required argument has to be captured first
}

// text returns the request on one line.
func (r *request) text() string {
	keys := r.address()
	query := slices.Clone(r.query)
	for i, f := range query {
		if f.kind == list { // a single element is valid in every style of list
			query[i].shape = f.element
		}
	}
	query = slices.DeleteFunc(query, func(f field) bool { return !f.kind.isScalar() })
	if fields := r.fields(query, 0); fields != "{}" {
		keys = append(keys, "query: "+fields)
	}
	if r.hasRawBody {
		keys = append(keys, "body: "+r.parameter(field{shape: &shape{}, required: true}, ""))
	} else if r.body != nil {
		keys = append(keys, "json: "+r.value(field{name: "body", shape: r.body, required: true}, 0))
	}
	if r.createdPool != "" {
		keys = append(keys, "capture: "+flow(map[string]string{r.createdPool: r.idPath}))
	}
	return "{" + strings.Join(keys, ", ") + "}"
}

// literal escapes the characters that a request would take for a parameter or a template.
var literal = strings.NewReplacer("$", "$$", "{", "%7B", "}", "%7D", " ", "%20")

// address returns the keys that say where the request goes.
func (r *request) address() (keys []string) {
	if r.grpc != "" {
		return []string{"grpc: " + yamldoc.Scalar(r.grpc)}
	}
	if r.method != http.MethodGet || !r.isRead() {
		keys = append(keys, "method: "+r.method)
	}
	path, done := "", 0
	for _, at := range pathParam.FindAllStringIndex(r.path, -1) {
		f := field{name: r.path[at[0]+1 : at[1]-1], shape: &shape{}}
		if i := slices.IndexFunc(r.pathParams, func(p field) bool { return p.name == f.name }); i >= 0 {
			f = r.pathParams[i]
		}
		f.required = true
		path += literal.Replace(r.path[done:at[0]])
		if r.pools != nil {
			path += r.parameter(f, nounBefore(r.path[:at[0]]))
		}
		done = at[1]
		rest := r.path[done:]
		continuesName := rest != "" && (rest[0] == '_' || word.MatchString(rest[:1]))
		if continuesName {
			path += `{{""}}` // ends the name of the parameter
		}
	}
	return append(keys, "path: "+yamldoc.Scalar(path+literal.Replace(r.path[done:])))
}

// parameter returns the placeholder for a value of a field.
func (r *request) parameter(f field, subject string) string {
	pool := r.pools.of(f, subject)
	r.needsID = r.needsID || r.pools.captured[pool] && f.required
	name := "$" + pool
	r.uses[pool]++
	if r.uses[pool] > 1 {
		name += strconv.Itoa(r.uses[pool])
	}
	if !f.required {
		name += "?"
	}
	return name
}

// value returns the YAML for a field. Only a placeholder such as $name? can be optional, so an
// optional object or list is taken from a pool as a whole.
func (r *request) value(f field, depth int) string {
	switch {
	case !f.required, f.kind.isScalar(), f.kind == dictionary, depth >= maxDepth/2:
		return r.parameter(f, r.subject())
	case f.kind == list:
		element := field{name: singular(f.name), shape: f.element, required: true}
		return "[" + r.value(element, depth+1) + "]"
	}
	return r.fields(withGuesses(r.pools.fieldsOf(f.shape)), depth)
}

// fields returns the YAML for an object with some of the fields.
func (r *request) fields(all []field, depth int) string {
	var parts []string
	for _, f := range chooseFields(all, r.optionalLeft) {
		if !f.required {
			r.optionalLeft--
		}
		if r.createdPool != "" && r.pools.of(f, r.subject()) == r.createdPool {
			f.required = false // the first object of its kind cannot refer to another
		}
		key := yamldoc.Scalar(strings.ReplaceAll(f.name, "$", "$$"))
		parts = append(parts, key+": "+r.value(f, depth+1))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}
