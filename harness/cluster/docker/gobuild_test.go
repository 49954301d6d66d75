package docker

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestProcessBuildsOnlyOnce(t *testing.T) {
	useEmptyBinaryCache(t)
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "node"), 0o700); err != nil {
		t.Fatal(err)
	}
	write("go.mod", "module example.test/node\n\ngo 1.26\n")
	build := func(says string) (program []byte) {
		write("node/main.go", "package main\n\nfunc main() { println(\""+says+"\") }\n")
		err := GoBuild{Checkout: dir, Package: "./node"}.Run(t.Context(), runtime.GOARCH,
			func(binary string) (err error) {
				program, err = os.ReadFile(binary)
				return err
			})
		if err != nil {
			t.Fatal(err)
		}
		return program
	}
	if first := build("it was so"); !bytes.Equal(first, build("it is otherwise")) {
		t.Error("the second build differs from the first")
	}
}
