package sysfile

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// addUnknownKeys adds an error for each key of the map at that is not among known. noun is the word
// for such a key in the message.
func (errs *Errors) addUnknownKeys(at yamldoc.Value, noun string, known []string) {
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
func (errs *Errors) addUnknownEntries(
	at yamldoc.Value, given []string, noun string, known []string,
) {
	for i, name := range given {
		errs.AddIf(!slices.Contains(known, name), at.List()[i], "there is no %s %q: want %s", noun, name,
			strings.Join(known, ", "))
	}
}

// validateTemplates checks the names in templates that are executed with data.
func (s *Spec) validateTemplates(errs *Errors, data any, all ...tmpl.Text) {
	options := map[string]string{}
	maps.Copy(options, s.Options)
	if _, isResponse := data.(tmpl.ResponseData); isResponse {
		options = nil // a missing option is an empty text in the template of a response
	}
	for _, t := range all {
		if err := t.CheckNames(data, options, s.kindNames()...); err != nil {
			*errs = append(*errs, t.From.Wrong(err))
		}
	}
}

// Errors collects the errors in a system file, each with its position.
type Errors []error

// AddIf records an error at the position of at if invalid is true.
func (errs *Errors) AddIf(invalid bool, at yamldoc.Value, format string, args ...any) {
	if invalid {
		*errs = append(*errs, at.Errorf(format, args...))
	}
}

func (s *Spec) validate() error {
	var errs Errors
	at := s.From.At
	errs.AddIf(s.Name == "", at("name"), "want a name")
	errs.AddIf(countNonEmpty(s.Image, s.Binary, s.Dockerfile) > 1, s.From,
		"image, binary, dockerfile: set at most one of them")
	errs.AddIf(!slices.Contains([]string{"", "all", OnlyLeader}, s.Serves), at("serves"),
		"%q: want leader or all", s.Serves)
	errs.AddIf(!slices.Contains([]string{"", "closed", "open"}, s.Network), at("network"),
		"%q: want closed or open", s.Network)
	errs.AddIf(!slices.Contains([]string{"", "numbers", anyText}, s.Values), at("values"),
		"%q: want text or numbers", s.Values)
	errs.AddIf(s.ElectionTimeout < 0, at("election_timeout"), "want a duration such as 1s")
	hasRequests := s.Get != nil || s.Put != nil || s.CAS != nil || s.Workloads != nil ||
		s.API != nil && s.Program == nil
	errs.AddIf(hasRequests && s.Program != nil, at("program"),
		"set either \"program\" or the requests \"get\", \"put\" and \"cas\"")
	errs.AddIf(!hasRequests && s.Program == nil && s.SQL() == nil, s.From,
		`want either the keys "get" and "put", or the key "program", "postgres" or "mysql"`)
	for key, given := range map[string]bool{
		"maintenance": s.Maintenance != nil, "transfer": s.Transfer != nil,
	} {
		errs.AddIf(s.Program != nil && given, at(key),
			"with a client program, set this key under \"program\"; at the top level it requires "+
				"\"get\" and \"put\"")
	}
	if hasRequests || s.SQL() != nil {
		s.validateClientRequests(&errs)
	}
	s.validateRequests(&errs)
	if p := s.Program; p != nil {
		errs.AddIf(len(p.Command) == 0 && p.Binary == "", p.From, "want a command")
		for i, w := range p.Workloads {
			errs.AddIf(!slices.Contains(programWorkloads(), w), p.From.At("workloads").List()[i],
				"%q: want %s", w, strings.Join(programWorkloads(), ", "))
		}
		errs.AddIf(!p.serves(registerWorkload) && slices.Contains(p.Lacks, "status"), p.From.At("lacks"),
			"a program without the register workload must support \"status\", so that raftcheck can "+
				"tell when a node is ready")
	}
	s.validateSQL(&errs)
	s.validateKinds(&errs)
	s.validateGroups(&errs)
	s.validateCompose(&errs)
	s.validateAttach(&errs)
	s.validatePromises(&errs)
	s.validateMembers(&errs)
	s.validateFraming(&errs)
	s.validateFaults(&errs)
	s.validateCapabilities(&errs)
	s.validateAPI(&errs)
	s.findCredentials()
	s.validateOptions(&errs)
	s.validateVariants(&errs)
	s.validateLogs(&errs)
	errs.AddIf(s.MaxNodes < 0, at("max_nodes"), "want a positive number")
	if err := s.CheckOptions(s.Quick); err != nil {
		errs.AddIf(true, at("quick"), "%w", err)
	}
	for i, name := range s.Secret {
		_, known := s.Options[name]
		errs.AddIf(!known, at("secret").List()[i], "%q is not among the options", name)
	}
	s.validateTemplateNames(&errs)
	return errors.Join(errs...)
}

// validateClientRequests checks the requests of a file that has no client program.
func (s *Spec) validateClientRequests(errs *Errors) {
	errs.AddIf(!s.hasPort(), s.From.At("port"), "want the port on which nodes serve clients")
	needsGetAndPut := s.Client.keyValue && s.SQL() == nil
	errs.AddIf(needsGetAndPut && (s.Get == nil || s.Put == nil), s.From,
		"want both \"get\" and \"put\"")
	check := func(op *OpSpec, results ...Meaning) { validateRulesAndHeaders(errs, op, results...) }
	for _, op := range append(s.extraWrites(), s.Put, s.CAS) {
		validateMethod(errs, op)
	}
	check(s.Get, MeansAbsent)
	check(s.Put)
	check(s.CAS, MeansMismatch, MeansAbsent)
	for _, r := range s.extraRequests() {
		check(&r.OpSpec, r.extraMeanings()...)
	}
	for _, st := range s.statuses() {
		check(&st.OpSpec, MeansFollower)
	}
	check(s.Transfer)
	for name, op := range s.Maintenance {
		errs.AddIf(op == nil, s.From.At("maintenance").At(name), "want a request")
		check(op)
	}
	validateMeanings(errs, s.Errors)
	for header := range s.Headers {
		errs.AddIf(invalidHeaderName(header), s.From.At("headers").At(header),
			"want a name like Authorization")
	}
}

func invalidHeaderName(name string) bool {
	return name == "" || strings.ContainsFunc(name, func(c rune) bool {
		return c <= ' ' || c >= 0x7f || strings.ContainsRune("()<>@,;:\\\"/[]?={}", c)
	})
}

func countNonEmpty(all ...string) (n int) {
	for _, s := range all {
		if s != "" {
			n++
		}
	}
	return n
}

// validateTemplateNames checks the names in all templates of the file.
func (s *Spec) validateTemplateNames(errs *Errors) {
	check := func(data any, all ...tmpl.Text) { s.validateTemplates(errs, data, all...) }
	request := func(op *OpSpec) { s.validateRequestTemplates(errs, op) }
	check(tmpl.RequestData{}, slices.Collect(maps.Values(s.Headers))...)
	for _, op := range []*OpSpec{s.Get, s.Put, s.CAS, s.Transfer} {
		request(op)
	}
	for _, op := range s.Maintenance {
		request(op)
	}
	for _, r := range s.extraRequests() {
		request(&r.OpSpec)
	}
	check(tmpl.ResponseData{}, s.resultTemplates()...)
	for _, r := range s.Errors {
		check(tmpl.ResponseData{}, r.When.Text)
	}
	for _, st := range s.statuses() {
		request(&st.OpSpec)
		check(tmpl.ResponseData{}, st.Leader, st.Term, st.Role, st.Commit, st.Applied, st.Digest,
			st.Version, st.Members)
	}
	if s.Program != nil {
		check(tmpl.NodeData{}, s.Program.Command...)
	}
}
