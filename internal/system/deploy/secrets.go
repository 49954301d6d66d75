package deploy

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/secret"
)

var (
	// credentialName matches the names of variables such as DB_PASSWORD, but not TOKEN_TTL.
	credentialName = regexp.MustCompile(
		`(?i)(PASS(WORD|WD|PHRASE)?|PWD?|SECRET|TOKEN|KEY|CREDENTIALS?)$`)
	boolean = regexp.MustCompile(`(?i)^(true|false|none|null)$`)
	// plainValue matches short values, single words, and numbers or addresses with a unit or a port.
	plainValue = regexp.MustCompile(`^(.{0,7}|[A-Z]?[a-z]{1,11}|[A-Z]{1,11}|\d{1,11}[a-zA-Z]{0,3}|` +
		`\d+(\.\d+){1,3}(:\d+)?)$`)
)

// IsCredential reports whether the name of a variable says that its value is a credential.
func IsCredential(name, value string) bool {
	return credentialName.MatchString(name) && !boolean.MatchString(value)
}

// Secrets returns the values from env_file and secrets that must be taken out of all output. Plain
// settings, such as 1000, leader or the name of a service, are not among them: logs and traces have
// the same words for other reasons, and checkers must be able to read those.
func (c *Cluster) Secrets() (values []string) {
	all := slices.Concat(c.Nodes, c.Others)
	isSetting := func(value string) bool {
		return plainValue.MatchString(value) ||
			slices.ContainsFunc(all, func(s Service) bool { return slices.Contains(s.Aliases, value) })
	}
	for _, s := range all {
		for _, name := range s.FromEnvFile {
			if value := s.Env[name]; IsCredential(name, value) || !isSetting(value) {
				values = append(values, value)
			}
		}
		for _, f := range s.Files {
			if f.Secret && f.Mode.IsRegular() {
				values = append(values, secretsIn(f.Content, isSetting)...)
			}
		}
	}
	return values
}

var (
	// certificate matches a certificate, which is public, and long enough to slow down the filter.
	certificate = regexp.MustCompile(`-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----`)
	// assignment matches a name and its value in the usual formats of settings.
	assignment = regexp.MustCompile(`(\w+)["']?\s*[=:]\s*["']?([^\s"',]+)`)
)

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
		for _, m := range assignment.FindAllStringSubmatch(line, -1) {
			if IsCredential(m[1], m[2]) {
				values = append(values, m[2])
			}
		}
	}
	return values
}
