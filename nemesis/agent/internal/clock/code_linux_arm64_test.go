package clock

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// Kernels start clock_gettime with different instructions, depending on compiler and configuration.
func TestStartsOfClockGettime(t *testing.T) {
	const (
		push    = 0xa9bf7bfd // stp x29, x30, [sp, #-16]!
		pop     = 0xa8c17bfd // ldp x29, x30, [sp], #16
		bl      = 0x94000000 // like insnB, it gets the distance to the kernel's own function
		adr     = 0x10000009 // adr x9, .
		autiasp = 0xd50323bf
		autibsp = 0xd50323ff
	)
	for _, c := range []struct {
		name       string
		insns      []uint32
		asksKernel bool
	}{
		{"a frame", []uint32{insnBTIC, push, bl, pop, insnRET}, false},
		{"key A", []uint32{insnPACIASP, push, bl, pop, autiasp, insnRET}, false},
		{"key B", []uint32{insnPACIBSP, push, bl, pop, autibsp, insnRET}, false},
		{"a landing pad and a key", []uint32{insnBTIC, insnPACIASP, push, bl, pop, autiasp, insnRET},
			false},
		{"a branch", []uint32{insnBTIC, insnB}, true},
		{"a key and an address", []uint32{insnPACIASP, adr, autiasp, insnB}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			v, _ := newCVictim(t, "read")
			start := v.wrapClockGettime(func(at, original uint64) []byte {
				insns := slices.Clone(c.insns)
				i := slices.IndexFunc(insns, func(insn uint32) bool { return insn == bl || insn == insnB })
				insns[i] |= uint32((original-at)/4-uint64(i)) & (1<<26 - 1)
				return encode(insns...)
			})
			s, err := findJumpSlot(encode(c.insns...))
			if err != nil || bytes.Equal(s.displaced, syscallClockGettime()) != c.asksKernel {
				t.Errorf("got %+v, %v, want a system call %v", s, err, c.asksKernel)
			}
			seen := v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Hour}})
			wantAhead(t, "as it reads it itself", reported(seen), time.Hour)
			if got := v.c.patches[v.key].entries[0].addr; got != start+insnAlign {
				t.Errorf("the jump is at %#x, want %#x", got, start+insnAlign)
			}
		})
	}
}

// wrapClockGettime writes a function into the unused end of the victim's vDSO, points the symbol of
// clock_gettime to it, and returns its address.
func (v *victim) wrapClockGettime(function func(at, original uint64) []byte) uint64 {
	v.t.Helper()
	mem, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", v.key.PID), os.O_RDWR, 0)
	if err != nil {
		v.t.Fatal(err)
	}
	defer mem.Close()
	h := &tracee{pid: v.key.PID, mem: mem}
	vdso, err := h.findVDSO()
	if err != nil {
		v.t.Fatal(err)
	}
	const space = 32
	if !bytes.HasSuffix(vdso.image, make([]byte, 2*space)) {
		v.t.Skip("the vDSO has no unused end")
	}
	file, err := elf.NewFile(bytes.NewReader(vdso.image))
	if err != nil {
		v.t.Fatal(err)
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		v.t.Fatal(err)
	}
	i := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == replacements()[0].name })
	value := file.SectionByType(elf.SHT_DYNSYM).Offset + uint64(i+1)*elf.Sym64Size + 8 // st_value
	at, original := uint64(len(vdso.image)-space), symbols[i].Value
	v.t.Logf("the kernel's function starts with % x", vdso.image[original:][:8])
	if err := h.write(vdso.base+at, function(at, original)); err != nil {
		v.t.Fatal(err)
	}
	if err := h.write(vdso.base+value, binary.LittleEndian.AppendUint64(nil, at)); err != nil {
		v.t.Fatal(err)
	}
	return vdso.base + at
}

func TestDependsOnPlace(t *testing.T) {
	for _, c := range []struct {
		text string
		insn uint32
		want bool
	}{
		{"adr x2, .", 0x10000002, true}, {"adrp x2, .", 0x90000002, true},
		{"ldr x2, .", 0x58000002, true}, {"b .", insnB, true}, {"bl .", 0x94000000, true},
		{"b.hi .", 0x54000008, true}, {"cbz x0, .", 0xb4000000, true},
		{"tbnz w0, #31, .", 0x37f80000, true},
		{"cmp w0, #15", 0x71003c1f, false}, {"sub sp, sp, #16", 0xd10043ff, false},
		{"mov x3, x1", 0xaa0103e3, false}, {"ldr x2, [x1]", 0xf9400022, false},
		{"nop", 0xd503201f, false}, {"paciasp", insnPACIASP, false},
	} {
		if got := isPCRelative(c.insn); got != c.want {
			t.Errorf("%s: got %v, want %v", c.text, got, c.want)
		}
	}
}

func TestReachOfJump(t *testing.T) {
	const from = 1 << 40
	for to, want := range map[uint64][]byte{
		from + 1<<27 - 4: encode(0x15ffffff), from + 1<<27: nil,
		from - 1<<27: encode(0x16000000), from - 1<<27 - 4: nil,
	} {
		if got, err := jumpTo(from, to); !bytes.Equal(got, want) || (err == nil) != (want != nil) {
			t.Errorf("to %#x: got % x, %v, want % x", to, got, err, want)
		}
	}
}

// The system calls that the agent makes in a thread must not change its vector registers.
func TestVectorRegistersAreKept(t *testing.T) {
	var tested []string
	for _, role := range []string{"vectors", "streaming"} {
		if v, supported := newCVictim(t, role); supported {
			v.skew(wire.SkewArgs{Realtime: &wire.Skew{Offset: time.Hour}})
			tested = append(tested, role) // it exits with an error if its registers were changed
		}
	}
	if len(tested) == 0 {
		t.Skip("this processor has no scalable vectors")
	}
	t.Logf("tested: %v", tested)
}
