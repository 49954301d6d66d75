package described

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// exceptions lists, with reasons, the capabilities and interfaces of package sut that a file or a
// client program cannot provide. A key is "file: NAME", "program: NAME", or NAME for both.
func exceptions() map[string]string {
	return map[string]string{
		"Builder":     "it builds a node from raftcheck's own sources",
		"file: watch": "a request of a file has a single answer, and a watch is a stream",
	}
}

// declared returns the values of the Ability constants of package sut, and the methods of its
// interfaces by the name of the interface.
func declared(t *testing.T) (all []sut.Ability, interfaces map[string][]string) {
	t.Helper()
	files, _ := filepath.Glob("../../harness/sut/*.go") // the pattern is valid
	interfaces = map[string][]string{}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(f) {
			switch n := n.(type) {
			case *ast.ValueSpec:
				if fmt.Sprint(n.Type) == "Ability" {
					value, _ := strconv.Unquote(n.Values[0].(*ast.BasicLit).Value)
					all = append(all, sut.Ability(value))
				}
			case *ast.TypeSpec:
				if iface, ok := n.Type.(*ast.InterfaceType); ok && n.Name.IsExported() {
					for _, m := range iface.Methods.List {
						for _, method := range m.Names {
							interfaces[n.Name.Name] = append(interfaces[n.Name.Name], method.Name)
						}
					}
				}
			}
		}
	}
	if !slices.Contains(all, sut.AbleLease) || interfaces["Timing"] == nil {
		t.Fatalf("found only %v and %v in package sut", all, interfaces)
	}
	return all, interfaces
}

// requestFor returns the shortest request for op that is valid in a file with versions.
func requestFor(op sysfile.Operation) string {
	text, item := "method: POST, path: '/{{.Offset}}', answers: [{is: ok}", ""
	if op.NegativeMeaning != "" {
		text += ", {is: " + string(op.NegativeMeaning) + "}"
	}
	text += "]"
	for _, name := range slices.Concat(op.RequiredResults, op.OptionalResults) {
		if inner, ok := strings.CutPrefix(name, "item."); ok {
			item += inner + ": x, "
		} else {
			text += ", " + name + ": x"
		}
	}
	return fmt.Sprintf("%s: {%s, item: {%s}}, ", op.Name, text, item)
}

// everything returns a file with all that the declarations offer to a file or to a program.
func everything(program bool) string {
	var features, requests []string
	for _, a := range sysfile.Capabilities() {
		if a.Feature != "" {
			features = append(features, a.Feature)
		}
		for _, op := range a.Operations {
			if !op.NeedsProgram {
				requests = append(requests, requestFor(op))
			}
		}
	}
	text := "values: text\nfeatures: [" + strings.Join(features, ", ") + "]\n"
	if program {
		return text + "name: p\nprogram: {command: [x], maintenance: [compact], transfer: true, " +
			"operations: [" + strings.Join(sysfile.OperationNames(sysfile.ExtraOperations()), ", ") + "]}\n"
	}
	const request = "{method: POST, path: /, answers: [{is: ok}]}"
	text += "maintenance: {compact: " + request + "}\ntransfer: " + request
	return text + file + "headers: {Seq: '{{.Seq}}'}\n" +
		"versions: {get: x, put: x, cas: x}\noperations: {" +
		strings.Join(requests, "") + "}\n"
}

func TestFilesAndProgramsProvideAllThatGoCan(t *testing.T) {
	all, interfaces := declared(t)
	lacking := map[string]bool{}
	for kind, text := range map[string]string{"file": everything(false), "program": everything(true)} {
		s := open(t, text, nil)
		conn := dial(t, s, sut.Node{ID: "n1"})
		for _, a := range all {
			lacking[kind+": "+string(a)] = !slices.Contains(s.Abilities(), a) || !sut.Can(conn, a)
		}
		for name, methods := range interfaces {
			implements := func(v any) bool {
				return !slices.ContainsFunc(methods, func(m string) bool {
					return !reflect.ValueOf(v).MethodByName(m).IsValid()
				})
			}
			lacking[kind+": "+name] = !implements(s) && !implements(conn)
		}
		// One type serves all files, so its methods alone do not show that a file can use them.
		lacking[kind+": Maintained"] = len(s.Maintenance()) == 0
		lacking[kind+": Transferring"] = !sut.CanTransfer(s)
		lacking[kind+": AtomicRanger"] = !s.AtomicRanges()
	}
	for _, what := range slices.Sorted(maps.Keys(lacking)) {
		_, name, _ := strings.Cut(what, ": ")
		switch excepted := exceptions()[what]+exceptions()[name] != ""; {
		case lacking[what] && !excepted:
			t.Errorf("%s cannot be provided: declare it, or list it among the exceptions", what)
		case !lacking[what] && excepted:
			t.Errorf("%s can be provided: remove it from the exceptions", what)
		}
	}
}

