package clock

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

const (
	machine = elf.EM_AARCH64
	// pageSize is a multiple of every size that a kernel may use: 4, 16 or 64 KiB.
	pageSize   = 0x10000
	addressEnd = 1 << 48 // end of the address space of a process, at most
	// jumpReach is the maximum distance between the vDSO and our pages: the 128 MiB range of a branch,
	// minus a margin for their sizes.
	jumpReach   = 127 << 20
	syscallInsn = "\x01\x00\x00\xd4" // svc #0
	insnAlign   = 4                  // instructions start at multiples of it
	jumpSize    = 4
)

// Instructions, by their names in the Arm Architecture Reference Manual.
const (
	insnB       = 0x14000000 // with the distance, in instructions, in the low 26 bits
	insnBLRX16  = 0xd63f0200
	insnBRK     = 0xd4200000
	insnBTIC    = 0xd503245f
	insnBTIJC   = 0xd50324df
	insnMOVX8   = 0xd2800008 // with the value in bits 5 to 20
	insnPACIASP = 0xd503233f
	insnPACIBSP = 0xd503237f
	insnRET     = 0xd65f03c0
	insnSVC     = 0xd4000001
)

// codeAddrs returns the addresses of the replacement functions. It is implemented in assembly.
func codeAddrs() (clockGettime, gettimeofday uintptr)

// storeBarrier makes other CPUs see earlier stores before later stores. That includes the
// stores that the kernel makes for the agent in the memory of another process.
func storeBarrier()

// replacements returns the functions of clock_linux_arm64.s, clock_gettime first. The vDSO has no
// function time: the C library calls clock_gettime for it.
func replacements() []replacement {
	clockGettime, gettimeofday := codeAddrs()
	return []replacement{
		{"__kernel_clock_gettime", clockGettime, 0, offTimeOfDay},
		{"__kernel_gettimeofday", gettimeofday, offTimeOfDay, offTime - offTimeOfDay},
	}
}

// breakpointPage returns a code page that is filled with breakpoints, except for the call before
// offBreakpoint that [tracee.prepareCall] uses.
func breakpointPage() []byte {
	page := bytes.Repeat(encode(insnBRK), usedSize/insnAlign)
	copy(page[offBreakpoint-insnAlign:], encode(insnBLRX16))
	return page
}

// findJumpSlot returns where to patch a jump into the function at the start of code.
//
// With branch target identification, an indirect call must land on BTI or on an instruction that
// signs the return address, so that instruction stays. Our functions strip the signature, and the
// displaced code signs the address again, since the original authenticates it before it returns.
func findJumpSlot(code []byte) (jumpSlot, error) {
	if len(code) < 2*insnAlign {
		return jumpSlot{}, errors.New("the function's code is truncated")
	}
	s := jumpSlot{size: jumpSize}
	switch first := binary.LittleEndian.Uint32(code); first {
	case insnBTIC, insnBTIJC:
		s.skip = insnAlign
	case insnPACIASP, insnPACIBSP:
		s.skip, s.displaced = insnAlign, encode(first)
	}
	if insn := binary.LittleEndian.Uint32(code[s.skip:]); isPCRelative(insn) {
		s.displaced = syscallClockGettime()
	} else {
		s.displaced = append(s.displaced, encode(insn)...)
	}
	return s, nil
}

// syscallClockGettime returns a clock_gettime that makes a system call. It is slower than the
// original, but needs none of its code.
func syscallClockGettime() []byte {
	return encode(insnMOVX8|unix.SYS_CLOCK_GETTIME<<5, insnSVC, insnRET)
}

// isPCRelative reports whether an instruction has an operand that is relative to its address.
func isPCRelative(insn uint32) bool {
	return insn&0x1f000000 == 0x10000000 || // ADR, ADRP
		insn&0x3b000000 == 0x18000000 || // loads of a literal
		// Branches, exceptions and system instructions, except for those that start with 0xd5: hints,
		// barriers and moves of system registers.
		insn&0x1c000000 == 0x14000000 && insn>>24 != 0xd5
}

func jumpTo(from, to uint64) ([]byte, error) {
	d := int64(to) - int64(from)
	if d < -1<<27 || d >= 1<<27 {
		return nil, fmt.Errorf("%#x is too far from %#x for a jump", to, from)
	}
	return encode(insnB | uint32(d/insnAlign)&(1<<26-1)), nil
}

// encode returns instructions as they are in memory.
func encode(insns ...uint32) []byte {
	var code []byte
	for _, insn := range insns {
		code = binary.LittleEndian.AppendUint32(code, insn)
	}
	return code
}
