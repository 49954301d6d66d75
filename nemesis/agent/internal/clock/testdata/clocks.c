// A program whose clocks the tests skew. Its argument says what it does:
//
//	read       for each line of its input, prints the wall clock in nanoseconds by clock_gettime,
//	           by gettimeofday and by time
//	sleep      sleeps for a second, and prints how many nanoseconds that took
//	vectors    keeps values in scalable vector registers until its input ends (arm64)
//	streaming  does the same in streaming mode
//
// It first prints "ready", or "unsupported" if the processor lacks the registers.

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/time.h>
#include <time.h>

static void fail(const char *why) {
	fprintf(stderr, "%s\n", why);
	exit(3);
}

static long long now(clockid_t clock) {
	struct timespec ts;
	if (clock_gettime(clock, &ts) != 0 || ts.tv_nsec < 0 || ts.tv_nsec >= 1000000000)
		fail("clock_gettime failed");
	return ts.tv_sec * 1000000000LL + ts.tv_nsec;
}

static void read_clocks(void) {
	puts("ready");
	while (getchar() != EOF) {
		struct timespec ts;
		if (clock_gettime(1000, &ts) == 0 || errno != EINVAL)
			fail("a clock that does not exist was read");
		now(CLOCK_THREAD_CPUTIME_ID); // the vDSO makes a system call for it
		struct timeval tv;
		if (gettimeofday(&tv, NULL) != 0)
			fail("gettimeofday failed");
		printf("%lld %lld %lld\n", now(CLOCK_REALTIME), tv.tv_sec * 1000000000LL + tv.tv_usec * 1000,
		       time(NULL) * 1000000000LL);
	}
}

static void sleep_once(void) {
	long long begin = now(CLOCK_MONOTONIC);
	puts("ready");
	if (nanosleep(&(struct timespec){.tv_sec = 1}, NULL) != 0)
		fail("the sleep was interrupted");
	printf("%lld\n", now(CLOCK_MONOTONIC) - begin);
	while (getchar() != EOF)
		continue;
}

#ifdef __aarch64__
static volatile int started, ended;

static void *await_end(void *unused) {
	while (!started)
		continue;
	puts("ready");
	while (getchar() != EOF)
		continue;
	ended = 1;
	return unused;
}

// keep_vectors sets a predicate register, which every system call clears, and checks it at the end.
static void keep_vectors(int streaming) {
	const unsigned long sve = 1UL << 22, sme = 1UL << 23;
	if (!(streaming ? getauxval(AT_HWCAP2) & sme : getauxval(AT_HWCAP) & sve)) {
		puts("unsupported");
		return;
	}
	pthread_t thread;
	if (pthread_create(&thread, NULL, await_end, NULL) != 0)
		fail("pthread_create failed");
	long active;
	__asm__ volatile(".arch_extension sve\n"
	                 "	cbz %w[streaming], 1f\n"
	                 "	.inst 0xd503437f\n" // smstart sm
	                 "1:	ptrue p0.b\n"
	                 "	mov w9, #1\n"
	                 "	str w9, [%[started]]\n"
	                 "2:	ldr w9, [%[ended]]\n"
	                 "	cbz w9, 2b\n"
	                 "	cntp %[active], p0, p0.b\n"
	                 "	cbz %w[streaming], 3f\n"
	                 "	.inst 0xd503427f\n" // smstop sm
	                 "3:\n"
	                 : [active] "=&r"(active)
	                 : [started] "r"(&started), [ended] "r"(&ended), [streaming] "r"(streaming)
	                 : "x9", "memory");
	if (active == 0)
		fail("the vector registers were cleared");
}
#endif

int main(int argc, char **argv) {
	setvbuf(stdout, NULL, _IOLBF, 0);
	const char *role = argc == 2 ? argv[1] : "";
	if (strcmp(role, "read") == 0)
		read_clocks();
	else if (strcmp(role, "sleep") == 0)
		sleep_once();
#ifdef __aarch64__
	else if (strcmp(role, "vectors") == 0 || strcmp(role, "streaming") == 0)
		keep_vectors(strcmp(role, "streaming") == 0);
#endif
	else
		fail("unknown argument");
	return 0;
}
