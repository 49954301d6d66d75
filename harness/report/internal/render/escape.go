package render

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Plain makes s safe for a terminal: on one line, without typographic symbols, and with unprintable
// characters escaped. Letters of all languages stay. Values come from the tested system and cannot
// be trusted.
func Plain(s string) string {
	s = strings.NewReplacer("→", "->", "…", "...", "–", "-", "×", "x", "’", "'", "≥", ">=",
		"≤", "<=", "·", "-", "✓", ".", "✗", "X", "\n", " ", "\t", " ").Replace(s)
	odd := func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }
	if strings.ContainsFunc(s, odd) {
		q := strconv.Quote(s)
		return strings.ReplaceAll(q[1:len(q)-1], `\"`, `"`)
	}
	return s
}

// Copyable returns a command or a path unchanged, so that users can copy it, unless it has
// unprintable characters.
func Copyable(command string) string {
	if strings.ContainsFunc(command, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return Plain(command)
	}
	return command
}

// MarkdownCell escapes a text for a cell of a Markdown table.
func MarkdownCell(s string) string {
	return strings.NewReplacer(`\`, `\\`, "|", `\|`, "&", "&amp;", "<", "&lt;", "`", "'", "*", `\*`,
		"[", `\[`, "_", `\_`, "~", `\~`).Replace(Visible(s))
}

// CodeSpan returns a text as inline code of Markdown.
func CodeSpan(s string) string { return "`" + strings.ReplaceAll(Visible(s), "`", "'") + "`" }

// Fenced returns a text as a block of code, with a fence that does not occur in the text.
func Fenced(s, indent string) string { return FencedLines([]string{s}, "sh", indent) }

// FencedLines is like [Fenced] for several lines in a language.
func FencedLines(lines []string, language, indent string) string {
	var b strings.Builder
	for _, line := range lines {
		b.WriteString(indent + Visible(line) + "\n")
	}
	fence := "```"
	for strings.Contains(b.String(), fence) {
		fence += "`"
	}
	return indent + fence + language + "\n" + b.String() + indent + fence + "\n"
}

// Visible returns a text on one line, with unprintable characters replaced.
func Visible(s string) string {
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

// Printable makes a text safe for a terminal and for a CI log: plain ASCII, and without commands
// that some servers execute when they find them in a log.
func Printable(s string) string { return Inert(Plain(strings.TrimSpace(s))) }

// Inert escapes commands that CI servers execute when they find them in a line of a log.
func Inert(line string) string {
	if inner := strings.TrimLeft(line, " \t"); strings.HasPrefix(inner, "::") {
		line = line[:len(line)-len(inner)] + `\` + inner
	}
	for strings.Contains(line, "##") { // "##[error]" works anywhere in a line
		line = strings.ReplaceAll(line, "##", `#\#`)
	}
	return line
}
