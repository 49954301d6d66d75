package clock

import (
	"encoding/binary"

	"golang.org/x/sys/unix"
)

// breakpointAdvance is how far past a breakpoint the program counter is when the thread has stopped
// there.
const breakpointAdvance = 1

// noSyscall in Orig_rax keeps the kernel from restarting an interrupted system call in our code.
const noSyscall = ^uint64(0)

// threadState holds the registers that a call on a borrowed thread may change.
type threadState struct{ regs unix.PtraceRegs }

// save returns the state that [tracee.borrow] restores after it has run our code on the thread.
func (*tracee) save(tid int) (*threadState, error) {
	s := &threadState{}
	return s, unix.PtraceGetRegs(tid, &s.regs)
}

func (s *threadState) restore(tid int) error { return unix.PtraceSetRegs(tid, &s.regs) }

// prepareSyscall sets regs for the system call nr through the instruction at insn.
func prepareSyscall(regs *unix.PtraceRegs, insn, nr uint64, args []uint64) {
	for i, reg := range []*uint64{&regs.Rdi, &regs.Rsi, &regs.Rdx, &regs.R10, &regs.R8, &regs.R9} {
		if i < len(args) {
			*reg = args[i]
		}
	}
	regs.Rip, regs.Rax, regs.Orig_rax = insn, nr, noSyscall
}

// prepareCall sets regs and the stack for a call of fn that returns to breakpoint.
func (t *tracee) prepareCall(
	regs *unix.PtraceRegs, fn, stack, breakpoint, arg1, arg2 uint64,
) error {
	stack = stack&^15 - 8 // align to 16 bytes, then push the return address
	regs.Rip, regs.Rsp, regs.Rdi, regs.Rsi, regs.Orig_rax = fn, stack, arg1, arg2, noSyscall
	return t.write(stack, binary.LittleEndian.AppendUint64(nil, breakpoint))
}

// resultOf returns the result of a function or a system call.
func resultOf(regs *unix.PtraceRegs) uint64 { return regs.Rax }
