package deploy

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// Variable is a variable of the caller's environment, or of an env file.
type Variable struct{ Name, Value string }

// Secrets returns the values that must be taken out of all output: those of secrets, and those of
// the variables that the Compose files do not set themselves. Settings are not among them, unless
// the name of the variable, or a name to which it is assigned, says that it is a credential.
func (c *Cluster) Secrets() (values []string) {
	variables := slices.Clone(c.FromCaller)
	var args []string
	for _, s := range slices.Concat(c.Nodes, c.Others) {
		args = slices.Concat(args, s.Entrypoint, s.Command)
		for _, name := range s.FromEnvFile {
			variables = append(variables, Variable{name, s.Env[name]})
		}
		for _, f := range s.Files {
			if f.Secret && f.Mode.IsRegular() {
				values = append(values, secretsIn(f.Content, c.isSetting)...)
			}
		}
	}
	received := c.credentials()
	for _, v := range variables {
		if info, err := os.Stat(v.Value); err == nil && info.IsDir() && filepath.IsAbs(v.Value) {
			continue // such as $PWD, although its name suggests a password
		}
		for _, credential := range received {
			if v.Value != "" && strings.Contains(credential, v.Value) {
				values = append(values, credential)
			}
		}
		// Compose splits a command into words, so that the whole value may not occur in it.
		words := slices.DeleteFunc(strings.Fields(v.Value),
			func(word string) bool { return word == v.Value || !slices.Contains(args, word) })
		for _, value := range append(words, v.Value) {
			if secret.IsCredential(v.Name, value) || !c.isSetting(value) {
				values = append(append(values, value), secret.CredentialsIn(value)...)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(values)))
}

// credentials returns the values that the Compose files assign to the names of credentials.
func (c *Cluster) credentials() (values []string) {
	for _, s := range slices.Concat(c.Nodes, c.Others) {
		texts := []string{strings.Join(slices.Concat(s.Entrypoint, s.Command), " ")}
		for name, value := range s.Env {
			texts = append(texts, name+"="+value)
		}
		if s.Health != nil {
			texts = append(texts, strings.Join(s.Health.Test, " "))
		}
		if s.Build != nil {
			for name, value := range s.Build.Args {
				if value != nil {
					texts = append(texts, name+"="+*value)
				}
			}
		}
		for _, f := range s.Files {
			if !f.Copied {
				texts = append(texts, f.Content)
			}
		}
		values = append(values, secret.CredentialsIn(strings.Join(texts, "\n"))...)
	}
	return values
}

// SecretsOf applies the rule of [Cluster.Secrets] to variables alone.
func SecretsOf(variables []Variable) []string { return (&Cluster{FromCaller: variables}).Secrets() }

// portSuffix matches the port of an address.
var portSuffix = regexp.MustCompile(`:\d+$`)

// isSetting reports whether a value is plain, or is a name that checkers and replays read back: the
// address of a service, or a part of the name of its image or its data directory.
func (c *Cluster) isSetting(value string) bool {
	isNameOf := func(s Service) bool {
		return slices.Contains(s.Aliases, portSuffix.ReplaceAllString(value, "")) ||
			strings.Contains(s.Image, value) || strings.Contains(s.Data, value)
	}
	return secret.IsPlain(value) || slices.ContainsFunc(slices.Concat(c.Nodes, c.Others), isNameOf)
}

// certificate matches a certificate, which is public, and long enough to slow down the filter.
var certificate = regexp.MustCompile(`-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----`)

// secretsIn returns the lines of a secret file, or all of a binary file, and the credentials in it.
func secretsIn(text string, isSetting func(string) bool) (values []string) {
	isBinary := secret.IsBinary(text)
	if isBinary {
		values = append(values, text)
	}
	text = strings.TrimSpace(certificate.ReplaceAllString(text, ""))
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !isBinary && (line == text || !isSetting(line)) {
			values = append(values, line)
		}
		values = append(values, secret.CredentialsIn(line)...)
	}
	return values
}
