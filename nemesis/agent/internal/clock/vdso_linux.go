//go:build amd64 || arm64

package clock

import (
	"bufio"
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// patch describes the patched vDSO of one process: its functions that read clocks jump to our code.
type patch struct {
	base       uint64 // address of our pages
	entries    []entryPoint
	diverted   bool // the jumps are installed, not only the pages
	gen        byte // generation of the data page
	transforms clockTransforms
}

// entryPoint is the start of a vDSO function, where a jump to our code is patched in.
type entryPoint struct {
	name  string
	start uint64 // address of the function
	addr  uint64 // address of the jump
	size  uint64 // of the whole instructions that a jump overwrites
	off   uint64 // offset of its replacement in our pages
	old   []byte // the overwritten bytes
}

// jumpSlot is the place for a jump at the start of a function.
type jumpSlot struct {
	skip int // size of the landing pad for indirect calls, which must stay before the jump
	size int // of the whole instructions that the jump overwrites
	// displaced is position-independent code that is equivalent to the overwritten instructions, or
	// nil if they cannot be moved.
	displaced []byte
}

// vdso is a process's copy of the code that reads clocks without a system call.
type vdso struct {
	base        uint64
	image       []byte
	symbols     map[string]elf.Symbol
	syscallAddr uint64 // address of a syscall instruction
	gap         uint64 // address where our pages can be mapped, within reach of a jump
}

// region is an entry of /proc/PID/maps.
type region struct {
	from, to uint64
	name     string
}

func regions(pid int) ([]region, error) {
	f, err := os.Open(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	var all []region
	sc := bufio.NewScanner(f)
	for sc.Scan() {
		var r region
		if _, err := fmt.Sscanf(sc.Text(), "%x-%x", &r.from, &r.to); err != nil {
			return nil, fmt.Errorf("maps line %q: %w", sc.Text(), err)
		}
		if f := strings.Fields(sc.Text()); len(f) > 5 {
			r.name = f[5]
		}
		all = append(all, r)
	}
	return all, sc.Err()
}

// findVDSO reads the vDSO of the process.
func (t *tracee) findVDSO() (*vdso, error) {
	all, err := regions(t.pid)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(all, func(r region) bool { return r.name == "[vdso]" })
	if at < 0 {
		return nil, errors.New("it has no vDSO")
	}
	image, err := t.read(all[at].from, int(all[at].to-all[at].from))
	if err != nil {
		return nil, fmt.Errorf("read the vDSO: %w", err)
	}
	v, err := parseVDSO(all[at].from, image)
	if err != nil {
		return nil, fmt.Errorf("read the vDSO: %w", err)
	}
	v.gap, err = gapNear(all, v.base)
	return v, err
}

// parseVDSO parses the image of a vDSO that is mapped at base. It makes the symbols relative to
// base, since some kernels link the vDSO for a fixed address.
func parseVDSO(base uint64, image []byte) (*vdso, error) {
	v := &vdso{base: base, image: image, symbols: map[string]elf.Symbol{}}
	file, err := elf.NewFile(bytes.NewReader(v.image))
	if err != nil {
		return nil, err
	}
	if file.Class != elf.ELFCLASS64 || file.Machine != machine {
		return nil, fmt.Errorf("it has an unsupported format: %v, %v", file.Class, file.Machine)
	}
	at := slices.IndexFunc(file.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_LOAD })
	if at < 0 {
		return nil, errors.New("it has no loadable segment")
	}
	linked := file.Progs[at].Vaddr - file.Progs[at].Off
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return nil, err
	}
	for _, s := range symbols {
		s.Value -= linked
		if s.Value < uint64(len(image)) {
			v.symbols[s.Name] = s
		}
	}
	for off := 0; off < len(image); off += insnAlign { //nolint:modernize // it is 4 on arm64
		if bytes.HasPrefix(image[off:], []byte(syscallInsn)) {
			v.syscallAddr = base + uint64(off)
			return v, nil
		}
	}
	return nil, errors.New("it has no syscall instruction")
}

