package catalog

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/workloads"
)

// plain is a system without optional methods. Its connections have no capabilities.
type plain struct{ sut.System }

func (plain) Name() string                                     { return "ours" }
func (plain) Abilities() []sut.Ability                         { return []sut.Ability{"tickets"} }
func (plain) Dial(context.Context, sut.Node) (sut.Conn, error) { return plainConn{}, nil }

type plainConn struct{}

func (plainConn) Close() error { return nil }

type misspelt struct{ plain }

func (misspelt) ElectionTimeOut() time.Duration { return time.Second }

type wrongResult struct{ plain }

func (wrongResult) MaxNodes() uint { return 3 }

type pointerMethod struct{ plain }

func (*pointerMethod) Traced() bool { return true }

type halfMembership struct{ plain }

func (halfMembership) Members(context.Context, sut.Node) ([]sut.NodeID, error) { return nil, nil }

type boasts struct{ plain }

func (boasts) Abilities() []sut.Ability { return []sut.Ability{sut.AbleDelete} }

func TestErrorsInAnAdapterAreNamed(t *testing.T) {
	for _, tc := range []struct {
		system sut.System
		want   string
	}{
		{plain{}, ""},
		{misspelt{}, "ElectionTimeOut, but does not implement sut.Timing: it lacks ElectionTimeout()"},
		{wrongResult{}, "sut.Bounded: it lacks MaxNodes() int"},
		{pointerMethod{}, "sut.Traced: only a pointer to the type implements the interface"},
		{halfMembership{}, "sut.Membership: it lacks Joining("},
		{boasts{}, `the ability "delete", but the type catalog.plainConn lacks the methods`},
	} {
		open := func(map[string]string) (sut.System, error) { return tc.system, nil }
		c, err := New([]System{{Name: "ours", Open: open}}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(c.AdapterWarnings(tc.system), "\n")
		if !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%T: got %q, want %q", tc.system, got, tc.want)
		}
	}
}

// TestEveryOptionalInterfaceIsKnown fails for an interface of package sut that `raftcheck list
// --system` would not look for.
func TestEveryOptionalInterfaceIsKnown(t *testing.T) {
	known := []string{"sut.System", "sut.Conn", "sut.Doer", "sut.Repeater", "sut.Selective"}
	for _, o := range optionalInterfaces(capability.Set{}) {
		known = append(known, o.iface.String())
	}
	for field := range reflect.TypeFor[allClientInterfaces]().Fields() {
		known = append(known, field.Type.String())
	}
	files, err := filepath.Glob("../../harness/sut/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d files: %v", len(files), err)
	}
	for _, path := range files {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.TypeSpec)
			if !ok || !spec.Name.IsExported() {
				continue
			}
			_, isInterface := spec.Type.(*ast.InterfaceType)
			if isInterface && !slices.Contains(known, "sut."+spec.Name.Name) {
				t.Errorf("sut.%s is neither in optionals nor in everyAbility", spec.Name.Name)
			}
		}
	}
}

func TestUnusableExtensionsAreRefused(t *testing.T) {
	open := func(map[string]string) (sut.System, error) { return plain{}, nil }
	_, err := New([]System{{Name: "etcd", Open: open}, {Name: "a/b", Open: open}, {Name: "shut"}},
		[]workloads.Workload{workloads.Bank{}, nil}, nil)
	for _, want := range []string{`already a system named "etcd"`, `"a/b" must begin`,
		`"shut" has no function Open`, `already a workload named "bank"`, "a workload is nil"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	c, err := New([]System{{Name: "theirs", Open: open}}, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.OpenSystem(sut.Ref{Name: "theirs"}); err == nil {
		t.Error("a system that calls itself by another name was opened")
	}
}
