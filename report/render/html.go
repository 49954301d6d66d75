package render

import (
	"fmt"
	"html/template"
	"io"
	"maps"
	"strings"

	"github.com/raftcheck/raftcheck/report/webpage"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// RenderPage calls [webpage.Render] with funcs and with the template functions that all reports use
// to format times and verdicts.
func RenderPage(w io.Writer, funcs template.FuncMap, data any, templates ...string) error {
	all := template.FuncMap{
		"clock": Seconds, "human": Duration, "list": List, "word": VerdictLabel,
		"tone":    func(verdict fmt.Stringer) string { class, _ := Style(verdict); return class },
		"mark":    func(verdict fmt.Stringer) string { _, mark := Style(verdict); return mark },
		"verdict": func(word string) failure.Outcome { return failure.Outcome(strings.ToLower(word)) },
	}
	maps.Copy(all, funcs)
	return webpage.Render(w, all, data, templates...)
}

// Style returns the CSS class of an outcome or verdict, and a symbol that has the same meaning for
// readers who cannot see colours. Templates get the class from "tone" and the symbol from "mark".
func Style(verdict fmt.Stringer) (class, mark string) {
	styles := map[string]struct{ class, mark string }{
		"valid":          {"valid", "✓"},
		"invalid":        {"invalid", "✗"},
		"known":          {"unseen", "="},
		"not observable": {"unseen", "–"},
		"not run":        {"unknown", "–"},
		"failed":         {"unknown", "!"},
	}
	if style, ok := styles[strings.ToLower(verdict.String())]; ok {
		return style.class, style.mark
	}
	return "unknown", "?"
}