// gapNear returns an address for our pages within reach of a jump, with a free page on either side.
// It leaves half a gigabyte below a stack, which grows downwards.
func gapNear(all []region, near uint64) (uint64, error) {
	const (
		size   = imagePages * pageSize
		growth = 1 << 29
	)
	best, distance := uint64(0), uint64(jumpReach)
	try := func(at, lo, hi uint64) {
		far := max(at, near) - min(at, near)
		if at >= lo+pageSize && at+size+pageSize <= hi && far < distance {
			best, distance = at, far
		}
	}
	lo := uint64(1 << 16)
	for _, r := range append(slices.Clone(all), region{from: addressEnd}) {
		hi := min(r.from, addressEnd)
		if hi > lo {
			try(lo+pageSize, lo, hi)
			if strings.HasPrefix(r.name, "[stack") {
				hi = max(hi, growth) - growth
			}
			try(max(hi, size+pageSize)-size-pageSize, lo, hi)
		}
		lo = max(lo, r.to)
	}
	if best == 0 {
		return 0, errors.New("there is no room near the vDSO")
	}
	return best, nil
}

// install maps our pages into the process. [tracee.divert] makes the vDSO use them.
func (t *tracee) install() (*patch, error) {
	p := &patch{}
	var displaced []byte
	v, err := t.findVDSO()
	if err == nil {
		p.entries, displaced, err = v.entries()
	}
	if err != nil { // the process is unchanged
		return nil, wire.Errorf(wire.Unable, "its clocks cannot be skewed: %v", err)
	}
	tid := t.threads[0]
	p.base, err = t.syscall(tid, v.syscallAddr, unix.SYS_MMAP, v.gap, imagePages*pageSize,
		unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_FIXED_NOREPLACE, ^uint64(0), 0)
	if err != nil {
		return nil, fmt.Errorf("map pages at %#x: %w", v.gap, err)
	}
	code, err := buildCode(p.base, displaced, p.entries[0].addr+p.entries[0].size)
	if err != nil {
		return nil, err
	}
	if _, err := t.syscall(tid, v.syscallAddr, unix.SYS_MPROTECT, p.base, pageSize,
		unix.PROT_READ|unix.PROT_EXEC); err != nil {
		return nil, fmt.Errorf("make the code executable: %w", err)
	}
	// Write the code only now: the kernel updates the instruction caches, which arm64 does not keep
	// coherent, when a tracer writes to an executable page.
	err = errors.Join(t.write(p.base, code), t.write(p.base+pageSize, buildData(p.base)))
	if err != nil {
		return nil, fmt.Errorf("fill pages at %#x: %w", p.base, err)
	}
	return p, nil
}

// entries returns the functions to replace, and the first instructions of clock_gettime, which our
// code has to run elsewhere.
func (v *vdso) entries() ([]entryPoint, []byte, error) {
	var entries []entryPoint
	var displaced []byte
	for i, f := range replacements() {
		symbol, ok := v.symbols[f.name]
		if !ok {
			if i == 0 {
				return nil, nil, fmt.Errorf("the vDSO has no %s", f.name)
			}
			continue
		}
		s, err := findJumpSlot(v.image[symbol.Value:])
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", f.name, err)
		}
		start, code := v.base+symbol.Value, v.image[symbol.Value:][s.skip:]
		if i == 0 {
			displaced = s.displaced
			if displaced == nil {
				return nil, nil, fmt.Errorf(
					"cannot patch %s: its first instructions (% x) are position-dependent",
					f.name, code[:s.size])
			}
		}
		entries = append(entries, entryPoint{name: f.name, start: start, addr: start + uint64(s.skip),
			size: uint64(s.size), off: uint64(f.off), old: bytes.Clone(code[:jumpSize])})
	}
	return entries, displaced, nil
}

