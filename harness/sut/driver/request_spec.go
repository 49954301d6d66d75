package driver

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// transportKeys are the keys of a system file that say how requests are encoded and encrypted.
type transportKeys struct {
	Protos     []string `json:"protos"`      // empty for reflection
	ProtoPaths []string `json:"proto_paths"` // the directories of Protos and of their imports
	TLS        *tlsSpec `json:"tls"`
}

type tlsSpec struct {
	From       yamldoc.Value
	CA         string       `json:"ca"`          // the path of a PEM file
	ServerName fileTemplate `json:"server_name"` // expected in certificates; default: the host
	SkipVerify bool         `json:"skip_verify"`
}

// asRequest returns o. Types that embed an opSpec inherit the method, which is how
// [spec.operations] finds them.
func (o *opSpec) asRequest() *opSpec { return o }

// operations returns every opSpec in the file, except for the requests under "before". It finds
// them by their type, so that no new key can escape the checks that all requests need.
func (s *spec) operations() (all []*opSpec) {
	var walk func(v reflect.Value)
	walk = func(v reflect.Value) {
		if !v.CanAddr() && v.CanInterface() { // map values are not addressable, so use a copy
			copied := reflect.New(v.Type()).Elem()
			copied.Set(v)
			v = copied
		}
		if v.CanInterface() {
			if r, ok := v.Addr().Interface().(interface{ asRequest() *opSpec }); ok {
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
				if f.Tag.Get("json") != "" || f.Anonymous && field.Kind() == reflect.Struct {
					walk(field)
				}
			}
		}
	}
	walk(reflect.ValueOf(s))
	return slices.DeleteFunc(all, func(op *opSpec) bool { return op == nil })
}

// allRequests returns every request in the file, including the requests under "before".
func (s *spec) allRequests() (all []*opSpec) {
	for _, op := range s.operations() {
		all = append(append(all, op.Before...), op)
	}
	return slices.DeleteFunc(all, func(r *opSpec) bool { return r == nil })
}

// validateRequests checks what all requests have in common: the protocol, the requests before an
// operation, and redirects.
func (s *spec) validateRequests(errs *validationErrors) {
	s.validateInit(errs)
	for _, op := range s.operations() {
		s.validateSequence(errs, op)
	}
	for _, r := range s.allRequests() {
		s.validateProtocol(errs, r)
		s.validateTemplates(errs, responseData{}, slices.Collect(maps.Values(r.Keep))...)
		for _, rule := range r.Answers {
			errs.addIf(rule.Redirect.Template != nil && rule.Is != meansFail, rule.From.At("redirect"),
				"a redirect rule needs \"is: fail\": the request is sent again, so the first attempt "+
					"must have had no effect")
			s.validateTemplates(errs, responseData{}, rule.Redirect)
		}
	}
	var statusRules []rule
	for _, st := range s.statuses() {
		for _, r := range append(slices.Clip(st.Before), &st.opSpec) {
			if r != nil {
				statusRules = slices.Concat(statusRules, r.Answers)
			}
		}
	}
	for _, rule := range statusRules {
		errs.addIf(rule.Redirect.Template != nil, rule.From.At("redirect"),
			"this rule would redirect status requests, but a node must report its own status")
	}
	if t := s.TLS; t != nil {
		s.validateTemplates(errs, nodeData{}, t.ServerName)
		errs.addIf(t.SkipVerify && t.CA != "", t.From, "ca, skip_verify: set at most one of them")
	}
}

// validateSequence checks the requests before an operation.
func (s *spec) validateSequence(errs *validationErrors, op *opSpec) {
	errs.addIf(op.Prepares, op.From.At("prepares"), "this key is allowed only in requests under "+
		"\"before\"")
	errs.addIf(op.Keep != nil && !s.isInitStep(op), op.From.At("keep"),
		"this key is allowed only in requests under \"init\" or \"before\"")
	var results []meaning // the meanings with which an earlier request may end the operation
	switch op {
	case s.Get:
		results = append(results, meansAbsent)
	case s.CAS:
		results = append(results, meansMismatch)
	}
	for _, rule := range op.Answers {
		results = append(results, rule.Is)
	}
	for i, r := range op.Before {
		if r == nil {
			errs.addIf(true, op.From.At("before").List()[i], "want a request")
			continue
		}
		errs.addIf(r.Before != nil, r.From.At("before"), "\"before\" cannot be nested; put all "+
			"requests in one list, in order")
		s.validateStep(errs, r, results...)
	}
}

// validateStep checks the rules, headers and templates of one request. results lists the meanings
// that its rules may use besides ok, fail and unknown.
func (s *spec) validateStep(errs *validationErrors, r *opSpec, results ...meaning) {
	words := []string{string(meansOK), string(meansFail), string(meansUnknown)}
	for _, m := range results {
		if !slices.Contains(words, string(m)) {
			words = append(words, string(m))
		}
	}
	errs.addIf(len(r.Answers) == 0, r.From, "\"answers\" needs a rule with \"is: ok\"")
	for _, rule := range r.Answers {
		errs.addIf(!slices.Contains(words, string(rule.Is)), rule.From.At("is"), "%q: want one of %s",
			rule.Is, strings.Join(words, ", "))
		s.validateTemplates(errs, responseData{}, rule.When.fileTemplate)
	}
	for header, t := range r.Headers {
		errs.addIf(invalidHeaderName(header), r.From.At("headers").At(header),
			"want a name like If-Match")
		s.validateTemplates(errs, requestData{}, t)
	}
	s.validateTemplates(errs, requestData{}, r.Path, r.Body)
	s.validateTemplates(errs, responseData{}, r.Value)
}

// validateTemplates checks the names in templates that are executed with data.
func (s *spec) validateTemplates(errs *validationErrors, data any, all ...fileTemplate) {
	options := map[string]string{}
	maps.Copy(options, s.Options)
	if _, isResponse := data.(responseData); isResponse {
		options = nil // a missing option is an empty text in the template of a response
	}
	for _, t := range all {
		if err := t.checkNames(data, options, s.kindNames()...); err != nil {
			*errs = append(*errs, t.from.Wrong(err))
		}
	}
}
