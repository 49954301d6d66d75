package driver

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestAScriptThatCannotStartIsExplained(t *testing.T) {
	for _, c := range []struct {
		text string
		mode os.FileMode
		want string
	}{
		{"#!/bin/sh\r\n", 0o755, "has Windows line ends"},
		{"#!/usr/bin/env sh\r\n", 0o755, "has Windows line ends"},
		{"#!/no/python -u\n", 0o755, "needs the interpreter /no/python,"},
		{"#!/usr/bin/env no-python\n", 0o755, "needs the interpreter no-python,"},
		{"#!/bin/sh\n", 0o644, "is not executable"},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "client"), []byte(c.text), c.mode); err != nil {
			t.Fatal(err)
		}
		s, err := New(sut.Ref{Name: filepath.Join(dir, "s.yaml"),
			Spec: "name: x\nprogram: {image: python, binary: client}\n"})
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.newProgramConn(sut.Node{ID: "n1"}).status(t.Context())
		if !sut.IsHopeless(err) || !strings.Contains(err.Error(), "client "+c.want) {
			t.Errorf("%q: got %v, want %q", c.text, err, c.want)
		}
	}
}
