package driver

import (
	"net/http"
	"regexp"
)

// Secrets returns the options whose values must not be shown, with their current values: the
// options used in credentials, and the options that the file lists.
func (s *System) Secrets() map[string]string {
	secrets := map[string]string{}
	for _, name := range append(s.spec.credentialOptions(), s.spec.Secret...) {
		secrets[name] = s.options[name]
	}
	return secrets
}

// usedOption matches the options in a template.
var usedOption = regexp.MustCompile(`\.Options(?:\.(\w+)| "([^"]+)")`)

// usedOptions returns the options that a template uses.
func (t fileTemplate) usedOptions() (names []string) {
	if t.Template == nil { // a key without a value
		return nil
	}
	for _, found := range usedOption.FindAllStringSubmatch(t.Root.String(), -1) {
		names = append(names, found[1]+found[2])
	}
	return names
}

// credentialOptions returns the options used in a SQL password, or in headers with credentials.
func (s *spec) credentialOptions() (names []string) {
	if db := s.sql(); db != nil {
		names = db.Password.usedOptions()
	}
	all := []headers{s.Headers}
	for _, r := range s.allRequests() {
		all = append(all, r.Headers)
	}
	for _, group := range all {
		for header, t := range group {
			switch http.CanonicalHeaderKey(header) {
			case "Authorization", "Proxy-Authorization", "Cookie":
				names = append(names, t.usedOptions()...)
			}
		}
	}
	return names
}
