package described

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// Secrets returns the options whose values must not be saved, with their current values: those that
// the file declares as secret, those that name a source, and those that have been given a
// credential.
func (s *System) Secrets() map[string]string {
	secrets := maps.Clone(s.layout.options)
	maps.DeleteFunc(secrets, func(name, value string) bool {
		// A credential in the file itself is saved with the file. The path of a key is not the key.
		isPublic := value == "" || s.spec.Offers(name, value) || filePath.MatchString(value)
		return !s.spec.DeclaresSecret(name) && !secret.IsSource(s.spec.Options[name]) &&
			!secret.IsSource(value) && (isPublic || !s.isCredential(name, value))
	})
	return secrets
}

// filePath matches the usual paths of files, and hardly any token in Base64.
var filePath = regexp.MustCompile(`^([~.]+|/[a-z]+|file:)/|^[\w/-]+\.[a-z]{3}$`)

// IsSetting reports whether an option that is secret only because of its source has an ordinary
// value: a quantity, or a word of the system file. Logs have such values for other reasons, and
// checkers must be able to read them there.
func (s *System) IsSetting(option, source, value string) bool {
	return !s.spec.DeclaresSecret(option) && !s.isCredential(option, value) &&
		!secret.IsCredential(source, value) &&
		(secret.IsQuantity(value) || strings.Contains(s.ref.Spec, value))
}

// optionAction matches an action of a template that prints an option.
var optionAction = regexp.MustCompile(`\{\{[^{}]*?\.Options(?:\.(\w+)| "([^"]+)")[^{}]*\}\}`)

// isCredential reports whether the value of an option is a credential, by the option's name, or by
// a name to which the file assigns it, such as a header, a field, a flag or a variable.
func (s *System) isCredential(option, value string) bool {
	names := []string{option}
	marked := optionAction.ReplaceAllString(s.ref.Spec, "<$1$2>")
	for name, assigned := range secret.Assignments(marked) {
		rest, found := strings.CutPrefix(assigned, "<"+option+">")
		if found && !strings.HasPrefix(rest, "{{") { // otherwise it is a prefix, as of keys
			names = append(names, name)
		}
	}
	return slices.ContainsFunc(names, func(name string) bool {
		isData := name == "key" && secret.IsPlain(value)
		return secret.IsCredential(name, value) && !isData
	})
}
