// Package webpage renders HTML pages with the style sheet and the copy button that the pages of
// runs, nights and comparisons share.
package webpage

import (
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"io"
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

// CopyHash returns the [ScriptHash] of the script that adds copy buttons.
func CopyHash() string { return ScriptHash(copyJS) }

// Render parses the templates in order and executes the result with data. The templates may call
// funcs, and also css, copyJS and copyHash.
func Render(w io.Writer, funcs template.FuncMap, data any, templates ...string) error {
	t := template.New("page").Funcs(funcs).Funcs(template.FuncMap{
		"css":      func() template.CSS { return template.CSS(pageCSS) },
		"copyJS":   func() template.JS { return template.JS(copyJS) },
		"copyHash": CopyHash,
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
