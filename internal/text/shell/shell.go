// Package shell writes words of commands that users paste into a shell.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Quote returns s as one word for a shell, on one line and without control characters.
// It quotes the two halves of "##" separately, since CI systems take "##" in a log for a command.
func Quote(s string) string {
	if before, after, found := strings.Cut(s, "##"); found {
		return Quote(before+"#") + Quote("#"+after)
	}
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_@%+=:,./-", r)
	}
	unprintable := func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }
	switch {
	case s != "" && s[0] != '=' && strings.IndexFunc(s, special) < 0: // zsh expands a leading =
		return s
	case strings.IndexFunc(s, unprintable) < 0:
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	var b strings.Builder
	b.WriteString("$'")
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r == '\'' || r == '\\':
			b.WriteString(`\` + s[:n])
		case !unprintable(r):
			b.WriteString(s[:n])
		default:
			for _, c := range []byte(s[:n]) {
				fmt.Fprintf(&b, `\%03o`, c)
			}
		}
		s = s[n:]
	}
	return b.String() + "'"
}
