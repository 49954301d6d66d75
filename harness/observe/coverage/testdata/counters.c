// The raw profiles in this directory come from this program. It was built with
//
//	clang -fprofile-instr-generate -mllvm -runtime-counter-relocation counters.c
//
// and ran once, with LLVM_PROFILE_FILE=%c.profraw. Its three counters are then 1, 7 and 7.
#include <signal.h>

static volatile int value;

static void put(void) { value++; }

int main(void) {
	for (int i = 0; i < 7; i++)
		put();
	raise(SIGKILL);
}
