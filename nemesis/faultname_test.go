package nemesis

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"testing"
)

// The test reads the source of package faultname, so that it covers every new constant.
func TestEachConstantOfFaultnameNamesAFault(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(),
		"../harness/faultinfo/faultname/faultname.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for node := range ast.Preorder(file) {
		literal, ok := node.(*ast.BasicLit)
		if !ok {
			continue
		}
		name, err := strconv.Unquote(literal.Value)
		if err == nil {
			_, err = Catalog{}.Configure(name, nil)
		}
		if err != nil {
			t.Errorf("%s: %v", literal.Value, err)
		}
		if seen[name] {
			t.Errorf("two constants have the value %q", name)
		}
		seen[name] = true
	}
	if len(seen) == 0 {
		t.Error("the file has no constants")
	}
}
