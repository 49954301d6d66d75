package render

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"strings"
)

// pageCSS is the style sheet of all pages. It is inserted without escaping.
//
//go:embed page.css
var pageCSS string

// RenderPage parses the templates in order and executes the result with data. The templates may
// call funcs, and the functions that all pages share.
func RenderPage(w io.Writer, funcs template.FuncMap, data any, templates ...string) error {
	t := template.New("page").Funcs(funcs).Funcs(template.FuncMap{
		"clock": Seconds, "human": Duration, "list": List, "word": Word,
		"css":     func() template.CSS { return template.CSS(pageCSS) },
		"tone":    func(of fmt.Stringer) string { class, _ := Tone(of); return class },
		"mark":    func(of fmt.Stringer) string { _, mark := Tone(of); return mark },
		"verdict": func(word string) Outcome { return Outcome(strings.ToLower(word)) },
	})
	for _, html := range templates {
		if _, err := t.Parse(html); err != nil {
			return fmt.Errorf("parse the page: %w", err)
		}
	}
	if err := t.Execute(w, data); err != nil {
		return fmt.Errorf("render the page: %w", err)
	}
	return nil
}
