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
//	      0x500 a breakpoint
//	data  0x000 generation, one byte: block generation&1 is in use
//	      0x008 address of code+0x400    0x010 address of code+0x000
//	      0x100 block 0   0x300 block 1: a transform of four words for each clock ID
//	      0xe00 a struct timespec
const (
	imagePages    = 3
	usedSize      = 0x1000 // of the code page and of the data page
	offTimeOfDay  = 0x200
	offTime       = 0x300
	offDisplaced  = 0x400
	offBreakpoint = 0x500
	offBlocks     = pageSize + 0x100
	blockSize     = 0x200
	offCodeAddr   = pageSize + 0x10
	offTimespec   = pageSize + 0xe00
	numClocks     = 12
)

// clockTransforms holds the transforms of all clocks, by clock ID.
type clockTransforms [numClocks]transform

// pageMark is a placeholder in the code for the address of the data page.
const pageMark = 0x7261667463686b01

// codeEnd marks the end of each assembly function; see END in the assembly files.
var codeEnd = [...]byte{0x0f, 0x0b, 0x72, 0x63, 0x65, 0x6e, 0x64, 0x0b}

// replacement is a function of the vDSO and the function in assembly that replaces it.
type replacement struct {
	name         string  // the symbol in the vDSO
	code         uintptr // address of our function in the agent
	off, maxSize int     // its offset in the code page, and the space available there
}

// copyCode returns a copy of the assembly function at addr, with pageMark replaced by data, the
// address of the data page.
func copyCode(addr uintptr, data uint64, maxSize int) ([]byte, error) {
	p := *(*unsafe.Pointer)(unsafe.Pointer(&addr)) // code does not move
	code := unsafe.Slice((*byte)(p), maxSize)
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

// buildCode returns the code page that will be mapped at base. displaced is equivalent to the
// instructions of clock_gettime that the jump overwrites, and resume is the address of the
// instruction after them.
func buildCode(base uint64, displaced []byte, resume uint64) ([]byte, error) {
	page := breakpointPage()
	for _, f := range replacements() {
		code, err := copyCode(f.code, base+pageSize, f.maxSize)
		if err != nil {
			return nil, err
		}
		copy(page[f.off:], code)
	}
	n := copy(page[offDisplaced:], displaced)
	jump, err := jumpTo(base+offDisplaced+uint64(n), resume)
	if err != nil {
		return nil, err
	}
	copy(page[offDisplaced+n:], jump)
	return page, nil
}

// buildData returns the data page, without any skew.
func buildData(base uint64) []byte {
	page := make([]byte, usedSize)
	binary.LittleEndian.PutUint64(page[0x08:], base+offDisplaced)
	binary.LittleEndian.PutUint64(page[0x10:], base)
	return page
}

func encodeTransforms(transforms clockTransforms) []byte {
	var b []byte
	for _, tr := range transforms {
		b = binary.LittleEndian.AppendUint64(b, uint64(tr.trueBase))
		b = binary.LittleEndian.AppendUint64(b, uint64(tr.shownBase))
		b = binary.LittleEndian.AppendUint64(b, tr.rateAfter)
		b = binary.LittleEndian.AppendUint64(b, tr.rateBefore)
	}
	return b
}

// transformSize is the size of a transform in the data page.
const transformSize = 32

// decodeTransforms decodes the output of [encodeTransforms].
func decodeTransforms(b []byte) (transforms clockTransforms) {
	for i := range transforms {
		word := func(n int) uint64 { return binary.LittleEndian.Uint64(b[i*transformSize+8*n:]) }
		transforms[i] = transform{trueBase: int64(word(0)), shownBase: int64(word(1)), rateAfter: word(2),
			rateBefore: word(3)}
	}
	return transforms
}
