package sysfile

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// transportKeys are the keys of a system file that say how requests are encoded and encrypted.
type transportKeys struct {
	Protos     []string `json:"protos"`      // empty for reflection
	ProtoPaths []string `json:"proto_paths"` // the directories of Protos and of their imports
	TLS        *tlsSpec `json:"tls"`
}

type tlsSpec struct {
	From       yamldoc.Value
	CA         string    `json:"ca"`          // the path of a PEM file
	ServerName tmpl.Text `json:"server_name"` // expected in certificates; default: the host
	SkipVerify bool      `json:"skip_verify"`
}

// asRequest returns o. Types that embed an OpSpec inherit the method, which is how
// [Spec.operations] finds them.
func (o *OpSpec) asRequest() *OpSpec { return o }

// operations returns every OpSpec in the file, except for the requests under "before". It finds
// them by their type, so that no new key can escape the checks that all requests need.
func (s *Spec) operations() (all []*OpSpec) {
	var walk func(v reflect.Value)
	walk = func(v reflect.Value) {
		if !v.CanAddr() && v.CanInterface() { // map values are not addressable, so use a copy
			copied := reflect.New(v.Type()).Elem()
			copied.Set(v)
			v = copied
		}
		if v.CanInterface() {
			if r, ok := reflect.TypeAssert[interface{ asRequest() *OpSpec }](v.Addr()); ok {
				all = append(all, r.asRequest())
				return
			}
		}
		switch v.Kind() {
		case reflect.Pointer:
			if !v.IsNil() {
				walk(v.Elem())
			}
		case reflect.Slice, reflect.Map:
			for _, element := range v.Seq2() {
				walk(element)
			}
		case reflect.Struct:
			for f, field := range v.Fields() {
				isEmbedded := f.Anonymous && field.Kind() == reflect.Struct
				if key := f.Tag.Get("json"); isEmbedded || key != "" && key != "-" {
					walk(field)
				}
			}
		}
	}
	walk(reflect.ValueOf(s))
	return slices.DeleteFunc(all, func(op *OpSpec) bool { return op == nil })
}

// AllRequests returns every request in the file, including the requests under "before".
func (s *Spec) AllRequests() (all []*OpSpec) {
	for _, op := range s.operations() {
		all = append(append(all, op.Before...), op)
	}
	return slices.DeleteFunc(all, func(r *OpSpec) bool { return r == nil })
}

// validateRequests checks what all requests have in common: the protocol, the requests before an
// operation, and redirects.
func (s *Spec) validateRequests(errs *Errors) {
	s.validateInit(errs)
	for _, op := range s.operations() {
		s.validateSequence(errs, op)
	}
	for _, r := range s.AllRequests() {
		s.validateProtocol(errs, r)
		s.validateTemplates(errs, tmpl.ResponseData{}, slices.Collect(maps.Values(r.Keep))...)
		for _, rule := range r.Answers {
			errs.AddIf(rule.Redirect.Template != nil && rule.Is != MeansFail, rule.From.At("redirect"),
				"a redirect rule needs \"is: fail\": the request is sent again, so the first attempt "+
					"must have had no effect")
			s.validateTemplates(errs, tmpl.ResponseData{}, rule.Redirect)
		}
	}
	var statusRules []Rule
	for _, st := range s.statuses() {
		for _, r := range append(slices.Clip(st.Before), &st.OpSpec) {
			if r != nil {
				statusRules = slices.Concat(statusRules, r.Answers)
			}
		}
	}
	for _, rule := range statusRules {
		errs.AddIf(rule.Redirect.Template != nil, rule.From.At("redirect"),
			"this rule would redirect status requests, but a node must report its own status")
	}
	if t := s.TLS; t != nil {
		s.validateTemplates(errs, tmpl.NodeData{}, t.ServerName)
		errs.AddIf(t.SkipVerify && t.CA != "", t.From, "ca, skip_verify: set at most one of them")
	}
}

