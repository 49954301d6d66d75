package coverage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// This file merges the raw LLVM profiles of a program by adding their counters. A suite makes too
// many runs to keep a profile of each node. llvm-profdata cannot do the merging, since its version
// must match the store's compiler. The format is defined in LLVM's InstrProfData.inc.

// addRawProfile adds a profile to the profile of the same name.
func (s *Set) addRawProfile(name string, data []byte) {
	if s.RawProfiles == nil {
		s.RawProfiles = map[string][]byte{}
	}
	if s.RawProfiles[name] == nil {
		s.RawProfiles[name] = bytes.Clone(data)
	} else if err := addCounters(s.RawProfiles[name], data); err != nil {
		s.addProblems(fmt.Sprintf("%s lacks the counters of some nodes and runs, because %v",
			name, err))
	}
}

// addCounters adds the counters of a raw profile to those of sum.
func addCounters(sum, more []byte) error {
	to, err := parseRawProfile(sum)
	if err != nil {
		return err
	}
	from, err := parseRawProfile(more)
	if err != nil {
		return err
	}
	if len(to.counters) != len(from.counters) || len(to.bitmap) != len(from.bitmap) ||
		!bytes.Equal(to.names, from.names) || !bytes.Equal(to.buildIDs, from.buildIDs) {
		return errors.New("several builds have written files with that name")
	}
	order := binary.LittleEndian
	for i := 0; i < len(to.counters); i += 8 {
		order.PutUint64(to.counters[i:], order.Uint64(to.counters[i:])+order.Uint64(from.counters[i:]))
	}
	Blocks(to.bitmap).Add(from.bitmap)
	return nil
}

// rawProfile holds the sections of a raw profile. The slices alias the profile's bytes.
type rawProfile struct{ buildIDs, counters, bitmap, names []byte }

func parseRawProfile(data []byte) (p rawProfile, _ error) {
	const magic = 0xff6c70726f667281 // for 64-bit programs
	d := &decoder{data: data}
	if d.fixed(8) != magic {
		return p, errDamaged
	}
	// Version 8 is from LLVM 14, and version 10 from LLVM 19. The high bits mark variants, such as
	// counters of a single byte.
	version := d.fixed(8)
	if version < 8 || version > 10 {
		return p, fmt.Errorf("raftcheck cannot merge version %#x of the format", version)
	}
	idBytes, functions := d.fixed(8), d.count(d.fixed(8))
	beforeCounters, counters, afterCounters := d.fixed(8), d.count(d.fixed(8)), d.fixed(8)
	var bitmapBytes, afterBitmap uint64
	functionBytes := 48
	if version >= 9 {
		bitmapBytes, afterBitmap, functionBytes = d.fixed(8), d.fixed(8), 64
	}
	nameBytes := d.fixed(8)
	unusedHeaderFields := map[uint64]uint64{8: 3, 9: 4, 10: 6} // by version
	d.bytes(8 * unusedHeaderFields[version])
	p.buildIDs = d.bytes(idBytes)
	d.bytes(uint64(functions * functionBytes))
	d.bytes(beforeCounters)
	p.counters = d.bytes(8 * uint64(counters))
	d.bytes(afterCounters)
	p.bitmap = d.bytes(bitmapBytes)
	d.bytes(afterBitmap)
	p.names = d.bytes(nameBytes)
	return p, d.err
}
