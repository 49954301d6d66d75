package clock

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"slices"

	"golang.org/x/arch/x86/x86asm"
)

const (
	machine     = elf.EM_X86_64
	pageSize    = 0x1000
	addressEnd  = 1<<47 - pageSize // end of the address space of a process
	jumpReach   = 1 << 30          // how far from the vDSO our pages may be
	syscallInsn = "\x0f\x05"
	insnAlign   = 1 // instructions start at multiples of it
)

// codeAddrs returns the addresses of the replacement functions. It is implemented in assembly.
func codeAddrs() (clockGettime, gettimeofday, time uintptr)

// replacements returns the functions of clock_linux_amd64.s, clock_gettime first.
func replacements() []replacement {
	clockGettime, gettimeofday, time := codeAddrs()
	return []replacement{
		{"__vdso_clock_gettime", clockGettime, 0, offTimeOfDay},
		{"__vdso_gettimeofday", gettimeofday, offTimeOfDay, offTime - offTimeOfDay},
		{"__vdso_time", time, offTime, offDisplaced - offTime},
	}
}

// breakpointPage returns a code page that is filled with INT3 instructions.
func breakpointPage() []byte { return bytes.Repeat([]byte{0xcc}, usedSize) }

// storeBarrier does nothing: other CPUs see the stores of an amd64 CPU in order.
func storeBarrier() {}

// findJumpSlot returns where to patch a jump into the function at the start of code. A leading
// ENDBR64 stays, because indirect calls must land on it.
func findJumpSlot(code []byte) (jumpSlot, error) {
	var s jumpSlot
	if endbr := []byte{0xf3, 0x0f, 0x1e, 0xfa}; bytes.HasPrefix(code, endbr) {
		s.skip = len(endbr)
	}
	whole, movable, err := firstInstructions(code[s.skip:])
	s.size = len(whole)
	if movable {
		s.displaced = whole
	}
	return s, err
}

// jumpSize is the size of a jump with a 32-bit offset.
const jumpSize = 5

func jumpTo(from, to uint64) ([]byte, error) {
	d := int64(to) - int64(from) - jumpSize
	if int64(int32(d)) != d {
		return nil, fmt.Errorf("%#x is too far from %#x for a jump", to, from)
	}
	return binary.LittleEndian.AppendUint32([]byte{0xe9}, uint32(d)), nil
}

// firstInstructions returns the whole instructions at the start of code that a jump would
// overwrite, and whether they would work at another address.
func firstInstructions(code []byte) (whole []byte, movable bool, err error) {
	n := 0
	movable = true
	for n < jumpSize {
		in, err := x86asm.Decode(code[n:], 64)
		if err != nil {
			return nil, false, fmt.Errorf("decode % x: %w", code[n:min(n+8, len(code))], err)
		}
		n += in.Len
		movable = movable && in.PCRel == 0 && !slices.ContainsFunc(in.Args[:], func(a x86asm.Arg) bool {
			m, _ := a.(x86asm.Mem)
			_, relative := a.(x86asm.Rel)
			return m.Base == x86asm.RIP || relative
		})
	}
	return code[:n], movable, nil
}
