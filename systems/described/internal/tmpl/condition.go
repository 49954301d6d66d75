package tmpl

import (
	"regexp"
	"slices"
	"strings"
	syntax "text/template/parse"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// Predicate is the template of a condition. As in the action "if" of Go's templates, false, 0, and
// missing or empty values are false, and everything else is true.
type Predicate struct {
	Text
	// falseLiterals lists outputs that count as false in this template. If a template has the literal
	// "true", its other literals are false, such as "no" in {{if .Null}}true{{else}}no{{end}}.
	falseLiterals []string
}

// falseOutput matches what templates print for values that are false. Several actions, or a range,
// may print several values.
var falseOutput = regexp.MustCompile(`^(?i:false|0|null|<nil>|<no value>|""|\{\}|(map)?\[\]|\s)*$`)

// FromDocument implements [yamldoc.Decoder].
func (p *Predicate) FromDocument(v yamldoc.Value) error {
	if err := p.Text.FromDocument(v); err != nil {
		return err
	}
	words, always := literalsOf(p.Root)
	switch {
	case slices.Contains(words, "true"):
		p.falseLiterals = slices.DeleteFunc(words, func(word string) bool { return word == "true" })
	case always:
		return v.Errorf("the condition always holds, since it prints text such as %q: "+
			"put all of it between {{ and }}, as in {{eq .Status 200}}", words[0])
	}
	return nil
}

// literalsOf returns the literal texts between the actions of a template, leaving out texts that
// match [falseOutput]. always reports whether every execution prints at least one of them.
func literalsOf(list *syntax.ListNode) (words []string, always bool) {
	if list == nil {
		return nil, false
	}
	branch := func(b *syntax.BranchNode) {
		first, inFirst := literalsOf(b.List)
		second, inSecond := literalsOf(b.ElseList)
		words, always = append(append(words, first...), second...), always || inFirst && inSecond
	}
	for _, part := range list.Nodes {
		switch p := part.(type) {
		case *syntax.TextNode:
			if !falseOutput.Match(p.Text) {
				words, always = append(words, strings.TrimSpace(string(p.Text))), true
			}
		case *syntax.IfNode:
			branch(&p.BranchNode)
		case *syntax.WithNode:
			branch(&p.BranchNode)
		case *syntax.RangeNode:
			branch(&p.BranchNode)
		}
	}
	return words, always
}

// Holds reports whether the condition holds for a response. A condition that is not set holds.
func (p Predicate) Holds(resp ResponseData) (bool, error) {
	if p.Template == nil {
		return true, nil
	}
	printed, ok := p.printField(&resp)
	if !ok {
		var out strings.Builder
		if err := p.Execute(&out, resp); err != nil {
			return false, err
		}
		printed = out.String()
	}
	printed = strings.TrimSpace(printed)
	return !falseOutput.MatchString(printed) && !slices.Contains(p.falseLiterals, printed), nil
}
