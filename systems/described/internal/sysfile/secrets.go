package sysfile

import (
	"net/http"
	"slices"

	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// credentials has the names of the options and of the kept values that are credentials whatever
// their values are.
type credentials struct{ options, kept []string }

// findCredentials sets s.credentials.
func (s *Spec) findCredentials() {
	templates := append(s.credentialHeaders(), s.Client.password)
	for _, r := range s.AllRequests() {
		isOneAction := r.Body.Template != nil && r.Body.Tree != nil && len(r.Body.Root.Nodes) == 1
		if isOneAction && r.hasLoginName() {
			templates = append(templates, r.Body)
		}
	}
	s.credentials.options = slices.Clone(s.Secret)
	for _, t := range templates {
		s.credentials.options = append(s.credentials.options, t.UsedOptions()...)
		s.credentials.kept = append(s.credentials.kept, t.UsedKept()...)
	}
}

// DeclaresSecret reports whether an option is listed under "secret", is used in a SQL password or
// in a header for credentials, or is the whole body of a login.
func (s *Spec) DeclaresSecret(option string) bool {
	return slices.Contains(s.credentials.options, option)
}

// credentialHeaders returns the templates of the headers that HTTP has for credentials.
func (s *Spec) credentialHeaders() (templates []tmpl.Text) {
	all := []Headers{s.Headers}
	for _, r := range s.AllRequests() {
		all = append(all, r.Headers)
	}
	for _, group := range all {
		for header, t := range group {
			switch http.CanonicalHeaderKey(header) {
			case "Authorization", "Proxy-Authorization", "Cookie":
				templates = append(templates, t)
			}
		}
	}
	return templates
}

// IsLogin reports whether the request r fetches a credential, judging by its path, by its step of
// init, or by what it keeps. Outside of init, a kept "token" may be data, such as a fencing token.
func (s *Spec) IsLogin(r *OpSpec) bool {
	step := s.stepOf(r)
	if (step != nil || len(r.Keep) > 0) && r.hasLoginName() {
		return true
	}
	for name := range r.Keep {
		if slices.Contains(s.credentials.kept, name) ||
			step != nil && (len(step.RepeatIf) > 0 || secret.IsCredential(name, "")) {
			return true
		}
	}
	return false
}

// KeepsSecret reports whether a value that the request r keeps is secret. What a login keeps always
// is. Any other step of init may fetch a credential too, so the rule for env_file applies to its
// values. The other requests keep the store's data, such as versions.
func (s *Spec) KeepsSecret(r *OpSpec, name, value string) bool {
	step := s.stepOf(r)
	return r.hasLoginName() || slices.Contains(s.credentials.kept, name) || step != nil &&
		(len(step.RepeatIf) > 0 || secret.IsCredential(name, value) || !secret.IsPlain(value))
}

// stepOf returns the step of init to which a request belongs, or nil.
func (s *Spec) stepOf(r *OpSpec) *InitSpec {
	for _, step := range s.Init {
		if r == &step.OpSpec || slices.Contains(step.Before, r) {
			return step
		}
	}
	return nil
}
