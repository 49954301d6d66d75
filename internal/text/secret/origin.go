package secret

import "regexp"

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

// IsPlain reports whether a value looks like an ordinary setting, such as 1000 or leader. Logs and
// traces have the same words for other reasons, and checkers must be able to read those.
func IsPlain(value string) bool { return plainValue.MatchString(value) }
