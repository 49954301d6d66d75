package driver

import (
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// capabilityKeys holds the keys of a system file that add operations beyond get, put and cas; see
// [capabilities] and [nativeOperations].
type capabilityKeys struct {
	Operations map[string]operationSpec            `json:"operations"`
	Workloads  map[string]map[string]operationSpec `json:"workloads"`
	Features   []string                            `json:"features"`
	// Versions holds the templates that find the version in the responses to get, put and cas.
	Versions map[string]fileTemplate `json:"versions"`
	// LeaderHint extracts the name of the leader from an error response.
	LeaderHint fileTemplate `json:"leader_hint"`
}

// operationSpec is a request with the templates that find the results in its response.
type operationSpec struct {
	opSpec
	Version fileTemplate `json:"version"`
	More    fileTemplate `json:"more"`
	Lease   fileTemplate `json:"lease"`
	TTL     fileTemplate `json:"ttl_ms"`
	Session fileTemplate `json:"session"`
	// Items gives a JSON list. The templates of Item see an element of that list as .Item.
	Items fileTemplate `json:"items"`
	Item  struct {
		Key     fileTemplate `json:"key"`
		Found   fileTemplate `json:"found"`
		Value   fileTemplate `json:"value"`
		Version fileTemplate `json:"version"`
	} `json:"item"`
}

// templates returns the templates that are set, by the name of their result.
func (o *operationSpec) templates() map[string]fileTemplate {
	all := map[string]fileTemplate{
		"value": o.Value, "version": o.Version, "more": o.More, "lease": o.Lease, "ttl_ms": o.TTL,
		"session": o.Session, "items": o.Items, "item.key": o.Item.Key, "item.found": o.Item.Found,
		"item.value": o.Item.Value, "item.version": o.Item.Version,
	}
	maps.DeleteFunc(all, func(_ string, t fileTemplate) bool { return t.Template == nil })
	return all
}

// extraRequest pairs a request under "operations" or "workloads" with the declaration of its
// operation.
type extraRequest struct {
	*operationSpec
	operation
}

// extraRequests returns the requests under the keys "operations" and "workloads".
func (s *spec) extraRequests() (all []extraRequest) {
	add := func(given map[string]operationSpec, known []operation) {
		for _, op := range known {
			if request, ok := given[op.name]; ok {
				all = append(all, extraRequest{&request, op})
			}
		}
	}
	add(s.Operations, extraOperations())
	for _, name := range slices.Sorted(maps.Keys(s.Workloads)) {
		add(s.Workloads[name], nativeOperations()[name])
	}
	return all
}

// extraWrites returns the requests of [spec.extraRequests] that change the store.
func (s *spec) extraWrites() (all []*opSpec) {
	for _, r := range s.extraRequests() {
		if !r.readOnly {
			all = append(all, &r.opSpec)
		}
	}
	return all
}

// resultTemplates returns the templates of results, except "value", which every request has.
func (s *spec) resultTemplates() []fileTemplate {
	all := append(slices.Collect(maps.Values(s.Versions)), s.LeaderHint)
	for _, r := range s.extraRequests() {
		templates := r.templates()
		delete(templates, "value")
		all = slices.AppendSeq(all, maps.Values(templates))
	}
	return all
}

// supports reports whether the system has the operation or the feature with the given name.
func (s *spec) supports(name string) bool {
	_, requested := s.Operations[name]
	return requested || slices.Contains(s.Features, name) ||
		s.Program != nil && slices.Contains(s.Program.Operations, name)
}

// isKeyValue reports whether the file describes a key-value store, which needs get and put. The
// alternative is a store that has only native workloads, such as a queue.
func (s *spec) isKeyValue() bool {
	if s.Program != nil {
		return s.Program.serves(registerWorkload)
	}
	return len(s.Workloads) == 0 || s.Get != nil || s.Put != nil || s.CAS != nil
}

// nativeWorkloads returns the workloads whose operations the store implements directly.
func (s *spec) nativeWorkloads() []string {
	if s.Program != nil {
		return s.Program.Workloads
	}
	return slices.Sorted(maps.Keys(s.Workloads))
}

// wantsStringValues reports whether the values in a program's replies must be strings. Further
// operations such as increment return numbers, so a program that uses any extension of the
// basic protocol may leave out the quotes.
func (s *spec) wantsStringValues() bool {
	return len(s.Features)+len(s.Program.Operations) == 0 && !s.Program.LeaderHint
}

// validateCapabilities checks the keys of [capabilityKeys], and the operations of a program.
func (s *spec) validateCapabilities(errs *validationErrors) {
	at := s.From.At
	operations := at("operations")
	known := operationNames(extraOperations())
	if s.Program != nil {
		errs.addIf(s.Operations != nil, operations, "with a client program, list the operations under "+
			"\"program\"")
		errs.addIf(s.Versions != nil, at("versions"), "a client program returns the version in its "+
			"responses; remove this key")
		errs.addIf(s.LeaderHint.Template != nil, at("leader_hint"), "with a client program, set this "+
			"key to true under \"program\"")
		operations = s.Program.From.At("operations")
		errs.addUnknownEntries(operations, s.Program.Operations, "operation", known)
	}
	errs.addUnknownKeys(at("operations"), "operation", known)
	var features []string
	for _, decl := range capabilities() {
		where := operations
		if decl.feature != "" {
			features, where = append(features, decl.feature), at("features")
		}
		s.validateCapability(errs, decl, where)
	}
	errs.addUnknownEntries(at("features"), s.Features, "feature", features)
	s.validateWorkloads(errs)
	s.validateVersions(errs)
	s.validateSessions(errs)
	for _, r := range s.extraRequests() {
		r.validate(errs)
	}
}

// validateCapability checks that a file with one part of a capability has all its other parts.
func (s *spec) validateCapability(errs *validationErrors, decl capabilityDecl, at yamldoc.Value) {
	i := slices.IndexFunc(decl.parts(), s.supports)
	if i < 0 {
		return
	}
	given := decl.parts()[i]
	for _, name := range slices.Concat(decl.parts(), decl.requires) {
		errs.addIf(!s.supports(name), at, "%s requires %s: add it", given, name)
	}
	errs.addIf(!s.isKeyValue(), at, "%s requires get and put", given)
	errs.addIf(slices.Contains(s.nativeWorkloads(), decl.conflictsWith), at,
		"%s and the workload %s would use the same keys in different ways: remove one of them", given,
		decl.conflictsWith)
}

// validateWorkloads checks that each workload has a request for each of its operations.
func (s *spec) validateWorkloads(errs *validationErrors) {
	at, native := s.From.At("workloads"), nativeOperations()
	errs.addUnknownKeys(at, "workload", slices.Sorted(maps.Keys(native)))
	for _, name := range slices.Sorted(maps.Keys(s.Workloads)) {
		if native[name] != nil {
			errs.addUnknownKeys(at.At(name), "operation", operationNames(native[name]))
		}
		for _, op := range native[name] {
			_, given := s.Workloads[name][op.name]
			errs.addIf(!given, at.At(name), "want a request for %s", op.name)
		}
	}
	errs.addIf(s.Program == nil && !s.isKeyValue() && len(s.statuses()) == 0, s.From,
		"a system file without \"get\" and \"put\" needs \"status\", so that raftcheck can tell when "+
			"a node is ready")
}

// validateVersions checks that a file with versions says where each response has its version.
func (s *spec) validateVersions(errs *validationErrors) {
	if s.Program != nil {
		return
	}
	at := s.From.At("versions")
	errs.addUnknownKeys(at, "request", operationNames(basicOperations()))
	if !s.supports(featureVersions) {
		errs.addIf(s.Versions != nil, at, "this key requires \"versions\" in the list \"features\"")
		return
	}
	for _, name := range operationNames(basicOperations()) {
		errs.addIf(s.Versions[name].Template == nil && (name != "cas" || s.CAS != nil), at,
			"want a template for the version in the response to %s", name)
	}
	for _, name := range []string{"get_stale", "get_at", "delete"} {
		op, given := s.Operations[name]
		wanted := given && (name != "delete" || s.supports(featureDeleteVersion))
		errs.addIf(wanted && op.Version.Template == nil, op.From, "want the key \"version\", a "+
			"template that extracts the version from the response")
	}
}

// validateSessions checks that requests which may be sent twice carry their session and sequence
// number. Otherwise the store would rightly apply them twice, and be blamed for it.
func (s *spec) validateSessions(errs *validationErrors) {
	usesSeq := func(v yamldoc.Value) bool {
		text, _ := v.MarshalJSON() // it never fails
		return strings.Contains(string(text), ".Seq")
	}
	if _, given := s.Operations["open_session"]; !given || usesSeq(s.From.At("headers")) {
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
			errs.addIf(!usesSeq(op.From), op.From,
				"the request must use .Session and .Seq, because with \"open_session\" it may be sent "+
					"twice")
		}
	}
}

