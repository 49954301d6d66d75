package render

import "testing"

func TestTextStaysTextInMarkdown(t *testing.T) {
	for text, want := range map[string]string{
		"see http://a.example/b_c or WWW.a.example": "see `http://a.example/b_c` or `WWW.a.example`",
		"@team: $a + b$ :+1: #12 GH-3":              "`@team:` `$a` + `b$` `:+1:` `#12` `GH-3`",
		"`@a`|\\ *b* <i>":                           "`'@a'`" + `\|\\ \*b\* &lt;i>`,
		"panic: at 12:00:01 on n1:7000: refused":    "panic: at 12:00:01 on n1:7000: refused",
	} {
		if got := MarkdownCell(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
