package coverage

import (
	"encoding/binary"
	"errors"
)

var errDamaged = errors.New("it is damaged, or its format has changed")

// decoder reads little-endian data. After an error all reads return zero values.
type decoder struct {
	data []byte
	err  error
}

func (d *decoder) fail() { d.data, d.err = nil, errDamaged }

// at returns a decoder for the data from an offset on.
func (d *decoder) at(offset uint64) *decoder {
	rest := *d
	rest.bytes(offset)
	return &rest
}

func (d *decoder) bytes(n uint64) []byte {
	if n > uint64(len(d.data)) {
		d.fail()
		return nil
	}
	b := d.data[:n]
	d.data = d.data[n:]
	return b
}

// fixed reads a number of up to eight bytes.
func (d *decoder) fixed(size uint64) uint64 {
	var b [8]byte
	copy(b[:], d.bytes(size))
	return binary.LittleEndian.Uint64(b[:])
}

// varint reads a number in the encoding ULEB128.
func (d *decoder) varint() uint64 {
	v, n := binary.Uvarint(d.data)
	if n <= 0 {
		d.fail()
		return 0
	}
	d.data = d.data[n:]
	return v
}

// count validates an item count from the file. It returns n if the remaining data can hold n items
// of at least one byte, and otherwise fails, so that a damaged file cannot cause a huge allocation.
func (d *decoder) count(n uint64) int {
	if n > uint64(len(d.data)) {
		d.fail()
		return 0
	}
	return int(n)
}
