package secret

import (
	"iter"
	"regexp"
	"strings"
)

// These match the words of a name, in lower case and separated by spaces.
var (
	// endsInCredential matches DB_PASSWORD, PGPASSWORD and apiKey2.
	endsInCredential = regexp.MustCompile(
		`(pass(word|wd|phrase)?|pwd?|secret|token|key|credentials?)$`)
	// hasPassword matches the words that mean a credential wherever they stand.
	hasPassword = regexp.MustCompile(`(pass(word|wd|phrase)|secret|credential|\bpass|\bpwd?)s?\b`)
	// hasKey matches the words that also have other meanings in a store.
	hasKey = regexp.MustCompile(`(token|key)s?\b`)
	// describesCredential matches a property of a credential, and the token that names a cluster of
	// etcd.
	describesCredential = regexp.MustCompile(`\b(type|mode|method|format|encryption|algorithm|` +
		`backend|name|prefix|header|file|path|dir|initial cluster token)$`)
)

var (
	nameWord = regexp.MustCompile(`[A-Z]?[a-z]+|[A-Z]+`)
	// acronymEnd finds the start of "Key" in "APIKey".
	acronymEnd = regexp.MustCompile(`[A-Z][a-z]`)

	boolean = regexp.MustCompile(`(?i)^(true|false|none|null)$`)
	// quantity matches numbers, sizes and durations.
	quantity  = regexp.MustCompile(`^(\d{1,11}(\.\d+)?[a-zA-Z]{0,3}|(\d+[hms])+)$`)
	address   = regexp.MustCompile(`^(\d+(\.\d+){3}|[\w.-]+:\d+)$`)
	lowerWord = regexp.MustCompile(`^[a-z]{1,11}$`)
	// plainValue matches short values, single words, and numbers or addresses with a unit or a port.
	plainValue = regexp.MustCompile(`^(.{0,7}|[A-Z]?[a-z]{1,11}|[A-Z]{1,11}|\d{1,11}[a-zA-Z]{0,3}|` +
		`\d+(\.\d+){1,3}(:\d+)?)$`)
)

// wordsOf returns the words of a name without its digits, in lower case and separated by spaces.
func wordsOf(name string) string {
	words := nameWord.FindAllString(acronymEnd.ReplaceAllString(name, " $0"), -1)
	return strings.ToLower(strings.Join(words, " "))
}

// IsCredential reports whether a word of a name says that its value is a credential. Unless that is
// the last word, the value must fit too: hiding the 3600 of TOKEN_TTL, or the "index" of KEY_ORDER,
// would garble the logs that checkers read.
func IsCredential(name, value string) bool {
	switch words := wordsOf(name); {
	case boolean.MatchString(value):
		return false
	case describesCredential.MatchString(words):
		return (hasPassword.MatchString(words) || hasKey.MatchString(words)) && looksRandom(value) &&
			!strings.Contains(value, "/")
	case endsInCredential.MatchString(words):
		return true
	case IsQuantity(value) || address.MatchString(value):
		return false
	default:
		return hasPassword.MatchString(words) ||
			hasKey.MatchString(words) && !lowerWord.MatchString(value)
	}
}

// IsPlain reports whether a value looks like an ordinary setting, such as 1000 or leader. Logs and
// traces have the same words for other reasons, and checkers must be able to read those.
func IsPlain(value string) bool { return plainValue.MatchString(value) }

// IsQuantity reports whether a value is a number, a size, a duration or a boolean.
func IsQuantity(value string) bool {
	return quantity.MatchString(value) || boolean.MatchString(value)
}

// IsSource reports whether the value of an option says where to read it: env:NAME or file:PATH. A
// URL that begins with file:// does not.
func IsSource(value string) bool {
	return strings.HasPrefix(value, "env:") ||
		strings.HasPrefix(value, "file:") && !strings.HasPrefix(value, "file://")
}

// IsIssued reports whether a field in the response to a login is a credential. The response may
// also have IDs of nodes, users and clusters, which checkers need.
func IsIssued(field, value string) bool {
	const shortestToken = 20
	words := wordsOf(field)
	isID := strings.HasSuffix(words, "id") && !strings.Contains(words, "session")
	return IsCredential(field, value) && !IsPlain(value) ||
		len(value) >= shortestToken && looksRandom(value) && !isID
}

var (
	// assignee matches what precedes a value in the usual formats of settings: NAME=, "name": and
	// --name.
	assignee = regexp.MustCompile(
		`([\w.-]+)["']?[ \t]*[=:][ \t]*["']?|\B(--?\w[\w.-]*)["']?,?[ \t]+["']?`)
	// urlPassword matches the password in a URL.
	urlPassword = regexp.MustCompile(`://[^\s:/@]*:([^\s/@]+)@`)
)

// Assignments yields each name in a text with the value that it is given. A value may contain
// further assignments, as in FLAGS=--password=x. The password in a URL has the name "password".
func Assignments(text string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for _, at := range assignee.FindAllStringSubmatchIndex(text, -1) {
			name, value := text[max(at[2], at[4]):max(at[3], at[5])], text[at[1]:]
			if end := strings.IndexAny(value, " \t\r\n\"',"); end >= 0 {
				value = value[:end]
			}
			isNextFlag := at[4] >= 0 && strings.HasPrefix(value, "-")
			if value != "" && !isNextFlag && !yield(name, value) {
				return
			}
		}
		for _, m := range urlPassword.FindAllStringSubmatch(text, -1) {
			if !yield("password", m[1]) {
				return
			}
		}
	}
}

// CredentialsIn returns the credentials in a text, which a store may print without the rest.
func CredentialsIn(text string) (values []string) {
	for name, value := range Assignments(text) {
		if IsCredential(name, value) {
			values = append(values, value)
		}
	}
	return values
}
