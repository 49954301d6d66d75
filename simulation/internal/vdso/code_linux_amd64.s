#include "go_asm.h"
#include "textflag.h"

// These functions follow the calling convention of C, and run only as copies in other processes.
// Each finds the shared page from its own address, and calls no other function.

// READ leaves the clock with the ID in R9 as seconds in AX, and nanoseconds in DX. It jumps to slow
// if the thread has used up its readings.
#define READ(self) \
	LEAQ self(SB), R8 \
	ORQ  $(const_pageSize-1), R8 \
	INCQ R8 \
	DECQ Shared_Readings(R8) \
	JMI  slow \
	ADDQ $const_ReadingCost, Shared_Elapsed(R8) \
	MOVQ Shared_Elapsed(R8), AX \
	ADDQ Shared_Clocks(R8)(R9*8), AX \
	XORL DX, DX \
	MOVL $1000000000, CX \
	DIVQ CX

// int clock_gettime(clockid_t id, struct timespec *now)
TEXT ·clockGettime(SB), NOSPLIT|NOFRAME, $0-0
	MOVL DI, R9
	CMPQ R9, $const_ClockCount
	JCC  slow
	READ(·clockGettime)
	MOVQ AX, 0(SI)
	MOVQ DX, 8(SI)
	XORL AX, AX
	RET

slow:
	MOVL $228, AX
	SYSCALL
	RET

// int gettimeofday(struct timeval *now, struct timezone *zone)
TEXT ·gettimeofday(SB), NOSPLIT|NOFRAME, $0-0
	TESTQ DI, DI
	JEQ   slow
	TESTQ SI, SI
	JNE   slow
	XORL  R9, R9
	READ(·gettimeofday)
	MOVQ  AX, 0(DI)
	MOVQ  DX, AX
	XORL  DX, DX
	MOVL  $1000, CX
	DIVQ  CX
	MOVQ  AX, 8(DI)
	XORL  AX, AX
	RET

slow:
	MOVL $96, AX
	SYSCALL
	RET

// time_t time(time_t *now)
TEXT ·seconds(SB), NOSPLIT|NOFRAME, $0-0
	XORL  R9, R9
	READ(·seconds)
	TESTQ DI, DI
	JEQ   done
	MOVQ  AX, 0(DI)

done:
	RET

slow:
	MOVL $201, AX
	SYSCALL
	RET

// func entries() (clock, day, second *[functionSize]byte)
TEXT ·entries(SB), NOSPLIT, $0-24
	LEAQ ·clockGettime(SB), AX
	MOVQ AX, clock+0(FP)
	LEAQ ·gettimeofday(SB), AX
	MOVQ AX, day+8(FP)
	LEAQ ·seconds(SB), AX
	MOVQ AX, second+16(FP)
	RET