func TestFilesAndProgramsServeWholeWorkloads(t *testing.T) {
	for name, ops := range sysfile.NativeOperations() {
		requests := ""
		for _, op := range ops {
			requests += requestFor(op)
		}
		for _, text := range []string{
			"port: 1\nstatus: {path: /, answers: [{is: ok}]}\nworkloads: {" + name + ": {" + requests + "}}",
			"program: {command: [x], workloads: [" + name + "]}",
		} {
			got := open(t, "name: s\n"+text, nil).Abilities()
			if diff := cmp.Diff([]sut.Ability{sut.AbleAll(name)}, got); diff != "" {
				t.Errorf("%s\n%s", text, diff)
			}
		}
	}
}

func TestAConnectionOffersOnlyWhatTheFileHas(t *testing.T) {
	all, _ := declared(t)
	for _, text := range []string{
		file, file + "operations: {" + requestFor(sysfile.Operation{Name: "append"}) + "}",
		"name: p\nprogram: {command: [x], operations: [delete]}",
	} {
		s := open(t, text+"\nvalues: text", nil)
		conn := dial(t, s, sut.Node{ID: "n1"})
		for _, a := range all {
			if got, want := sut.Can(conn, a), slices.Contains(s.Abilities(), a); got != want {
				t.Errorf("%s: got %v, want %v, with\n%s", a, got, want, text)
			}
		}
	}
}

func TestErrorsInAbilitiesAreRefused(t *testing.T) {
	const ok = "method: POST, path: /, answers: [{is: ok}]"
	const program = "name: p\nprogram: {command: [x], "
	for _, c := range [][2]string{
		{file + "operations: {delet: {" + ok + "}}", `34:14: delet: there is no such operation`},
		{file + "operations: {delete: {" + ok + ", version: x}}", `a rule with "is: absent"`},
		{file + "operations: {append: {path: /, answers: [{is: ok}]}}", "want the HTTP method"},
		{file + "operations: {append: {" + ok + ", lease: x}}", "the response to append has no lease"},
		{file + "operations: {append: }", `"answers" needs a rule`},
		{file + "operations: {append: {answers: [{is: ok}]}}", `needs the key "path"`},
		{file + "workloads: {queue: {enqueue: {answers: [{is: ok}]}}}", `the key "path"`},
		{file + "members: {list: {answers: [{is: ok}]}}", `needs the key "path"`},
		{file + "faults: {f: {inject: {answers: [{is: ok}]}}}", `needs the key "path"`},
		{file + "operations: {range: {" + ok + "}}", "want a template for item.key"},
		{file + "operations: {open_session: {" + ok + ", session: '{{.Jsn}}'}}", "there is no .Jsn"},
		{file + "operations: {grant: {" + ok + "}}", "grant requires renew"},
		{file + "operations: {watch: {" + ok + "}}", "watch requires a client program"},
		{file + "operations: {open_session: {" + ok + ", session: x}}", "use .Session and .Seq"},
		{file + "features: [versions]", "the version in the response to put"},
		{file + "features: [version]", `there is no feature "version"`},
		{file + "features: [txn_fail]", "txn_fail requires txn"},
		{file + "versions: {get: x}", `requires "versions" in the list "features"`},
		{file + "workloads: {stack: {}}", "there is no such workload"},
		{file + "workloads: {queue: {enqueue: {" + ok + "}}}", "want a request for dequeue"},
		{"name: s\nport: 1\nworkloads: {queue: {}}", `needs "status"`},
		{program + "operations: [delet]}", `there is no operation "delet"`},
		{program + "operations: [delete], workloads: [queue]}", "delete requires get and put"},
		{program + "operations: [page], workloads: [register, set]}", "would use the same keys"},
		{file + "variants: [{options: {mod: x}}]", `has no option "mod"`},
		{file + "without: ['{{.Node.ID}}']", "there is no .Node"},
	} {
		_, err := New(sut.Ref{Name: "store.yaml", Spec: c[0]})
		if err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("got %v, want an error with %q", err, c[1])
		}
	}
}

func TestVariantsChangeOptionsAndPromises(t *testing.T) {
	s := open(t, `
name: p
program: {command: [x]}
options: {reads: quorum, tick: 1s, token: ""}
quick: {tick: 1ms}
variants: [{options: {reads: lease}, nodes: 3}]
without: ['{{if eq .Options.reads "lease"}}clock-rate{{end}}']
`, map[string]string{"token": "hidden"})
	want := []sut.Variant{{Options: map[string]string{"reads": "lease"}, Nodes: 3,
		Quick: map[string]string{"reads": "lease", "tick": "1ms"}, Without: []string{"clock-rate"}}}
	if diff := cmp.Diff(want, s.Variants()); diff != "" || s.Without() != nil {
		t.Errorf("without %v\n%s", s.Without(), diff)
	}
}
