package tmpl

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	syntax "text/template/parse"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// usedOption matches the options in a template.
var usedOption = regexp.MustCompile(`\.Options(?:\.(\w+)| "([^"]+)")`)

// UsedOptions returns the options that a template uses.
func (t Text) UsedOptions() []string { return t.used(usedOption) }

var usedKept = regexp.MustCompile(`\.Kept(?:\.(\w+)| "([^"]+)")`)

// UsedKept returns the names of the kept values that a template uses.
func (t Text) UsedKept() []string { return t.used(usedKept) }

// used returns the names that pattern finds in a template.
func (t Text) used(pattern *regexp.Regexp) (names []string) {
	if t.Template == nil { // a key without a value
		return nil
	}
	for _, found := range pattern.FindAllStringSubmatch(t.Root.String(), -1) {
		names = append(names, found[1]+found[2])
	}
	return names
}

// CheckNames returns an error if the template uses a field that the type of data does not have,
// such as {{.Kee}}. If options is not nil, printing an undeclared option is an error too. Go's
// templates would detect such names only when they execute the action.
func (t Text) CheckNames(data any, options map[string]string, kinds ...string) error {
	if t.Template == nil || t.Tree == nil {
		return nil
	}
	checker := nameChecker{data: reflect.TypeOf(data), options: options, kinds: kinds}
	checker.walk(t.Root, true)
	return checker.err
}

// nameChecker checks the names that a template uses.
type nameChecker struct {
	data    reflect.Type
	options map[string]string
	kinds   []string // the names that may follow .Kinds
	err     error    // the error about the first unknown name
}

// walk checks a node of the parse tree. dotIsRoot says that the dot refers to the template's data;
// it is false inside range and with.
func (checker *nameChecker) walk(part syntax.Node, dotIsRoot bool) {
	switch p := part.(type) {
	case *syntax.ListNode:
		if p != nil {
			for _, inner := range p.Nodes {
				checker.walk(inner, dotIsRoot)
			}
		}
	case *syntax.ActionNode:
		checker.walk(p.Pipe, dotIsRoot)
		if dotIsRoot {
			checker.checkPrintedOption(p.Pipe)
		}
	case *syntax.TemplateNode:
		checker.walk(p.Pipe, dotIsRoot)
	case *syntax.IfNode:
		checker.walkBranch(&p.BranchNode, dotIsRoot, dotIsRoot)
	case *syntax.WithNode:
		checker.walkBranch(&p.BranchNode, dotIsRoot, false)
	case *syntax.RangeNode:
		checker.walkBranch(&p.BranchNode, dotIsRoot, false)
	case *syntax.PipeNode:
		if p != nil {
			for _, c := range p.Cmds {
				for _, arg := range c.Args {
					checker.walk(arg, dotIsRoot)
				}
			}
		}
	case *syntax.ChainNode:
		checker.walk(p.Node, dotIsRoot)
	case *syntax.FieldNode:
		if dotIsRoot {
			checker.checkPath(p.Ident)
		}
	case *syntax.VariableNode:
		if p.Ident[0] == "$" {
			checker.checkPath(p.Ident[1:])
		}
	}
}

// walkBranch checks an if, with or range action. rootInBody is the value of dotIsRoot for its body.
func (checker *nameChecker) walkBranch(b *syntax.BranchNode, dotIsRoot, rootInBody bool) {
	checker.walk(b.Pipe, dotIsRoot)
	options := checker.options
	checker.options = nil // the branch may be for an option that the file no longer has
	checker.walk(b.List, rootInBody)
	checker.walk(b.ElseList, dotIsRoot)
	checker.options = options
}

// checkPath follows a path such as Node.Addr through the data, up to maps and decoded JSON, which
// may have any name.
func (checker *nameChecker) checkPath(path []string) {
	typ := checker.data
	for i, name := range path {
		if typ.Kind() != reflect.Struct || checker.err != nil {
			return
		}
		field, ok := typ.FieldByName(name)
		if !ok || !isVisible(field) {
			checker.err = fmt.Errorf("there is no .%s: want one of %s", strings.Join(path[:i+1], "."),
				strings.Join(fieldsOf(typ, path[:i]), ", "))
			return
		}
		typ = field.Type
		if name == "Kinds" && i+1 < len(path) && !slices.Contains(checker.kinds, path[i+1]) {
			checker.err = fmt.Errorf("there is no kind %q%s", path[i+1],
				phrase.Suggest(path[i+1], checker.kinds))
		}
	}
}

// checkPrintedOption checks that an action of the form {{.Options.name}} names a declared option.
// Other uses, such as comparisons, may name undeclared options.
func (checker *nameChecker) checkPrintedOption(p *syntax.PipeNode) {
	if checker.options == nil || checker.err != nil || len(p.Decl) > 0 || len(p.Cmds) != 1 ||
		len(p.Cmds[0].Args) != 1 {
		return
	}
	f, ok := p.Cmds[0].Args[0].(*syntax.FieldNode)
	if !ok || len(f.Ident) != 2 || f.Ident[0] != "Options" {
		return
	}
	if _, known := checker.options[f.Ident[1]]; !known {
		checker.err = fmt.Errorf("there is no option %q: add it to options", f.Ident[1])
	}
}

// isVisible reports whether templates may use a field of their data.
func isVisible(f reflect.StructField) bool {
	return f.IsExported() && !f.Anonymous && f.Tag.Get("template") != "-"
}

// fieldsOf lists the names that a template can use after a path.
func fieldsOf(data reflect.Type, path []string) (all []string) {
	for _, f := range reflect.VisibleFields(data) {
		if isVisible(f) {
			all = append(all, "."+strings.Join(append(slices.Clone(path), f.Name), "."))
		}
	}
	slices.Sort(all)
	return all
}
