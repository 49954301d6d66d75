// Package terminal detects terminals, shows progress, and makes untrusted text safe to print.
package terminal

import (
	"io"
	"os"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/term"

	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/report/render"
)

// Is reports whether w is a terminal that can show colours and change its last line.
func Is(w io.Writer) bool {
	f, ok := fileOf(w)
	return ok && term.IsTerminal(int(f.Fd())) && os.Getenv("TERM") != "dumb"
}

// Width returns the width of the terminal behind w, in columns; 0 if w is no terminal.
func Width(w io.Writer) int {
	f, ok := fileOf(w)
	if !ok {
		return 0
	}
	columns, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return columns
}

// fileOf returns the file to which w writes, if there is one.
func fileOf(w io.Writer) (*os.File, bool) {
	if g, ok := w.(guardedWriter); ok {
		w = g.to
	}
	if s, ok := w.(secret.Stream); ok {
		w = s.To
	}
	f, ok := w.(*os.File)
	return f, ok
}

// Sanitize makes untrusted text, such as the output of a node or a name from a file,
// safe for a terminal and for a CI log. It escapes control characters, and
// commands that CI systems execute when they find them in a log.
func Sanitize(text string) string {
	var b strings.Builder
	for _, c := range text {
		if c == '\n' || c == '\t' || unicode.IsPrint(c) {
			b.WriteRune(c)
			continue
		}
		b.WriteString(strings.Trim(strconv.QuoteRune(c), "'"))
	}
	lines := strings.Split(b.String(), "\n")
	for i, line := range lines {
		lines[i] = render.EscapeCICommands(line)
	}
	return strings.Join(lines, "\n")
}