// validateSequence checks the requests before an operation.
func (s *Spec) validateSequence(errs *Errors, op *OpSpec) {
	errs.AddIf(op.Prepares, op.From.At("prepares"), "this key is allowed only in requests under "+
		"\"before\"")
	errs.AddIf(op.Keep != nil && !s.IsInitStep(op), op.From.At("keep"),
		"this key is allowed only in requests under \"init\" or \"before\"")
	var results []Meaning // the meanings with which an earlier request may end the operation
	switch op {
	case s.Get:
		results = append(results, MeansAbsent)
	case s.CAS:
		results = append(results, MeansMismatch)
	}
	for _, rule := range op.Answers {
		results = append(results, rule.Is)
	}
	for i, r := range op.Before {
		if r == nil {
			errs.AddIf(true, op.From.At("before").List()[i], "want a request")
			continue
		}
		errs.AddIf(r.Before != nil, r.From.At("before"), "\"before\" cannot be nested; put all "+
			"requests in one list, in order")
		s.validateRequest(errs, r, results...)
	}
}

// validateRequest checks the rules, headers and templates of one request. results lists the
// meanings that its rules may use besides ok, fail and unknown.
func (s *Spec) validateRequest(errs *Errors, r *OpSpec, results ...Meaning) {
	validateRulesAndHeaders(errs, r, results...)
	s.validateRequestTemplates(errs, r)
}

// validateRulesAndHeaders is [Spec.validateRequest] without the templates. r may be nil.
func validateRulesAndHeaders(errs *Errors, r *OpSpec, results ...Meaning) {
	if r == nil {
		return
	}
	for header := range r.Headers {
		errs.AddIf(invalidHeaderName(header), r.From.At("headers").At(header),
			"want a name like If-Match")
	}
	errs.AddIf(len(r.Answers) == 0, r.From, "\"answers\" needs a rule with \"is: ok\"")
	validateMeanings(errs, r.Answers, results...)
}

func validateMeanings(errs *Errors, rules []Rule, results ...Meaning) {
	allowed := []string{string(MeansOK), string(MeansFail), string(MeansUnknown)}
	for _, m := range results {
		allowed = collect.AppendUnique(allowed, string(m))
	}
	for _, rule := range rules {
		errs.AddIf(!slices.Contains(allowed, string(rule.Is)), rule.From.At("is"), "%q: want one of %s",
			rule.Is, strings.Join(allowed, ", "))
	}
}

// validateRequestTemplates checks the names in the templates of r, which may be nil.
func (s *Spec) validateRequestTemplates(errs *Errors, r *OpSpec) {
	if r == nil {
		return
	}
	s.validateTemplates(errs, tmpl.RequestData{}, r.Path, r.Body)
	for _, t := range r.Headers {
		s.validateTemplates(errs, tmpl.RequestData{}, t)
	}
	for _, rule := range r.Answers {
		s.validateTemplates(errs, tmpl.ResponseData{}, rule.When.Text)
	}
	s.validateTemplates(errs, tmpl.ResponseData{}, r.Value)
}

// Render renders the headers h, and then the overriding headers of one request. It leaves out
// headers whose value is empty.
func (h Headers) Render(overrides Headers, data any) (map[string]string, error) {
	rendered := map[string]string{}
	for _, all := range []Headers{h, overrides} {
		for name, t := range all {
			s, err := t.Render(data)
			if err != nil {
				return nil, fmt.Errorf("header %s: %w", name, err)
			}
			if !httpguts.ValidHeaderFieldValue(s) { // it is not quoted, since it may be a secret
				return nil, t.From.Errorf("the value has a line break or another control character, " +
					"which a header cannot carry; remove it from the pool or the template")
			}
			rendered[name] = s
			if s == "" {
				delete(rendered, name)
			}
		}
	}
	return rendered, nil
}

// validateChange checks a request that changes something. op may be nil.
func (s *Spec) validateChange(errs *Errors, op *OpSpec) {
	if op != nil {
		s.validateRequest(errs, op)
		validateMethod(errs, op)
	}
}

// validateMethod checks that an HTTP request which changes something names its method. A forgotten
// method would default to GET, and the store would be blamed for losing a write that it never
// received.
func validateMethod(errs *Errors, op *OpSpec) {
	if op != nil && op.Path.Template != nil {
		errs.AddIf(op.Method == "", op.From.At("method"),
			"want the HTTP method of this request, such as POST, PUT or GET")
	}
}
