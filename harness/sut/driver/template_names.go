package driver

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	syntax "text/template/parse"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkNames returns an error if the template names a value that data of this type never has, such
// as {{.Kee}}, or if it prints an option that is not among options, unless options is nil. Go's
// templates detect such a name only when they execute the action.
func (t text) checkNames(data any, options map[string]string, kinds ...string) error {
	if t.Template == nil || t.Tree == nil {
		return nil
	}
	n := nameChecker{data: reflect.TypeOf(data), options: options, kinds: kinds}
	n.walk(t.Root, true)
	return n.err
}

// nameChecker checks the names that a template uses.
type nameChecker struct {
	data    reflect.Type
	options map[string]string
	kinds   []string // the names that may follow .Kinds
	err     error    // the error about the first unknown name
}

// walk checks a part of the template. top says whether the dot is the template's data, which it is
// not inside the actions range and with.
func (n *nameChecker) walk(part syntax.Node, top bool) {
	switch p := part.(type) {
	case *syntax.ListNode:
		if p != nil {
			for _, inner := range p.Nodes {
				n.walk(inner, top)
			}
		}
	case *syntax.ActionNode:
		n.walk(p.Pipe, top)
		if top {
			n.checkPrinted(p.Pipe)
		}
	case *syntax.TemplateNode:
		n.walk(p.Pipe, top)
	case *syntax.IfNode:
		n.branch(&p.BranchNode, top, top)
	case *syntax.WithNode:
		n.branch(&p.BranchNode, top, false)
	case *syntax.RangeNode:
		n.branch(&p.BranchNode, top, false)
	case *syntax.PipeNode:
		if p != nil {
			for _, c := range p.Cmds {
				for _, arg := range c.Args {
					n.walk(arg, top)
				}
			}
		}
	case *syntax.ChainNode:
		n.walk(p.Node, top)
	case *syntax.FieldNode:
		if top {
			n.checkPath(p.Ident)
		}
	case *syntax.VariableNode:
		if p.Ident[0] == "$" {
			n.checkPath(p.Ident[1:])
		}
	}
}

// branch checks a condition and what follows it.
func (n *nameChecker) branch(b *syntax.BranchNode, top, inside bool) {
	n.walk(b.Pipe, top)
	options := n.options
	n.options = nil // the branch may be for an option that the file no longer has
	n.walk(b.List, inside)
	n.walk(b.ElseList, top)
	n.options = options
}

// checkPath follows a path such as Node.Addr through the data, up to maps and decoded JSON, which
// may have any name.
func (n *nameChecker) checkPath(path []string) {
	at := n.data
	for i, name := range path {
		if at.Kind() != reflect.Struct || n.err != nil {
			return
		}
		field, ok := at.FieldByName(name)
		if !ok || !field.IsExported() {
			n.err = fmt.Errorf("there is no .%s: want one of %s", strings.Join(path[:i+1], "."),
				strings.Join(fieldsOf(at, path[:i]), ", "))
			return
		}
		at = field.Type
		if name == "Kinds" && i+1 < len(path) && !slices.Contains(n.kinds, path[i+1]) {
			n.err = fmt.Errorf("there is no kind %q%s", path[i+1], phrase.Suggest(path[i+1], n.kinds))
		}
	}
}

// checkPrinted checks {{.Options.name}}. Where an option is only compared, it may be missing.
func (n *nameChecker) checkPrinted(p *syntax.PipeNode) {
	if n.options == nil || n.err != nil || len(p.Decl) > 0 || len(p.Cmds) != 1 ||
		len(p.Cmds[0].Args) != 1 {
		return
	}
	f, ok := p.Cmds[0].Args[0].(*syntax.FieldNode)
	if !ok || len(f.Ident) != 2 || f.Ident[0] != "Options" {
		return
	}
	if _, known := n.options[f.Ident[1]]; !known {
		n.err = fmt.Errorf("there is no option %q: add it to options", f.Ident[1])
	}
}

// fieldsOf lists the names that a template can use after a path.
func fieldsOf(data reflect.Type, path []string) (all []string) {
	for _, f := range reflect.VisibleFields(data) {
		if f.IsExported() {
			all = append(all, "."+strings.Join(append(slices.Clone(path), f.Name), "."))
		}
	}
	slices.Sort(all)
	return all
}

// checkNames checks the names in all templates of the file.
func (s *spec) checkNames() (errs []error) {
	options := s.Options
	if options == nil {
		options = map[string]string{}
	}
	check := func(data any, all ...text) {
		printed := options
		if _, answered := data.(answer); answered {
			printed = nil // a missing option is an empty text in the template of a response
		}
		for _, t := range all {
			if err := t.checkNames(data, printed, s.kindNames()...); err != nil {
				errs = append(errs, t.from.Wrong(err))
			}
		}
	}
	request := func(op *opSpec) {
		if op == nil {
			return
		}
		check(question{}, op.Path, op.Body)
		check(question{}, slices.Collect(maps.Values(op.Headers))...)
		for _, r := range op.Answers {
			check(answer{}, r.When.text)
		}
		check(answer{}, op.Value)
	}
	check(question{}, slices.Collect(maps.Values(s.Headers))...)
	for _, op := range []*opSpec{s.Get, s.Put, s.CAS, s.Transfer} {
		request(op)
	}
	for _, op := range s.Maintenance {
		request(op)
	}
	for _, r := range s.furtherRequests() {
		request(&r.opSpec)
	}
	check(answer{}, s.resultTemplates()...)
	for _, r := range s.Errors {
		check(answer{}, r.When.text)
	}
	for _, st := range s.statuses() {
		request(&st.opSpec)
		check(answer{}, st.Leader, st.Term, st.Role, st.Commit, st.Applied, st.Digest, st.Version)
	}
	if s.Program != nil {
		check(place{}, s.Program.Command...)
	}
	return errs
}
