package program

import (
	"bytes"
	"errors"
	"testing"

	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
)

func TestUntrustedTextIsEscaped(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"what people write", "K\u00f6ln \u2192 \"x\"\n\tb", "K\u00f6ln \u2192 \"x\"\n\tb"},
		{"codes of a terminal", "\x1b[2J\x1b]0;mine\a\r\u202e", `\x1b[2J\x1b]0;mine\a\r\u202e`},
		{"commands of GitHub", "::error::x\n  ::stop-commands::y",
			"\\::error::x\n  \\::stop-commands::y"},
		{"commands of Azure", "a ##[error]b ###vso[c]", `a #\#[error]b #\#\#vso[c]`},
	} {
		if got := terminal.Sanitize(c.text); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	var said bytes.Buffer
	failure := exit.With(exit.Failure, errors.New("it wrote:\n  ::error::\x1b[1m"))
	if code := printError(failure, &said); code != exit.Failure ||
		said.String() != "raftcheck: it wrote:\n  \\::error::\\x1b[1m\n" {
		t.Errorf("an error: got %q", said.String())
	}
}
