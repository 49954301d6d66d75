package render

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/internal/failure"
)

// pageCSS is the style sheet of all pages. It is inserted without escaping.
//
//go:embed page.css
var pageCSS string

// copyJS adds a copy button to each <pre class="command"> of a page.
//
//go:embed copy.js
var copyJS string

// ScriptHash returns the hash by which a content security policy allows a script.
func ScriptHash(script string) string {
	sum := sha256.Sum256([]byte(script))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// RenderPage parses the templates in order and executes the result with data. The templates may
// call funcs, and the functions that all pages share.
func RenderPage(w io.Writer, funcs template.FuncMap, data any, templates ...string) error {
	t := template.New("page").Funcs(funcs).Funcs(template.FuncMap{
		"clock": Seconds, "human": Duration, "list": List, "word": Word,
		"css":      func() template.CSS { return template.CSS(pageCSS) },
		"copyJS":   func() template.JS { return template.JS(copyJS) },
		"copyHash": func() string { return ScriptHash(copyJS) },
		"tone":     func(of fmt.Stringer) string { class, _ := Tone(of); return class },
		"mark":     func(of fmt.Stringer) string { _, mark := Tone(of); return mark },
		"verdict":  func(word string) failure.Outcome { return failure.Outcome(strings.ToLower(word)) },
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
