//go:build amd64 || arm64

package clock

import (
	"bytes"
	"encoding/binary"
	"errors"
	"unsafe"
)

// The agent maps three pages into a process: one of code, one of data, and one that serves as a
// stack when the agent makes the process read its own clock.
//
//	code  0x000 fakeClockGettime   0x200 fakeGettimeofday   0x300 fakeTime (amd64)
//	      0x400 the displaced first instructions of clock_gettime, and a jump back
//	      0x500 a trap
//	data  0x000 generation, one byte: block generation&1 is in use
//	      0x008 address of code+0x400    0x010 address of code+0x000
//	      0x100 block 0   0x300 block 1: a line of four words for each clock ID
//	      0xe00 a struct timespec
const (
	imagePages   = 3
	usedSize     = 0x1000 // of the code page and of the data page
	offTimeOfDay = 0x200
	offTime      = 0x300
	offDisplaced = 0x400
	offTrap      = 0x500
	offBlocks    = pageSize + 0x100
	blockSize    = 0x200
	offCodeAddr  = pageSize + 0x10
	offTimespec  = pageSize + 0xe00
	numClocks    = 12
)

// clockLines holds the lines of all clocks, by clock ID.
type clockLines [numClocks]clockLine

// pageMark is a placeholder in the code for the address of the data page.
const pageMark = 0x7261667463686b01

var codeEnd = [...]byte{0x0f, 0x0b, 0x72, 0x63, 0x65, 0x6e, 0x64, 0x0b}

// replacement is a function of the vDSO and the function in assembly that replaces it.
type replacement struct {
	name      string  // the symbol in the vDSO
	code      uintptr // address of our function in the agent
	off, room int     // its place in the code page
}

// copyCode returns a copy of a function in assembly that uses the data page at the address data.
func copyCode(addr uintptr, data uint64, room int) ([]byte, error) {
	p := *(*unsafe.Pointer)(unsafe.Pointer(&addr)) // code does not move
	code := unsafe.Slice((*byte)(p), room)
	end := bytes.Index(code, codeEnd[:])
	if end < 0 {
		return nil, errors.New("the end of the code that replaces a vDSO function is missing")
	}
	code = bytes.Clone(code[:end])
	mark := binary.LittleEndian.AppendUint64(nil, pageMark)
	if bytes.Count(code, mark) != 1 {
		return nil, errors.New("the code that replaces a vDSO function must refer to its data page once")
	}
	return bytes.Replace(code, mark, binary.LittleEndian.AppendUint64(nil, data), 1), nil
}

// buildCode returns the code page for an address. displaced does the work of the instructions of
// clock_gettime that the jump overwrites, and rest is the address of the instruction after them.
func buildCode(at uint64, displaced []byte, rest uint64) ([]byte, error) {
	page := trapPage()
	for _, f := range replacements() {
		code, err := copyCode(f.code, at+pageSize, f.room)
		if err != nil {
			return nil, err
		}
		copy(page[f.off:], code)
	}
	n := copy(page[offDisplaced:], displaced)
	jump, err := jumpTo(at+offDisplaced+uint64(n), rest)
	if err != nil {
		return nil, err
	}
	copy(page[offDisplaced+n:], jump)
	return page, nil
}

// buildData returns the data page, without any skew.
func buildData(at uint64) []byte {
	page := make([]byte, usedSize)
	binary.LittleEndian.PutUint64(page[0x08:], at+offDisplaced)
	binary.LittleEndian.PutUint64(page[0x10:], at)
	return page
}

func encodeLines(lines clockLines) []byte {
	var b []byte
	for _, l := range lines {
		b = binary.LittleEndian.AppendUint64(b, uint64(l.base))
		b = binary.LittleEndian.AppendUint64(b, uint64(l.shown))
		b = binary.LittleEndian.AppendUint64(b, l.mult)
		b = binary.LittleEndian.AppendUint64(b, l.before)
	}
	return b
}

// lineSize is the size of a line in the data page.
const lineSize = 32

// decodeLines decodes the output of [encodeLines].
func decodeLines(b []byte) (lines clockLines) {
	for i := range lines {
		word := func(n int) uint64 { return binary.LittleEndian.Uint64(b[i*lineSize+8*n:]) }
		lines[i] = clockLine{base: int64(word(0)), shown: int64(word(1)), mult: word(2),
			before: word(3)}
	}
	return lines
}
