package program

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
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
		pool := NewPool(&sysfile.ProgramSpec{Binary: "client"}, Launcher{}, time.Second)
		_, err := pool.Conn(tmpl.NodeData{Program: filepath.Join(dir, "client")}).Status(t.Context())
		if !sut.IsHopeless(err) || !strings.Contains(err.Error(), "client "+c.want) {
			t.Errorf("%q: got %v, want %q", c.text, err, c.want)
		}
	}
}
