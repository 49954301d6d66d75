package driver

import (
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/document"
)

// abilitySpec holds the keys of a file that provide [abilities] and [wholeOperations].
type abilitySpec struct {
	Operations map[string]operationSpec            `json:"operations"`
	Workloads  map[string]map[string]operationSpec `json:"workloads"`
	Features   []string                            `json:"features"`
	// Versions holds the templates that find the version in the responses to get, put and cas.
	Versions map[string]text `json:"versions"`
	// LeaderHint finds the leader in a response that is not ok.
	LeaderHint text `json:"leader_hint"`
}

// operationSpec is a request with the templates that find the results in its response.
type operationSpec struct {
	opSpec
	Version text `json:"version"`
	More    text `json:"more"`
	Lease   text `json:"lease"`
	TTL     text `json:"ttl_ms"`
	Session text `json:"session"`
	// Items gives a JSON list. The templates of Item see an element of that list as .Item.
	Items text `json:"items"`
	Item  struct {
		Key     text `json:"key"`
		Found   text `json:"found"`
		Value   text `json:"value"`
		Version text `json:"version"`
	} `json:"item"`
}

// templates returns the templates that are set, by the name of their result.
func (o *operationSpec) templates() map[string]text {
	all := map[string]text{
		"value": o.Value, "version": o.Version, "more": o.More, "lease": o.Lease, "ttl_ms": o.TTL,
		"session": o.Session, "items": o.Items, "item.key": o.Item.Key, "item.found": o.Item.Found,
		"item.value": o.Item.Value, "item.version": o.Item.Version,
	}
	maps.DeleteFunc(all, func(_ string, t text) bool { return t.Template == nil })
	return all
}

// furtherRequest is a request of the file with the operation that the request carries out.
type furtherRequest struct {
	*operationSpec
	operation
}

// furtherRequests returns the requests under the keys "operations" and "workloads".
func (s *spec) furtherRequests() (all []furtherRequest) {
	add := func(given map[string]operationSpec, known []operation) {
		for _, op := range known {
			if request, ok := given[op.name]; ok {
				all = append(all, furtherRequest{&request, op})
			}
		}
	}
	add(s.Operations, furtherOperations())
	for _, name := range slices.Sorted(maps.Keys(s.Workloads)) {
		add(s.Workloads[name], wholeOperations()[name])
	}
	return all
}

// furtherWrites returns the further requests that change the store.
func (s *spec) furtherWrites() (all []*opSpec) {
	for _, r := range s.furtherRequests() {
		if !r.readOnly {
			all = append(all, &r.opSpec)
		}
	}
	return all
}

// resultTemplates returns the templates of results, except "value", which every request has.
func (s *spec) resultTemplates() []text {
	all := append(slices.Collect(maps.Values(s.Versions)), s.LeaderHint)
	for _, r := range s.furtherRequests() {
		templates := r.templates()
		delete(templates, "value")
		all = slices.AppendSeq(all, maps.Values(templates))
	}
	return all
}

// has reports whether the system has the operation or the feature with the given name.
func (s *spec) has(name string) bool {
	_, requested := s.Operations[name]
	return requested || slices.Contains(s.Features, name) ||
		s.Program != nil && slices.Contains(s.Program.Operations, name)
}

// hasKeys reports whether the system is meant to have get and put.
func (s *spec) hasKeys() bool {
	if s.Program != nil {
		return s.Program.serves(registerWorkload)
	}
	return len(s.Workloads) == 0 || s.Get != nil || s.Put != nil || s.CAS != nil
}

// wholeWorkloads returns the workloads whose operations the store carries out in its own way.
func (s *spec) wholeWorkloads() []string {
	if s.Program != nil {
		return s.Program.Workloads
	}
	return slices.Sorted(maps.Keys(s.Workloads))
}

// wantsStringValues reports whether the values in a program's replies must be strings. Further
// operations such as increment answer with numbers, so a program that uses any extension of the
// basic protocol may leave out the quotes.
func (s *spec) wantsStringValues() bool {
	return len(s.Features)+len(s.Program.Operations) == 0 && !s.Program.LeaderHint
}

// validateAbilities checks the keys of [abilitySpec], and the operations of a program.
func (s *spec) validateAbilities(wrong *mistakes) {
	at := s.From.At
	operations := at("operations")
	known := operationNames(furtherOperations())
	if s.Program != nil {
		wrong.add(s.Operations != nil, operations, "with a client program, list the operations under "+
			"\"program\"")
		wrong.add(s.Versions != nil, at("versions"), "a client program returns the version in its "+
			"responses; remove this key")
		wrong.add(s.LeaderHint.Template != nil, at("leader_hint"), "with a client program, set this "+
			"key to true under \"program\"")
		operations = s.Program.From.At("operations")
		wrong.unknownEntries(operations, s.Program.Operations, "operation", known)
	}
	wrong.unknownKeys(at("operations"), "operation", known)
	var features []string
	for _, a := range abilities() {
		where := operations
		if a.feature != "" {
			features, where = append(features, a.feature), at("features")
		}
		s.validateAbility(wrong, a, where)
	}
	wrong.unknownEntries(at("features"), s.Features, "feature", features)
	s.validateWorkloads(wrong)
	s.validateVersions(wrong)
	s.validateSessions(wrong)
	for _, r := range s.furtherRequests() {
		r.validate(wrong)
	}
}

