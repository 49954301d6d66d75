package project_test

import (
	"io/fs"
	"os"
	"slices"
	"testing"
)

func TestIndexListsEveryExample(t *testing.T) {
	const index = "examples/README.md"
	tree := os.DirFS(root(t))
	entries, err := fs.Glob(tree, "examples/[^._]*") // not hidden files or __pycache__
	if err != nil {
		t.Fatal(err)
	}
	listed := linksOf(index, readText(t, tree, index))
	for _, entry := range entries {
		if entry != index && !slices.Contains(listed, entry) {
			t.Errorf("%s has no link to %s", index, entry)
		}
	}
}
