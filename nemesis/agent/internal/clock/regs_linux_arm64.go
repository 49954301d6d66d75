package clock

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// breakpointAdvance is how far past a breakpoint the program counter is when the thread has stopped
// there.
const breakpointAdvance = 0

// The register sets of the scalable vector extension, in normal and in streaming mode.
const (
	regsetSVE          = 0x405 // NT_ARM_SVE
	regsetStreamingSVE = 0x40b // NT_ARM_SSVE
)

// threadState holds the registers that a call on a borrowed thread may change.
type threadState struct {
	regs unix.PtraceRegs
	// vectors holds the scalable vector registers that are in use, by register set. Every system
	// call clears them except for their low 128 bits, and the thread does not expect our calls.
	vectors map[int][]byte
}

// save returns the state that [tracee.borrow] restores after it has run our code on the thread. The
// thread's signals must be masked.
func (t *tracee) save(tid int) (*threadState, error) {
	s := &threadState{vectors: map[int][]byte{}}
	if err := unix.PtraceGetRegs(tid, &s.regs); err != nil {
		return nil, err
	}
	if err := t.keepDeadline(tid, &s.regs); err != nil {
		return nil, fmt.Errorf("restart its sleep: %w", err)
	}
	for _, set := range []int{regsetSVE, regsetStreamingSVE} {
		vectors, err := readVectors(tid, set)
		if err != nil {
			return nil, fmt.Errorf("read its vector registers: %w", err)
		}
		if vectors != nil {
			s.vectors[set] = vectors
		}
	}
	return s, nil
}

func (s *threadState) restore(tid int) error {
	err := unix.PtraceSetRegs(tid, &s.regs)
	for set, vectors := range s.vectors {
		err = errors.Join(err, regset(unix.PTRACE_SETREGSET, tid, set, vectors))
	}
	return err
}

// keepDeadline updates regs so that an interrupted sleep ends when it would have ended.
//
// A thread that was stopped in a sleep shows the registers from before its system call. If it
// resumes directly, the kernel replaces the call with restart_syscall, which knows the deadline. If
// it runs our code first, it repeats the original call and sleeps for the whole time again. So
// keepDeadline lets the thread enter restart_syscall, interrupts it at once, and saves those
// registers.
func (t *tracee) keepDeadline(tid int, regs *unix.PtraceRegs) error {
	sleeps := []uint64{unix.SYS_NANOSLEEP, unix.SYS_CLOCK_NANOSLEEP, unix.SYS_FUTEX}
	if !slices.Contains(sleeps, regs.Regs[8]) {
		return nil
	}
	at := regs.Pc
	if insn, err := t.read(at, len(syscallInsn)); err != nil || string(insn) != syscallInsn {
		return err
	}
	enter := func(tid int) error { return unix.PtraceSyscall(tid, 0) }
	if err := t.stepUntil(tid, enter, func(r unix.PtraceRegs) bool { return r.Pc != at }); err != nil {
		return err
	}
	if err := unix.PtraceInterrupt(tid); err != nil {
		return err
	}
	return t.stepUntil(tid, resumeThread, func(r unix.PtraceRegs) bool {
		*regs = r
		return true
	})
}

// readVectors returns a set of scalable vector registers, or nil if the thread does not use it.
func readVectors(tid, set int) ([]byte, error) {
	const (
		headerSize = 16 // of struct user_sve_header, which starts with the size of the set
		offFlags   = 12
		scalable   = 1 // SVE_PT_REGS_SVE
	)
	header := make([]byte, headerSize)
	err := regset(unix.PTRACE_GETREGSET, tid, set, header)
	if errors.Is(err, unix.EINVAL) {
		return nil, nil // the CPU or the kernel has no such registers
	}
	size := binary.LittleEndian.Uint32(header)
	if err != nil || header[offFlags]&scalable == 0 || size <= headerSize {
		return nil, err
	}
	vectors := make([]byte, size)
	return vectors, regset(unix.PTRACE_GETREGSET, tid, set, vectors)
}

// regset reads or writes a register set of a thread.
func regset(request, tid, set int, data []byte) error {
	iov := unix.Iovec{Base: &data[0], Len: uint64(len(data))}
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, uintptr(request), uintptr(tid), uintptr(set),
		uintptr(unsafe.Pointer(&iov)), 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

// prepareSyscall sets regs for the system call nr through the instruction at insn. The kernel does
// not restart an interrupted call there, because the program counter has changed.
func prepareSyscall(regs *unix.PtraceRegs, insn, nr uint64, args []uint64) {
	copy(regs.Regs[:], args)
	regs.Regs[8] = nr
	continueAt(regs, insn)
}

// prepareCall sets regs for a call of fn that returns to breakpoint. The thread runs the call
// instruction before breakpoint, because a guarded control stack allows no return without a call.
func (*tracee) prepareCall(regs *unix.PtraceRegs, fn, stack, breakpoint, arg1, arg2 uint64) error {
	regs.Regs[0], regs.Regs[1], regs.Regs[16], regs.Sp = arg1, arg2, fn, stack&^15
	continueAt(regs, breakpoint-insnAlign)
	return nil
}

// continueAt sets the program counter. A thread that has stopped right after an indirect branch
// would expect a landing pad there, so continueAt clears the record of that branch.
func continueAt(regs *unix.PtraceRegs, pc uint64) {
	const branchType = 3 << 10 // PSTATE.BTYPE
	regs.Pc = pc
	regs.Pstate &^= branchType
}

// resultOf returns the result of a function or a system call.
func resultOf(regs *unix.PtraceRegs) uint64 { return regs.Regs[0] }
