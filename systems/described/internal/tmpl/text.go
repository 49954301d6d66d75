// Package tmpl has the templates of system files: their functions, the data that they see, and the
// check of the names in them. Fields of the data with the tag template:"-" are not for templates.
package tmpl

import (
	"errors"
	"strconv"
	"strings"
	"text/template"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// Text is a template in a system file, with its position. Template is nil if the key is not
// set.
type Text struct {
	*template.Template
	From   yamldoc.Value
	source string
}

// FromDocument implements [yamldoc.Decoder].
func (t *Text) FromDocument(v yamldoc.Value) error {
	var s string
	if err := v.Decode(&s); err != nil {
		return err
	}
	parsed, err := parse(s)
	if err != nil {
		why := strings.TrimPrefix(err.Error(), "template: :1: ")
		return v.Errorf("%q: %s", s, why)
	}
	*t = Text{parsed, v, s}
	return nil
}

func parse(source string) (*template.Template, error) {
	t := template.New("")
	if strings.Contains(source, "{{") { // adding them takes longer than parsing
		t.Funcs(templateFuncs())
	}
	return t.Parse(source)
}

// Source returns the text of the template, or "" if it was not set.
func (t Text) Source() string { return t.source }

// WithSource returns a template at the position of t. It panics if source is invalid. A result of
// [Text.Source] stays valid if a [Literal] replaces text outside of {{...}}.
func (t Text) WithSource(source string) Text {
	return Text{template.Must(parse(source)), t.From, source}
}

// Literal returns template source that prints s. It must not follow "{", since "{{{" is invalid.
func Literal(s string) string {
	if s != "" && s == strings.TrimSpace(s) && !strings.ContainsAny(s, "{}") {
		return s // it needs no action, which saves most of the time to parse it
	}
	return "{{" + strconv.Quote(s) + "}}"
}

// ErrMissing reports that a template uses a field that the response does not have or that is null,
// or an option that the file does not declare.
var ErrMissing = errors.New("the template uses a missing field or option")

// noValueMarker is the text that Go's templates print for such a value.
const noValueMarker = "<no value>"

// Render executes the template. A template that was not set gives "".
func (t Text) Render(data any) (string, error) {
	if t.Template == nil {
		return "", nil
	}
	if resp, ok := data.(*ResponseData); ok {
		if s, ok := t.printField(resp); ok {
			return s, nil
		}
	}
	var buf strings.Builder
	if err := t.Execute(&buf, data); err != nil {
		return "", err
	}
	if !strings.Contains(buf.String(), noValueMarker) {
		return buf.String(), nil
	}
	// The marker is not an error if it comes from the response itself. The search leaves out "<" and
	// ">", since the body may have escaped them.
	if resp, ok := data.(interface{ body() string }); ok && strings.Contains(resp.body(), "no value") {
		return buf.String(), nil
	}
	return "", ErrMissing
}

// RenderOptional is like [Text.Render], but gives "" if a value is missing.
func (t Text) RenderOptional(data any) (string, error) {
	s, err := t.Render(data)
	if errors.Is(err, ErrMissing) {
		return "", nil
	}
	return s, err
}

// RenderArgs executes the templates of a command's arguments. An argument whose template gives ""
// is dropped, so that a flag can be limited to some nodes; an argument that is written as "" stays.
func RenderArgs(all []Text, data any) (rendered []string, err error) {
	for _, t := range all {
		s, err := t.Render(data)
		if err != nil {
			return nil, t.From.Wrong(err)
		}
		isWrittenEmpty := t.Template == nil || len(t.Root.Nodes) == 0
		if s != "" || isWrittenEmpty {
			rendered = append(rendered, s)
		}
	}
	return rendered, nil
}

// RenderMap executes the templates of a map.
func RenderMap(all map[string]Text, data any) (map[string]string, error) {
	rendered := map[string]string{}
	var errs []error
	for name, t := range all {
		var err error
		if rendered[name], err = t.Render(data); err != nil {
			errs = append(errs, t.From.Wrong(err))
		}
	}
	return rendered, errors.Join(errs...)
}