// validate checks that the request has the templates of its operation, and no others.
func (r extraRequest) validate(errs *validationErrors) {
	errs.addIf(r.needsProgram, r.From, "%s requires a client program", r.name)
	templates := r.templates()
	for _, name := range r.requiredResults {
		errs.addIf(templates[name].Template == nil, r.From, "want a template for %s", name)
	}
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		errs.addIf(!slices.Contains(r.requiredResults, name) && !slices.Contains(r.optionalResults, name),
			templates[name].from, "the response to %s has no %s: remove this key", r.name, name)
	}
	// Without a rule for the negative response, every delete, for example, would report that its key
	// existed.
	returnsBool := r.successField != "" || r.negativeResult == "false"
	hasNegativeRule := slices.ContainsFunc(r.Answers,
		func(a rule) bool { return a.Is == r.negativeMeaning })
	errs.addIf(returnsBool && !hasNegativeRule, r.From,
		"\"answers\" needs a rule with \"is: %s\"", r.negativeMeaning)
}

// addUnknownKeys adds an error for each key of the map at that is not among known. noun is the word
// for such a key in the message.
func (errs *validationErrors) addUnknownKeys(at yamldoc.Value, noun string, known []string) {
	if !at.IsMap() {
		return
	}
	fields, _ := at.Map() // it is a map
	for _, f := range fields {
		if !slices.Contains(known, f.Key) {
			*errs = append(*errs, f.Unknown("there is no such "+noun, f.Key, known))
		}
	}
}

// addUnknownEntries adds an error for each entry of given that is not among known. at is the list
// from which given was decoded.
func (errs *validationErrors) addUnknownEntries(
	at yamldoc.Value, given []string, noun string, known []string,
) {
	for i, name := range given {
		errs.addIf(!slices.Contains(known, name), at.List()[i], "there is no %s %q: want %s", noun, name,
			strings.Join(known, ", "))
	}
}
