package coverage

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
)

// Blocks is a set of the blocks of a program, with a bit for each block.
type Blocks []byte

// NewBlocks returns an empty set of the blocks of m.
func (m *Meta) NewBlocks() Blocks { return make(Blocks, (m.Blocks+7)/8) }

// Has reports whether the set has a block.
func (b Blocks) Has(block int) bool { return block/8 < len(b) && b[block/8]&(1<<(block%8)) != 0 }

func (b Blocks) set(block int) { b[block/8] |= 1 << (block % 8) }

// Add adds a set of the same program.
func (b Blocks) Add(other Blocks) {
	for i := range other {
		b[i] |= other[i]
	}
}

// function returns the function that has these indexes and this number of blocks, or nil.
func (m *Meta) function(pkg, fn, blocks uint64) *Function {
	if pkg >= uint64(len(m.Packages)) || fn >= uint64(len(m.Packages[pkg].Functions)) {
		return nil
	}
	if f := &m.Packages[pkg].Functions[fn]; uint64(len(f.Blocks)) == blocks {
		return f
	}
	return nil
}

// ReadMemory returns the executed blocks, given a copy of the counters in the program's memory.
//
// The counters of a function are zero until its first call. From then on they begin with a header
// of three words: the number of counters, the index of the package plus one, and the index of the
// function. ReadMemory returns an error unless the headers match the metadata. That may also happen
// if a first call came while the copy was made.
func (m *Meta) ReadMemory(memory []byte) (Blocks, error) {
	const headerWords = 3
	executed, words := m.NewBlocks(), uint64(len(memory)/4)
	word := func(i uint64) uint64 { return uint64(binary.NativeEndian.Uint32(memory[4*i:])) }
	for i := uint64(0); i < words; i++ {
		n := word(i)
		if n == 0 {
			continue
		}
		if i+headerWords+n > words {
			return nil, errDamaged
		}
		pkg, first := word(i+1), i+headerWords
		f := m.function(pkg-1, word(i+2), n)
		i = first + n - 1
		isRuntime := int32(pkg) < 0
		isUnused := !slices.ContainsFunc(memory[4*first:4*(first+n)], func(b byte) bool { return b != 0 })
		if isRuntime || isUnused {
			continue
		}
		if f == nil {
			return nil, errDamaged
		}
		for block := range f.Blocks {
			if word(first+uint64(block)) != 0 {
				executed.set(f.Offset + block)
			}
		}
	}
	return executed, nil
}

// ReadCounterFile returns the executed blocks in a file that the program wrote at its exit.
func (m *Meta) ReadCounterFile(data []byte) (Blocks, error) {
	executed := m.NewBlocks()
	if err := m.readCounterFile(&decoder{data: data}, executed); err != nil {
		return nil, fmt.Errorf("read a file with Go's coverage counters: %w", err)
	}
	return executed, nil
}

func (m *Meta) readCounterFile(d *decoder, executed Blocks) error {
	if err := d.goHeader(goCountersMagic); err != nil {
		return err
	}
	const varintEncoding = 2
	if hex.EncodeToString(d.bytes(16)) != m.ID || d.fixed(1) != varintEncoding {
		return errDamaged
	}
	d.bytes(1 + 6) // the byte order, and padding
	functions := d.count(d.fixed(8))
	d.bytes(d.fixed(4) + d.fixed(4)) // a string table, and the arguments of the process
	for range functions {
		blocks := d.varint()
		f := m.function(d.varint(), d.varint(), blocks)
		if f == nil {
			return errDamaged
		}
		for block := range f.Blocks {
			if d.varint() != 0 {
				executed.set(f.Offset + block)
			}
		}
	}
	return d.err
}
