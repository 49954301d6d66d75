package render

import (
	"fmt"
	"html/template"
	"io"
	"maps"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/webpage"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// RenderPage is [webpage.Render] with further functions, which format times and verdicts.
func RenderPage(w io.Writer, funcs template.FuncMap, data any, templates ...string) error {
	all := template.FuncMap{
		"clock": Seconds, "human": Duration, "list": List, "word": Word,
		"tone":    func(of fmt.Stringer) string { class, _ := Tone(of); return class },
		"mark":    func(of fmt.Stringer) string { _, mark := Tone(of); return mark },
		"verdict": func(word string) failure.Outcome { return failure.Outcome(strings.ToLower(word)) },
	}
	maps.Copy(all, funcs)
	return webpage.Render(w, all, data, templates...)
}

// Tone returns the class of an outcome or verdict in the style sheet, and a symbol for readers who
// do not see colours.
func Tone(of fmt.Stringer) (class, mark string) {
	tones := map[string][2]string{"valid": {"valid", "✓"}, "invalid": {"invalid", "✗"},
		"known": {"unseen", "="}, "not observable": {"unseen", "–"}, "not run": {"unknown", "–"},
		"failed": {"unknown", "!"}}
	if t, ok := tones[strings.ToLower(of.String())]; ok {
		return t[0], t[1]
	}
	return "unknown", "?"
}
