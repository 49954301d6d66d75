package coverage

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
)

// Meta lists the blocks of a Go program. It is the content of a file that the program writes at its
// start, whose format is in the package internal/coverage of Go 1.20 and later.
type Meta struct {
	// ID is a hash of all blocks, in hexadecimal.
	ID       string
	Packages []Package
	// Blocks is the number of blocks in all packages.
	Blocks int

	data []byte
}

// Package is an instrumented package.
type Package struct {
	Path string
	// IsStandard says that it belongs to the standard library. Such packages are left out of all
	// results, since the counters of the runtime's packages do not identify their package.
	IsStandard bool
	Functions  []Function
}

// Function is a function, with the function literals in it.
type Function struct {
	Name, File string
	// IsLiteral says that it is a function literal outside of any function.
	IsLiteral bool
	Blocks    []Block
	// Offset is the number of its first block in the program.
	Offset int
}

// Block is a range of the source whose statements run together.
type Block struct {
	StartLine, StartColumn, EndLine, EndColumn, Statements int
}

// The magic numbers of Go's files, and the only version that they have had.
const (
	goMetaMagic, goCountersMagic = "\x00cvm", "\x00cwm"
	goFormatVersion              = 1
)

// goHeader reads the magic number and the version of a file.
func (d *decoder) goHeader(magic string) error {
	if string(d.bytes(4)) != magic {
		return errDamaged
	}
	if version := d.fixed(4); version != goFormatVersion {
		return fmt.Errorf("the file has format version %d, but this raftcheck reads version %d",
			version, goFormatVersion)
	}
	return nil
}

// ParseMeta parses a metadata file. The result refers to data, so the caller must not change data.
func ParseMeta(data []byte) (*Meta, error) {
	m := &Meta{data: data}
	if err := m.parse(); err != nil {
		return nil, fmt.Errorf("read Go's coverage metadata: %w", err)
	}
	return m, nil
}

func (m *Meta) parse() error {
	file, d := &decoder{data: m.data}, &decoder{data: m.data}
	if err := d.goHeader(goMetaMagic); err != nil {
		return err
	}
	size, packages := d.fixed(8), d.count(d.fixed(8))
	m.ID = hex.EncodeToString(d.bytes(16))
	d.bytes(4 + 4 + 1) // the place of a string table, and the mode
	const counterForEachBlock = 1
	if granularity := d.fixed(1); granularity != counterForEachBlock || size != uint64(len(m.data)) {
		return errDamaged
	}
	d.bytes(6)
	for range packages {
		if err := m.addPackage(file.at(d.fixed(8))); err != nil || d.err != nil {
			return errDamaged
		}
	}
	return d.err
}

// addPackage adds the package at the beginning of start.
func (m *Meta) addPackage(start *decoder) error {
	d := start.at(4 + 4) // after its size and its name
	path, module := d.fixed(4), d.fixed(4)
	d.bytes(16 + 4 + 4) // a hash, padding, and the number of strings
	functions := d.count(d.fixed(4))
	d.bytes(4 * uint64(functions)) // their offsets; they follow the strings, in order
	stringTable := make([]string, d.count(d.varint()))
	for i := range stringTable {
		stringTable[i] = string(d.bytes(d.varint()))
	}
	text := func(i uint64) string {
		if i >= uint64(len(stringTable)) {
			d.fail()
			return ""
		}
		return stringTable[i]
	}
	p := Package{Path: text(path)}
	p.IsStandard = isStandard(p.Path, text(module))
	for range functions {
		f := Function{Blocks: make([]Block, d.count(d.varint())), Offset: m.Blocks}
		f.Name, f.File = text(d.varint()), text(d.varint())
		for i := range f.Blocks {
			f.Blocks[i] = Block{int(d.varint()), int(d.varint()), int(d.varint()), int(d.varint()),
				int(d.varint())}
		}
		f.IsLiteral = d.varint() != 0
		p.Functions, m.Blocks = append(p.Functions, f), m.Blocks+len(f.Blocks)
		if d.err != nil || m.Blocks > len(m.data) { // packages of a damaged file may overlap
			return errDamaged
		}
	}
	m.Packages = append(m.Packages, p)
	return d.err
}

// isStandard reports whether a package belongs to the standard library.
func isStandard(path, module string) bool {
	first, _, _ := strings.Cut(path, "/")
	return (module == "" || module == "std") && !strings.Contains(first, ".") &&
		path != "command-line-arguments" && path != "main"
}

// MarshalJSON returns the bytes of the file.
func (m *Meta) MarshalJSON() ([]byte, error) { return json.Marshal(m.data) }

// UnmarshalJSON parses what [Meta.MarshalJSON] returns.
func (m *Meta) UnmarshalJSON(text []byte) error {
	*m = Meta{}
	if err := json.Unmarshal(text, &m.data); err != nil {
		return err
	}
	return m.parse()
}
