#include "textflag.h"

// The fake functions are never called here. Their code is copied into another process, where it
// replaces functions of the vDSO: it follows the calling convention of C, makes calls only through
// the page whose address replaces PAGE, and ends with END, which marks its length for copyCode.
// The layout of the page is in page_linux.go.
//
// They change only R0 to R17. A signal handler of Go reads g from R28 unless the signal arrives in
// the vDSO, and R27 belongs to the caller: so no instruction may have an operand for which the
// assembler needs R27 or a pool of constants.

#define PAGE WORD $0x63686b01; WORD $0x72616674
#define END  WORD $0x63720b0f; WORD $0x0b646e65

// XPACLRI strips the signature that the first instruction of the original may have added to the
// return address. It does nothing on a CPU without pointer authentication.
#define XPACLRI HINT $7

#define ISHLD $0x9
#define ISHST $0xa

// int clock_gettime(clockid_t clock, struct timespec *ts): reads the true clock, and
// then applies the transform that the page has for this clock, if any. It reads the generation before
// and after the true time and the transform, so that it never applies a new transform to a time read before
// the change, or a transform that is being overwritten. Barriers keep the loads in this order.
TEXT ·fakeClockGettime(SB), NOSPLIT|NOFRAME, $0-0
	XPACLRI
	SUB   $48, RSP
	STP   (R29, R30), (RSP)
	MOVD  RSP, R29
	STP   (R0, R1), 16(RSP)
again:
	ADR   page, R9
	MOVD  (R9), R9
	LDARB (R9), R10             // the generation: selects the block in use
	STP   (R9, R10), 32(RSP)
	LDP   16(RSP), (R0, R1)
	MOVD  0x08(R9), R16         // the displaced start of the original
	CALL  (R16)
	CBNZW R0, out
	MOVWU 16(RSP), R2
	CMP   $12, R2
	BHS   out                   // also for negative numbers
	MOVD  24(RSP), R1
	LDP   32(RSP), (R9, R10)
	AND   $1, R10, R3
	ADD   R3<<9, R9, R3
	ADD   R2<<5, R3, R3
	LDP   0x100(R3), (R4, R5)   // its transform: true time and shown time,
	LDP   0x110(R3), (R6, R7)   // rate from then on, and before
	LDP   (R1), (R11, R12)
	DMB   ISHLD
	MOVBU (R9), R13
	CMP   R10, R13
	BNE   again                 // changed meanwhile: either transform may be wrong for this time
	CBZ   R6, out
	MOVD  $0xca00, R13
	MOVK  $(0x3b9a<<16), R13    // 1e9
	MADD  R13, R12, R11, R11
	SUBS  R4, R11, R11
	CSEL  GE, R6, R7, R6
	SMULH R6, R11, R12
	MUL   R6, R11, R11
	EXTR  $32, R11, R12, R11
	ADD   R5, R11, R11
	SDIV  R13, R11, R12
	MSUB  R13, R11, R12, R11
	STP   (R12, R11), (R1)
out:
	LDP   (RSP), (R29, R30)
	ADD   $48, RSP
	RET
page:
	PAGE
	END

// int gettimeofday(struct timeval *tv, struct timezone *tz)
TEXT ·fakeGettimeofday(SB), NOSPLIT|NOFRAME, $0-0
	XPACLRI
	CBZ   R1, time
	MOVD  ZR, (R1)
time:
	CBZ   R0, done
	SUB   $48, RSP
	STP   (R29, R30), (RSP)
	MOVD  RSP, R29
	MOVD  R0, 16(RSP)
	MOVD  ZR, R0
	ADD   $32, RSP, R1
	ADR   page, R9
	MOVD  (R9), R9
	MOVD  0x10(R9), R16         // fakeClockGettime
	CALL  (R16)
	LDP   32(RSP), (R2, R3)
	MOVD  $1000, R4
	UDIV  R4, R3, R3
	MOVD  16(RSP), R1
	STP   (R2, R3), (R1)
	LDP   (RSP), (R29, R30)
	ADD   $48, RSP
done:
	MOVD  ZR, R0
	RET
page:
	PAGE
	END

// func codeAddrs() (clockGettime, gettimeofday uintptr)
TEXT ·codeAddrs(SB), NOSPLIT, $0-16
	MOVD $·fakeClockGettime(SB), R0
	MOVD R0, clockGettime+0(FP)
	MOVD $·fakeGettimeofday(SB), R0
	MOVD R0, gettimeofday+8(FP)
	RET

// func storeBarrier()
TEXT ·storeBarrier(SB), NOSPLIT, $0-0
	DMB ISHST
	RET
