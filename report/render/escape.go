package render

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ForTerminal makes s safe for a terminal: on one line, without typographic symbols, and with
// unprintable characters escaped. Non-ASCII letters are kept. Use it for all values from the system
// under test, which cannot be trusted.
func ForTerminal(s string) string {
	s = strings.NewReplacer("→", "->", "…", "...", "–", "-", "×", "x", "’", "'", "≥", ">=",
		"≤", "<=", "·", "-", "✓", ".", "✗", "X", "\n", " ", "\t", " ").Replace(s)
	isUnprintable := func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }
	if strings.ContainsFunc(s, isUnprintable) {
		q := strconv.Quote(s)
		return strings.ReplaceAll(q[1:len(q)-1], `\"`, `"`)
	}
	return s
}

// Copyable returns a command or a path unchanged, so that users can copy it. Only a text with
// unprintable characters is escaped with [ForTerminal].
func Copyable(command string) string {
	if strings.ContainsFunc(command, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return ForTerminal(command)
	}
	return command
}

// autolinkedWord matches a word that GitHub or GitLab may turn into a link, a mention, a reference,
// an emoji or a formula. Backslashes do not prevent this, because most of these conversions happen
// after Markdown's escapes have been removed.
var autolinkedWord = regexp.MustCompile(
	`(?i)[^ |]*(://|www\.|[@$]|(#|!|\bGH-)\d|:(\d*[a-z+-][\w+-]*|100|1234):)[^ |]*`)

// MarkdownCell escapes a text for a line of Markdown or a cell of a table. Words that match
// [autolinkedWord] cannot be escaped, so they become inline code.
func MarkdownCell(s string) string {
	s = OneLine(s)
	var b strings.Builder
	offset := 0
	for _, match := range autolinkedWord.FindAllStringIndex(s, -1) {
		b.WriteString(MarkdownWithLinks(s[offset:match[0]]) + CodeSpan(s[match[0]:match[1]]))
		offset = match[1]
	}
	return b.String() + MarkdownWithLinks(s[offset:])
}

// MarkdownWithLinks escapes a text that the user wrote. Its URLs and references stay active.
func MarkdownWithLinks(s string) string {
	return strings.NewReplacer(`\`, `\\`, "|", `\|`, "&", "&amp;", "<", "&lt;", "`", "'", "*", `\*`,
		"[", `\[`, "_", `\_`, "~", `\~`).Replace(OneLine(s))
}

// CodeSpan returns a text as inline code of Markdown.
func CodeSpan(s string) string { return "`" + strings.ReplaceAll(OneLine(s), "`", "'") + "`" }

// Fenced returns a text as a block of code, with a fence that does not occur in the text.
func Fenced(s, indent string) string { return FencedLines([]string{s}, "sh", indent) }

// FencedLines is like [Fenced], but takes several lines and the language for syntax highlighting.
func FencedLines(lines []string, language, indent string) string {
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(indent + OneLine(line) + "\n")
	}
	fence := "```"
	for strings.Contains(b.String(), fence) {
		fence += "`"
	}
	return indent + fence + language + "\n" + b.String() + indent + fence + "\n"
}

// OneLine returns a text on one line, with unprintable characters replaced.
func OneLine(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\t', r == '\r':
			return ' '
		case !unicode.IsPrint(r):
			return unicode.ReplacementChar
		}
		return r
	}, s)
}

// Printable trims s and makes it safe for both a terminal and a CI log; see [ForTerminal] and
// [EscapeCICommands].
func Printable(s string) string { return EscapeCICommands(ForTerminal(strings.TrimSpace(s))) }

// EscapeCICommands escapes commands that CI servers execute when they find them in a line of a log.
func EscapeCICommands(line string) string {
	if inner := strings.TrimLeft(line, " \t"); strings.HasPrefix(inner, "::") {
		line = line[:len(line)-len(inner)] + `\` + inner
	}
	for strings.Contains(line, "##") { // "##[error]" works anywhere in a line
		line = strings.ReplaceAll(line, "##", `#\#`)
	}
	return line
}
