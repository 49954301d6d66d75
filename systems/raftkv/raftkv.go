// Package raftkv is the built-in system: our own store, raftnode. The system file raftnode.yaml
// says how to start it and how to talk to it. This package adds what a file cannot say: raftcheck
// supplies the program, and the options are checked and may add any flags.
package raftkv

import (
	_ "embed"
	"maps"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/systems/described"
)

// Name is the name of the system.
const Name = "raftkv"

//go:embed raftnode.yaml
var file string

var openFile = described.Embedded(Name, file)

// System is raftnode. Use [New] or [Default] to make one.
type System struct {
	*described.System
	args    []string // the words of the option "args"
	without []string
	quick   map[string]string
}

// New returns the system with some [Options].
func New(options map[string]string) (s System, err error) {
	if err := checkOptions(options); err != nil {
		return s, err
	}
	ofFile := maps.Clone(options)
	delete(ofFile, "args")
	if s.System, err = openFile(ofFile); err != nil {
		return s, err
	}
	s.args = strings.Fields(options["args"])
	s.without, s.quick = s.excludedFaults(), s.quickOptions(options)
	return s, nil
}

// Default returns the system without options.
func Default() System {
	s, err := New(nil)
	if err != nil {
		panic(err) // the embedded file is invalid
	}
	return s
}

// Name implements [sut.System]. The name in the file is that of the example.
func (System) Name() string { return Name }

// MainPackage implements [sut.Builder].
func (System) MainPackage() string { return "./cmd/raftnode" }

// Source implements [sut.Sourced]. It drops the file's executable, which is only for the example.
func (System) Source() sut.Source { return sut.Source{} }

// Fill implements [capability.Filler]. Users cannot edit the file, so they get no advice about its
// keys, and may test builds that print no trace.
func (s System) Fill(c *capability.Set) {
	s.System.Fill(c)
	c.Described = false
}

// KeysForWorkload implements [sut.Described]. It returns "", since users cannot add keys.
func (System) KeysForWorkload(string, []sut.Ability) string { return "" }
