package kv

import (
	"encoding/binary"
	"unsafe"
)

func appendString(dst []byte, s string) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s)))
	return append(dst, s...)
}

// decoder decodes values from the front of data. After the first error it returns zeros.
type decoder struct {
	data []byte
	bad  bool
	// borrow makes strings that point into data, which then must not change while they are in use.
	borrow bool
}

func (d *decoder) byte() byte {
	if len(d.data) == 0 {
		d.bad = true
		return 0
	}
	b := d.data[0]
	d.data = d.data[1:]
	return b
}

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.data)
	if n <= 0 {
		d.bad, d.data = true, nil
		return 0
	}
	d.data = d.data[n:]
	return v
}

func (d *decoder) varint() int64 {
	v, n := binary.Varint(d.data)
	if n <= 0 {
		d.bad, d.data = true, nil
		return 0
	}
	d.data = d.data[n:]
	return v
}

// count reads the number of items that follow, each at least size bytes long. It rejects a count
// that the input cannot hold, so that a corrupt count cannot cause a huge allocation.
func (d *decoder) count(size int) int {
	n := d.uvarint()
	if n > uint64(len(d.data)/size) {
		d.bad, d.data = true, nil
		return 0
	}
	return int(n)
}

func (d *decoder) string() string {
	n := d.uvarint()
	if n > uint64(len(d.data)) {
		d.bad, d.data = true, nil
		return ""
	}
	b := d.data[:n]
	d.data = d.data[n:]
	if d.borrow {
		return unsafe.String(unsafe.SliceData(b), len(b))
	}
	return string(b)
}
