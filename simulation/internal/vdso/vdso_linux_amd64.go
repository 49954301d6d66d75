package vdso

import (
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	pageSize = 4096
	// CodeSize is the size of the part that programs execute, and Size that of the whole file.
	CodeSize, Size = pageSize, 3 * pageSize
	// ScratchOffset is the offset of [Shared.Scratch] in the file.
	ScratchOffset = CodeSize + uint64(unsafe.Offsetof(Shared{}.Scratch))
	// ClockCount is the number of clock IDs that need no system call.
	ClockCount = 12
	// ReadingCost is the time that a reading takes, in nanoseconds.
	ReadingCost = 50
	// functionSize is more than the size of any function.
	functionSize = 256
)

// Shared is the page that the tracer sets before a thread runs.
type Shared struct {
	// Elapsed is the time that the thread's readings have taken.
	Elapsed time.Duration
	// Readings is how many readings it may still make. Later readings are system calls, so that a
	// thread which waits for a time in a loop lets others run.
	Readings int64
	// Clocks has the time when the thread began to run, by the ID of the clock.
	Clocks [ClockCount]time.Duration
	// Scratch holds the arguments of the calls that the tracer has a program make.
	Scratch [pageSize]byte
}

// The code of the library. It is never called here.
func clockGettime() //nolint:unused // entries returns its address
func gettimeofday() //nolint:unused // likewise
func seconds()      //nolint:unused // likewise

// entries returns the addresses of those functions.
func entries() (clock, day, second *[functionSize]byte)

// Create writes the library to a file, and maps its shared page for the life of the process.
func Create(path string) (*Shared, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o700)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	_, err = file.Write(image())
	if err := errors.Join(err, file.Truncate(Size)); err != nil {
		return nil, err
	}
	page, err := unix.Mmap(int(file.Fd()), CodeSize, Size-CodeSize, unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", path, err)
	}
	return (*Shared)(unsafe.Pointer(&page[0])), nil
}

// layout is the smallest library that the loaders of Go, glibc and musl accept.
type layout struct {
	Header   elf.Header64
	Segments [2]elf.Prog64
	Dynamic  [9]elf.Dyn64
	// Hash is a table with one bucket: two sizes, the bucket, and a chain through all symbols.
	Hash    [8]uint32
	Symbols [4]elf.Sym64
	// Version defines the only version, and Versions gives it to each symbol.
	Version  version
	Versions [4]uint16
	Names    [84]byte
	Code     [3][functionSize]byte
}

// version is an Elf64_Verdef, followed by its Elf64_Verdaux.
type version struct {
	Revision, Flags, Index, NameCount uint16
	Hash, NameOffset, Next            uint32
	Name, NextName                    uint32
}

// The version of the kernel's symbols, and the ELF hash of that name.
const versionName, versionHash = "LINUX_2.6", 0x3ae75f6

func image() []byte {
	var l layout
	l.Header = elf.Header64{Type: uint16(elf.ET_DYN), Machine: uint16(elf.EM_X86_64),
		Version: uint32(elf.EV_CURRENT), Phoff: uint64(unsafe.Offsetof(l.Segments)),
		Ehsize: uint16(unsafe.Sizeof(l.Header)), Phentsize: uint16(unsafe.Sizeof(l.Segments[0])),
		Phnum: uint16(len(l.Segments))}
	copy(l.Header.Ident[:], append([]byte(elf.ELFMAG), byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB),
		byte(elf.EV_CURRENT)))
	dynamic, dynamicSize := uint64(unsafe.Offsetof(l.Dynamic)), uint64(unsafe.Sizeof(l.Dynamic))
	l.Segments = [2]elf.Prog64{
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Filesz: CodeSize,
			Memsz: CodeSize, Align: pageSize},
		{Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R), Off: dynamic, Vaddr: dynamic,
			Filesz: dynamicSize, Memsz: dynamicSize, Align: 8},
	}
	l.Dynamic = [9]elf.Dyn64{
		{Tag: int64(elf.DT_HASH), Val: uint64(unsafe.Offsetof(l.Hash))},
		{Tag: int64(elf.DT_SYMTAB), Val: uint64(unsafe.Offsetof(l.Symbols))},
		{Tag: int64(elf.DT_SYMENT), Val: elf.Sym64Size},
		{Tag: int64(elf.DT_STRTAB), Val: uint64(unsafe.Offsetof(l.Names))},
		{Tag: int64(elf.DT_STRSZ), Val: uint64(len(l.Names))},
		{Tag: int64(elf.DT_VERDEF), Val: uint64(unsafe.Offsetof(l.Version))},
		{Tag: int64(elf.DT_VERDEFNUM), Val: 1},
		{Tag: int64(elf.DT_VERSYM), Val: uint64(unsafe.Offsetof(l.Versions))},
	}
	const index = 2 // 0 and 1 are reserved
	l.Version = version{Revision: 1, Index: index, NameCount: 1, Hash: versionHash,
		NameOffset: uint32(unsafe.Offsetof(l.Version.Name)), Name: 1}
	l.Versions = [4]uint16{0, index, index, index}
	l.Hash = [8]uint32{1, uint32(len(l.Symbols)), 1, 0, 2, 3, 0}
	clock, day, second := entries()
	l.Code = [3][functionSize]byte{*clock, *day, *second}
	nameAt := 1 + copy(l.Names[1:], versionName) + 1
	for i, name := range []string{"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"} {
		l.Symbols[i+1] = elf.Sym64{Name: uint32(nameAt), Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC),
			Shndx: 1, Value: uint64(unsafe.Offsetof(l.Code)) + uint64(i)*functionSize, Size: functionSize}
		nameAt += copy(l.Names[nameAt:], name) + 1
	}
	data, _ := binary.Append(nil, binary.LittleEndian, l) // all its fields have a fixed size
	return data
}
