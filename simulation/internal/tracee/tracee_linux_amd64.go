package tracee

import (
	"bytes"
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Thread is a traced thread.
type Thread struct {
	ID int
	// Regs are the registers at the last [Thread.LoadRegs]. Only [Thread.Edit] may change them.
	Regs    unix.PtraceRegs
	isDirty bool
}

// SyscallSize is the size of the instruction that makes a system call.
const SyscallSize = 2

// NoCall is the value of Orig_rax with which the kernel skips a call.
const NoCall = ^uint64(0)

func (t *Thread) ptrace(request int, addr uintptr, data unsafe.Pointer) {
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.ID), addr,
		uintptr(data), 0, 0)
	t.check(request, errno)
}

func (t *Thread) check(request int, errno unix.Errno) {
	if errno != 0 {
		panic(Error{fmt.Errorf("ptrace request %#x for thread %d: %w", request, t.ID, errno)})
	}
}

func (t *Thread) ptraceValue(request, value int) {
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(t.ID), 0,
		uintptr(value), 0, 0)
	t.check(request, errno)
}

// Attach sets the options of a new child. Its descendants are traced too, and die with the tracer.
func (t *Thread) Attach() {
	t.ptraceValue(unix.PTRACE_SETOPTIONS, unix.PTRACE_O_EXITKILL|unix.PTRACE_O_TRACESECCOMP|
		unix.PTRACE_O_TRACESYSGOOD|unix.PTRACE_O_TRACECLONE|unix.PTRACE_O_TRACEFORK|
		unix.PTRACE_O_TRACEVFORK|unix.PTRACE_O_TRACEEXEC)
}

// LoadRegs reads the registers.
func (t *Thread) LoadRegs() { t.ptrace(unix.PTRACE_GETREGS, 0, unsafe.Pointer(&t.Regs)) }

// Edit returns the registers for a change, which takes effect when the thread resumes.
func (t *Thread) Edit() *unix.PtraceRegs {
	t.isDirty = true
	return &t.Regs
}

// Args returns the arguments of the system call that the thread makes.
func (t *Thread) Args() [6]uint64 {
	r := &t.Regs
	return [6]uint64{r.Rdi, r.Rsi, r.Rdx, r.R10, r.R8, r.R9}
}

// SetArgs replaces the first arguments.
func (t *Thread) SetArgs(args ...uint64) {
	r := t.Edit()
	for i, reg := range []*uint64{&r.Rdi, &r.Rsi, &r.Rdx, &r.R10, &r.R8, &r.R9}[:len(args)] {
		*reg = args[i]
	}
}

// Resume lets the thread run. request is PTRACE_CONT or PTRACE_SYSCALL, and signal may be 0.
func (t *Thread) Resume(request int, signal unix.Signal) {
	if t.isDirty {
		t.ptrace(unix.PTRACE_SETREGS, 0, unsafe.Pointer(&t.Regs))
		t.isDirty = false
	}
	t.ptraceValue(request, int(signal))
}

// Any is the ID with which [Wait] waits for any thread.
const Any = -1

// Wait waits until a thread has stopped or ended.
func Wait(id int) (_ int, status unix.WaitStatus) {
	for {
		got, err := unix.Wait4(id, &status, unix.WALL|unix.WNOTHREAD, nil)
		if err == nil {
			return got, status
		}
		if err != unix.EINTR {
			panic(Error{fmt.Errorf("wait for thread %d: %w", id, err)})
		}
	}
}

// NewThread returns the ID of the thread that a thread has just created.
func (t *Thread) NewThread() int {
	var id uint64
	t.ptrace(unix.PTRACE_GETEVENTMSG, 0, unsafe.Pointer(&id))
	return int(id)
}

// IsKilled reports whether a stopped thread has got SIGKILL.
func (t *Thread) IsKilled() bool {
	_, err := unix.PtraceGetEventMsg(t.ID)
	return err == unix.ESRCH
}

// BlockSignals blocks all signals until restore is called.
func (t *Thread) BlockSignals() (restore func()) {
	const size = 8
	var old uint64
	t.ptrace(unix.PTRACE_GETSIGMASK, size, unsafe.Pointer(&old))
	t.ptrace(unix.PTRACE_SETSIGMASK, size, unsafe.Pointer(new(^uint64(0))))
	return func() { t.ptrace(unix.PTRACE_SETSIGMASK, size, unsafe.Pointer(&old)) }
}

// Patch overwrites the first bytes of code at an address, until restore is called.
func (t *Thread) Patch(addr uint64, code []byte) (restore func()) {
	var old [8]byte
	t.ptrace(unix.PTRACE_PEEKTEXT, uintptr(addr), unsafe.Pointer(&old))
	poke := func(word [8]byte) {
		if _, err := unix.PtracePokeText(t.ID, uintptr(addr), word[:]); err != nil {
			panic(Error{fmt.Errorf("change the code of thread %d: %w", t.ID, err)})
		}
	}
	patched := old
	copy(patched[:], code)
	poke(patched)
	return func() { poke(old) }
}

// TryRead fills b from the thread's memory, and returns the number of bytes that could be read.
func (t *Thread) TryRead(addr uint64, b []byte) int {
	return t.copy(unix.SYS_PROCESS_VM_READV, addr, b)
}

func (t *Thread) copy(call uintptr, addr uint64, b []byte) int {
	if len(b) == 0 {
		return 0
	}
	local := unix.Iovec{Base: &b[0], Len: uint64(len(b))}
	remote := unix.RemoteIovec{Base: uintptr(addr), Len: len(b)}
	n, _, errno := unix.RawSyscall6(call, uintptr(t.ID), uintptr(unsafe.Pointer(&local)), 1,
		uintptr(unsafe.Pointer(&remote)), 1, 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}

// Read fills b from the thread's memory.
func (t *Thread) Read(addr uint64, b []byte) {
	if t.TryRead(addr, b) < len(b) {
		t.badAddress(addr)
	}
}

// Write writes to the thread's memory. It ignores the address 0, which marks an optional result.
func (t *Thread) Write(addr uint64, b []byte) {
	if addr != 0 && t.copy(unix.SYS_PROCESS_VM_WRITEV, addr, b) < len(b) {
		t.badAddress(addr)
	}
}

func (t *Thread) badAddress(addr uint64) {
	panic(Error{fmt.Errorf("system call %d has the bad address %#x", int64(t.Regs.Orig_rax), addr)})
}

// ReadString reads a string that ends with a zero byte, or its beginning.
func (t *Thread) ReadString(addr uint64) string {
	b := make([]byte, 256)
	text, _, _ := bytes.Cut(b[:t.TryRead(addr, b)], []byte{0})
	return string(text)
}

// Bytes returns the memory of values, which must contain no pointers.
func Bytes[T any](values []T) []byte {
	size := len(values) * int(unsafe.Sizeof(*new(T)))
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), size)
}

// LoadAll reads an array from the memory of a thread.
func LoadAll[T any](t *Thread, addr uint64, count int) []T {
	values := make([]T, count)
	t.Read(addr, Bytes(values))
	return values
}

// Load reads a value from the memory of a thread.
func Load[T any](t *Thread, addr uint64) T { return LoadAll[T](t, addr, 1)[0] }

// Store writes values to the memory of a thread; see [Thread.Write].
func Store[T any](t *Thread, addr uint64, values ...T) { t.Write(addr, Bytes(values)) }
