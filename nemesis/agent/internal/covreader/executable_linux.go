package covreader

import (
	"debug/buildinfo"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// fileID identifies a file.
type fileID struct{ device, inode uint64 }

// span is a range of link-time addresses in an executable.
type span struct{ start, size uint64 }

// executable is a file that a process of the node runs.
type executable struct {
	id              fileID
	hasLLVMCounters bool

	// The fields below are about Go programs.

	goVersion string // empty for other programs
	// hasCoverFlag is true if the build settings include -cover. Older versions of Go do not record
	// the flag, so a program may have counters without it.
	hasCoverFlag bool
	// isPIE is true for a position-independent executable. base is the lowest link-time address.
	isPIE bool
	base  uint64
	// bss is the section with the counters. One of the spans in data has the runtime's moduledata.
	bss  span
	data []span

	meta     *coverage.Meta // nil until it is known
	counters span           // zero until it is known
	wasRead  bool           // the counters have been read at least once
	err      error          // the latest error from reading its counters

	// process is the latest process that ran the executable. It was first sampled at seenSince.
	process   procfs.Key
	seenSince time.Time
}

func executablePath(pid int) string { return fmt.Sprintf("/proc/%d/exe", pid) }

func executableID(pid int) (fileID, error) {
	var st unix.Stat_t
	err := unix.Stat(executablePath(pid), &st)
	return fileID{st.Dev, st.Ino}, err
}

// inspect reads the headers of the executable of a process. It needs no symbols.
func inspect(pid int) (*executable, error) {
	f, err := os.Open(executablePath(pid))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var st unix.Stat_t
	if err := unix.Fstat(int(f.Fd()), &st); err != nil {
		return nil, err
	}
	file, err := elf.NewFile(f)
	if err != nil {
		return nil, err
	}
	e := &executable{id: fileID{st.Dev, st.Ino}, isPIE: file.Type == elf.ET_DYN,
		hasLLVMCounters: file.Section("__llvm_prf_cnts") != nil}
	bss := file.Section(".noptrbss")
	if bss == nil {
		return e, nil
	}
	if info, err := buildinfo.Read(f); err == nil {
		e.goVersion, e.bss = info.GoVersion, span{bss.Addr, bss.Size}
		e.hasCoverFlag = slices.Contains(info.Settings, debug.BuildSetting{Key: "-cover", Value: "true"})
	}
	for _, name := range []string{".go.module", ".noptrdata"} { // since and before Go 1.26
		if s := file.Section(name); s != nil {
			e.data = append(e.data, span{s.Addr, s.Size})
		}
	}
	isLoaded := func(p *elf.Prog) bool { return p.Type == elf.PT_LOAD }
	if i := slices.IndexFunc(file.Progs, isLoaded); i >= 0 {
		e.base = file.Progs[i].Vaddr - file.Progs[i].Off
	}
	return e, nil
}

// findCounters returns the addresses of the counters. In the runtime's moduledata they follow the
// two bounds of the section .noptrbss.
func (e *executable) findCounters(m memory) (span, error) {
	const wordBytes = 8
	start, end := e.bss.start, e.bss.start+e.bss.size
	for _, section := range e.data {
		data, err := m.read(section)
		if err != nil {
			return span{}, err
		}
		for ; len(data) >= 4*wordBytes; data = data[wordBytes:] {
			address := func(i int) uint64 {
				return binary.NativeEndian.Uint64(data[i*wordBytes:]) - m.loadBias
			}
			if address(0) == start && address(1) == end &&
				start <= address(2) && address(2) < address(3) && address(3) <= end {
				return span{address(2), address(3) - address(2)}, nil
			}
		}
	}
	return span{}, errors.New("raftcheck cannot find the coverage counters in the program's memory")
}

// memory reads the memory of a process. loadBias is the difference between the run-time and
// link-time addresses of its executable.
type memory struct {
	pid      int
	loadBias uint64
}

// memoryOf returns the memory of a process that runs e.
func (e *executable) memoryOf(pid int) (memory, error) {
	m := memory{pid: pid}
	if !e.isPIE {
		return m, nil
	}
	name, err := os.Readlink(executablePath(pid))
	if err != nil {
		return m, withoutPath(err)
	}
	mappings, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return m, withoutPath(err)
	}
	for line := range strings.Lines(string(mappings)) {
		if strings.HasSuffix(line, " "+name+"\n") {
			_, err := fmt.Sscanf(line, "%x-", &m.loadBias)
			m.loadBias -= e.base
			return m, err
		}
	}
	return m, unix.ESRCH // it is exiting
}

// read copies a part of the memory. Unlike /proc/PID/mem, this works for processes of other users.
func (m memory) read(s span) ([]byte, error) {
	data := make([]byte, s.size)
	if s.size == 0 {
		return data, nil
	}
	n, err := unix.ProcessVMReadv(m.pid, []unix.Iovec{{Base: &data[0], Len: s.size}},
		[]unix.RemoteIovec{{Base: uintptr(s.start + m.loadBias), Len: len(data)}}, 0)
	if err == nil && n < len(data) {
		err = unix.EFAULT
	}
	if err != nil {
		return nil, fmt.Errorf("read its memory: %w", err)
	}
	return data, nil
}
