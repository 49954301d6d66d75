package sysfile

import (
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// capabilityKeys holds the keys of a system file that add operations beyond get, put and cas; see
// [Capabilities] and [NativeOperations].
type capabilityKeys struct {
	Operations map[string]OperationSpec            `json:"operations"`
	Workloads  map[string]map[string]OperationSpec `json:"workloads"`
	Features   []string                            `json:"features"`
	// Versions holds the templates that find the version in the responses to get, put and cas.
	Versions map[string]tmpl.Text `json:"versions"`
	// LeaderHint extracts the name of the leader from an error response.
	LeaderHint tmpl.Text `json:"leader_hint"`
}

// OperationSpec is a request with the templates that find the results in its response.
type OperationSpec struct {
	OpSpec
	Version tmpl.Text `json:"version"`
	More    tmpl.Text `json:"more"`
	Lease   tmpl.Text `json:"lease"`
	TTL     tmpl.Text `json:"ttl_ms"`
	Session tmpl.Text `json:"session"`
	Offset  tmpl.Text `json:"offset"`
	// Items gives a JSON list. The templates of Item see an element of that list as .Item.
	Items tmpl.Text `json:"items"`
	Item  struct {
		Key     tmpl.Text `json:"key"`
		Found   tmpl.Text `json:"found"`
		Value   tmpl.Text `json:"value"`
		Version tmpl.Text `json:"version"`
		Offset  tmpl.Text `json:"offset"`
	} `json:"item"`
}

// resultTemplate is the template of a result, with the name of that result.
type resultTemplate struct {
	name string
	text *tmpl.Text
}

// results returns an array, which needs no allocation: it is called for each element of a list.
func (o *OperationSpec) results() [13]resultTemplate {
	return [...]resultTemplate{
		{"value", &o.Value}, {"version", &o.Version}, {"more", &o.More}, {"lease", &o.Lease},
		{"ttl_ms", &o.TTL}, {"session", &o.Session}, {"offset", &o.Offset}, {"items", &o.Items},
		{"item.key", &o.Item.Key}, {"item.found", &o.Item.Found}, {"item.value", &o.Item.Value},
		{"item.version", &o.Item.Version}, {"item.offset", &o.Item.Offset},
	}
}

// Template returns the template of the named result. It may be unset.
func (o *OperationSpec) Template(name string) tmpl.Text {
	for _, r := range o.results() {
		if r.name == name {
			return *r.text
		}
	}
	return tmpl.Text{}
}

// templates returns the templates that are set, by the name of their result.
func (o *OperationSpec) templates() map[string]tmpl.Text {
	all := map[string]tmpl.Text{}
	for _, r := range o.results() {
		if r.text.Template != nil {
			all[r.name] = *r.text
		}
	}
	return all
}

// extraRequest pairs a request under "operations" or "workloads" with the declaration of its
// operation.
type extraRequest struct {
	*OperationSpec
	Operation
}

// extraRequests returns the requests under the keys "operations" and "workloads".
func (s *Spec) extraRequests() (all []extraRequest) {
	add := func(given map[string]OperationSpec, known []Operation) {
		for _, op := range known {
			if request, ok := given[op.Name]; ok {
				all = append(all, extraRequest{&request, op})
			}
		}
	}
	add(s.Operations, ExtraOperations())
	for _, name := range slices.Sorted(maps.Keys(s.Workloads)) {
		add(s.Workloads[name], NativeOperations()[name])
	}
	return all
}

// extraWrites returns the requests of [Spec.extraRequests] that change the store.
func (s *Spec) extraWrites() (all []*OpSpec) {
	for _, r := range s.extraRequests() {
		if !r.ReadOnly {
			all = append(all, &r.OpSpec)
		}
	}
	return all
}

// resultTemplates returns the templates of results, except "value", which every request has.
func (s *Spec) resultTemplates() []tmpl.Text {
	all := append(slices.Collect(maps.Values(s.Versions)), s.LeaderHint)
	for _, r := range s.extraRequests() {
		templates := r.templates()
		delete(templates, "value")
		all = slices.AppendSeq(all, maps.Values(templates))
	}
	return all
}

// Supports reports whether the system has the operation or the feature with the given name.
func (s *Spec) Supports(name string) bool { return slices.Contains(s.Client.declared, name) }

// WantsStringValues reports whether the values in a program's replies must be strings. That holds
// only for the basic protocol. A program that uses any extension may leave out the quotes, since
// operations such as increment return numbers.
func (s *Spec) WantsStringValues() bool {
	return len(s.Features)+len(s.Program.Operations) == 0 && !s.Program.LeaderHint
}

// validateCapabilities checks the keys of [capabilityKeys], and the operations of a program.
func (s *Spec) validateCapabilities(errs *Errors) {
	at := s.From.At
	operations := at("operations")
	known := OperationNames(ExtraOperations())
	if s.Program != nil {
		errs.AddIf(s.Operations != nil, operations, "with a client program, list the operations under "+
			"\"program\"")
		errs.AddIf(s.Versions != nil, at("versions"), "a client program returns the version in its "+
			"responses; remove this key")
		errs.AddIf(s.LeaderHint.Template != nil, at("leader_hint"), "with a client program, set this "+
			"key to true under \"program\"")
		operations = s.Program.From.At("operations")
		errs.addUnknownEntries(operations, s.Program.Operations, "operation", known)
	}
	errs.addUnknownKeys(at("operations"), "operation", known)
	var features []string
	for _, decl := range Capabilities() {
		where := operations
		if decl.Feature != "" {
			features = append(features, decl.Feature)
			where = at("features")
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
func (s *Spec) validateCapability(errs *Errors, decl CapabilityDecl, at yamldoc.Value) {
	i := slices.IndexFunc(decl.parts(), s.Supports)
	if i < 0 {
		return
	}
	given := decl.parts()[i]
	for _, name := range slices.Concat(decl.parts(), decl.requires) {
		errs.AddIf(!s.Supports(name), at, "%s requires %s: add it", given, name)
	}
	errs.AddIf(!s.Client.keyValue, at, "%s requires get and put", given)
	errs.AddIf(slices.Contains(s.Client.Workloads, decl.conflictsWith), at,
		"%s and the workload %s would use the same keys in different ways: remove one of them", given,
		decl.conflictsWith)
}

// validateWorkloads checks that each workload has a request for each of its operations.
func (s *Spec) validateWorkloads(errs *Errors) {
	at, native := s.From.At("workloads"), NativeOperations()
	errs.addUnknownKeys(at, "workload", slices.Sorted(maps.Keys(native)))
	for _, name := range slices.Sorted(maps.Keys(s.Workloads)) {
		if native[name] != nil {
			errs.addUnknownKeys(at.At(name), "operation", OperationNames(native[name]))
		}
		for _, op := range native[name] {
			_, given := s.Workloads[name][op.Name]
			errs.AddIf(!given, at.At(name), "want a request for %s", op.Name)
		}
	}
	if read, given := s.Workloads[LogWorkload]["read"]; given {
		errs.AddIf(!mentions(read.From, ".Offset"), read.From,
			"the request must use .Offset, the lowest offset that the response may have")
	}
	needsStatus := s.Program == nil && !s.Client.keyValue
	errs.AddIf(needsStatus && len(s.statuses()) == 0, s.From,
		"a system file without \"get\" and \"put\" needs \"status\", so that raftcheck can tell when "+
			"a node is ready")
}

// validateVersions checks that a file with versions says where each response has its version.
func (s *Spec) validateVersions(errs *Errors) {
	if s.Program != nil {
		return
	}
	at := s.From.At("versions")
	errs.addUnknownKeys(at, "request", OperationNames(BasicOperations()))
	if !s.Supports(FeatureVersions) {
		errs.AddIf(s.Versions != nil, at, "this key requires \"versions\" in the list \"features\"")
		return
	}
	for _, name := range OperationNames(BasicOperations()) {
		wanted := name != "cas" || s.CAS != nil
		errs.AddIf(wanted && s.Versions[name].Template == nil, at,
			"want a template for the version in the response to %s", name)
	}
	for _, name := range []string{"get_stale", "get_at", "delete"} {
		op, given := s.Operations[name]
		wanted := given && (name != "delete" || s.Supports(featureDeleteVersion))
		errs.AddIf(wanted && op.Version.Template == nil, op.From, "want the key \"version\", a "+
			"template that extracts the version from the response")
	}
}

// validateSessions checks that requests which may be sent twice carry their session and sequence
// number. Otherwise the store would rightly apply them twice, and be blamed for it.
func (s *Spec) validateSessions(errs *Errors) {
	if _, given := s.Operations["open_session"]; !given || mentions(s.From.At("headers"), ".Seq") {
		return
	}
	retried := []*OpSpec{s.Put, s.CAS}
	for _, name := range []string{"delete", "increment", "txn", "plain_txn"} {
		if op, given := s.Operations[name]; given {
			retried = append(retried, &op.OpSpec)
		}
	}
	for _, op := range retried {
		if op != nil {
			errs.AddIf(!mentions(op.From, ".Seq"), op.From,
				"the request must use .Session and .Seq, because with \"open_session\" it may be sent "+
					"twice")
		}
	}
}

// mentions reports whether a part of a file contains text.
func mentions(v yamldoc.Value, text string) bool {
	encoded, _ := v.MarshalJSON() // it never fails
	return strings.Contains(string(encoded), text)
}

// ReadsLog reports whether r is the request that reads a log, which may be a gRPC stream.
func (s *Spec) ReadsLog(r *OpSpec) bool {
	read, given := s.Workloads[LogWorkload]["read"]
	return given && r.From.Key == read.From.Key && r.From.Position() == read.From.Position()
}

// DeletesBlindly reports whether the response to a delete does not say if the key existed.
func (s *Spec) DeletesBlindly() bool {
	request, given := s.Operations["delete"]
	return given && !request.hasRule(MeansAbsent)
}

func (o *OpSpec) hasRule(m Meaning) bool {
	return slices.ContainsFunc(o.Answers, func(r Rule) bool { return r.Is == m })
}

// validate checks that the request has the templates of its operation, and no others.
func (r extraRequest) validate(errs *Errors) {
	errs.AddIf(r.NeedsProgram, r.From, "%s requires a client program", r.Name)
	templates := r.templates()
	for _, name := range r.RequiredResults {
		errs.AddIf(templates[name].Template == nil, r.From, "want a template for %s", name)
	}
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		isResult := slices.Contains(r.RequiredResults, name) || slices.Contains(r.OptionalResults, name)
		errs.AddIf(!isResult, templates[name].From, "the response to %s has no %s: remove this key",
			r.Name, name)
	}
	// Without a rule for the negative response, every transaction, for example, would report that
	// its condition held. A delete needs the rule only to return a version; see [Spec.DeletesBlindly].
	needsRule := r.SuccessField != "" || r.NegativeResult == "false"
	if r.Name == "delete" {
		needsRule = r.Version.Template != nil
	}
	errs.AddIf(needsRule && !r.hasRule(r.NegativeMeaning), r.From,
		"\"answers\" needs a rule with \"is: %s\"", r.NegativeMeaning)
}
