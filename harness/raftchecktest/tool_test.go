package raftchecktest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/raftchecktest"
)

func TestBrokenToolIsNotReplacedFromThePath(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod": "module github.com/raftcheck/raftcheck/cmd/raftcheck\n\ngo 1.26\n\n" +
			"tool github.com/raftcheck/raftcheck/cmd/raftcheck\n",
		"main.go":   "package main\n\nfunc main() { nonsense() }\n",
		"raftcheck": "#!/bin/sh\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	e := &ending{TB: t, ended: make(chan string, 1)}
	go raftchecktest.Run(e, raftchecktest.Config{})
	if got, want := <-e.ended, "undefined: nonsense"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