// validateAbility checks that a file with one part of an ability has all its other parts.
func (s *spec) validateAbility(wrong *mistakes, a ability, at document.Value) {
	i := slices.IndexFunc(a.parts(), s.has)
	if i < 0 {
		return
	}
	given := a.parts()[i]
	for _, name := range slices.Concat(a.parts(), a.requires) {
		wrong.add(!s.has(name), at, "%s requires %s: add it", given, name)
	}
	wrong.add(!s.hasKeys(), at, "%s requires get and put", given)
	wrong.add(slices.Contains(s.wholeWorkloads(), a.conflictsWith), at,
		"%s and the workload %s would use the same keys in different ways: remove one of them", given,
		a.conflictsWith)
}

// validateWorkloads checks that each workload has a request for each of its operations.
func (s *spec) validateWorkloads(wrong *mistakes) {
	at, whole := s.From.At("workloads"), wholeOperations()
	wrong.unknownKeys(at, "workload", slices.Sorted(maps.Keys(whole)))
	for _, name := range slices.Sorted(maps.Keys(s.Workloads)) {
		if whole[name] != nil {
			wrong.unknownKeys(at.At(name), "operation", operationNames(whole[name]))
		}
		for _, op := range whole[name] {
			_, given := s.Workloads[name][op.name]
			wrong.add(!given, at.At(name), "want a request for %s", op.name)
		}
	}
	wrong.add(s.Program == nil && !s.hasKeys() && len(s.statuses()) == 0, s.From,
		"a system file without \"get\" and \"put\" needs \"status\", so that raftcheck can tell when "+
			"a node is ready")
}

// validateVersions checks that a file with versions says where each response has its version.
func (s *spec) validateVersions(wrong *mistakes) {
	if s.Program != nil {
		return
	}
	at := s.From.At("versions")
	wrong.unknownKeys(at, "request", operationNames(basicOperations()))
	if !s.has(featureVersions) {
		wrong.add(s.Versions != nil, at, "this key requires \"versions\" in the list \"features\"")
		return
	}
	for _, name := range operationNames(basicOperations()) {
		wrong.add(s.Versions[name].Template == nil && (name != "cas" || s.CAS != nil), at,
			"want a template for the version in the response to %s", name)
	}
	for _, name := range []string{"get_stale", "get_at", "delete"} {
		op, given := s.Operations[name]
		wanted := given && (name != "delete" || s.has(featureDeleteVersion))
		wrong.add(wanted && op.Version.Template == nil, op.From, "want the key \"version\", a "+
			"template that extracts the version from the response")
	}
}

// validateSessions checks that requests which may be sent twice carry their session and sequence
// number. Otherwise the store would rightly apply them twice, and be blamed for it.
func (s *spec) validateSessions(wrong *mistakes) {
	numbered := func(v document.Value) bool {
		text, _ := v.MarshalJSON() // it never fails
		return strings.Contains(string(text), ".Seq")
	}
	if _, given := s.Operations["open_session"]; !given || numbered(s.From.At("headers")) {
		return
	}
	retried := []*opSpec{s.Put, s.CAS}
	for _, name := range []string{"delete", "increment", "txn", "plain_txn"} {
		if op, given := s.Operations[name]; given {
			retried = append(retried, &op.opSpec)
		}
	}
	for _, op := range retried {
		if op != nil {
			wrong.add(!numbered(op.From), op.From,
				"the request must use .Session and .Seq, because with \"open_session\" it may be sent "+
					"twice")
		}
	}
}

// validate checks that the request has the templates of its operation, and no others.
func (r furtherRequest) validate(wrong *mistakes) {
	wrong.add(r.streams, r.From, "%s requires a client program", r.name)
	templates := r.templates()
	for _, name := range r.results {
		wrong.add(templates[name].Template == nil, r.From, "want a template for %s", name)
	}
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		wrong.add(!slices.Contains(r.results, name) && !slices.Contains(r.optional, name),
			templates[name].from, "the response to %s has no %s: remove this key", r.name, name)
	}
	// Without such a rule, every delete would claim that its key existed.
	wrong.add((r.flag != "" || r.empty == "false") &&
		!slices.ContainsFunc(r.Answers, func(a rule) bool { return a.Is == r.no }), r.From,
		"\"answers\" needs a rule with \"is: %s\"", r.no)
}

// unknownKeys adds a mistake for each key of a map that is not known.
func (m *mistakes) unknownKeys(at document.Value, what string, known []string) {
	if !at.IsMap() {
		return
	}
	fields, _ := at.Map() // it is a map
	for _, f := range fields {
		if !slices.Contains(known, f.Key) {
			*m = append(*m, f.Unknown("there is no such "+what, f.Key, known))
		}
	}
}

// unknownEntries adds a mistake for each entry of a list that is not known.
func (m *mistakes) unknownEntries(at document.Value, given []string, what string, known []string) {
	for i, name := range given {
		m.add(!slices.Contains(known, name), at.List()[i], "there is no %s %q: want %s", what, name,
			strings.Join(known, ", "))
	}
}