// divert installs the jumps. It first moves threads out of the instructions that the jumps
// overwrite. Only then does it call transforms, whose result depends on the current time.
func (t *tracee) divert(p *patch, transforms func() (clockTransforms, error)) error {
	for _, e := range p.entries {
		if err := t.stepOut(e.addr, e.size); err != nil {
			return err
		}
	}
	initial, err := transforms()
	if err != nil {
		return err
	}
	if err := p.setTransforms(t.mem, initial); err != nil {
		return err
	}
	for _, e := range p.entries {
		jump, err := jumpTo(e.addr, p.base+e.off)
		if err == nil {
			err = t.write(e.addr, jump)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("divert %s: %w", e.name, err), t.remove(p))
		}
	}
	p.diverted = true
	return nil
}

// stepOut runs threads that are inside the size bytes at addr until they have left them.
func (t *tracee) stepOut(addr, size uint64) error {
	inside := func(r unix.PtraceRegs) bool { return r.PC() > addr && r.PC() < addr+size }
	for _, tid := range t.threads {
		var regs unix.PtraceRegs
		if err := unix.PtraceGetRegs(tid, &regs); err != nil {
			return err
		}
		if !inside(regs) {
			continue
		}
		err := t.stepUntil(tid, singleStep, func(r unix.PtraceRegs) bool { return !inside(r) })
		if err != nil {
			return err
		}
	}
	return nil
}

// remove restores the vDSO. It keeps the pages, for the next skew and because threads may still be
// running code in them.
func (t *tracee) remove(p *patch) error {
	var errs []error
	for _, e := range p.entries {
		if err := t.write(e.addr, e.old); err != nil {
			errs = append(errs, fmt.Errorf("restore %s: %w", e.name, err))
		}
	}
	p.diverted = len(errs) > 0
	return errors.Join(errs...)
}

// setTransforms replaces the transforms while the process runs: it writes them to the unused block,
// and then one byte that selects this block.
func (p *patch) setTransforms(mem *os.File, transforms clockTransforms) error {
	next := p.gen + 1
	block := p.base + offBlocks + uint64(next&1)*blockSize
	want := encodeTransforms(transforms)
	if _, err := mem.WriteAt(want, int64(block)); err != nil {
		return fmt.Errorf("write the clock parameters: %w", err)
	}
	storeBarrier() // a thread that sees the new generation must see the new transforms
	if _, err := mem.WriteAt([]byte{next}, int64(p.base+pageSize)); err != nil {
		return fmt.Errorf("switch to the new clock parameters: %w", err)
	}
	storeBarrier() // and it must see the generation before the next change overwrites the old block
	p.gen, p.transforms = next, transforms
	got := make([]byte, len(want))
	if _, err := mem.ReadAt(got, int64(block)); err != nil || !bytes.Equal(got, want) {
		return fmt.Errorf("verify the clock parameters: %w", errors.Join(err, errDiffer))
	}
	return nil
}

var errDiffer = errors.New("the values read differ from the values written")

// readClock makes the process read one of its own clocks through its vDSO.
func (t *tracee) readClock(p *patch, clock uint64) (int64, error) {
	fn, breakpoint := p.entries[0].start, p.base+offBreakpoint
	stack, ts := p.base+imagePages*pageSize-64, p.base+offTimespec
	res, err := t.call(t.threads[0], fn, stack, breakpoint, clock, ts)
	if err == nil && int32(res) != 0 {
		err = fmt.Errorf("clock_gettime(%d) returned %d", clock, int32(res))
	}
	if err != nil {
		return 0, err
	}
	b, err := t.read(ts, 16)
	if err != nil {
		return 0, err
	}
	return int64(binary.LittleEndian.Uint64(b))*int64(time.Second) +
		int64(binary.LittleEndian.Uint64(b[8:])), nil
}
