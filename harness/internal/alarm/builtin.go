package alarm

import (
	"bytes"
	"regexp"
)

// RuntimeError begins the panics that Go itself raises. Their text does not say what failed.
const RuntimeError = "panic: runtime error: "

// The classes of findings that several patterns share.
const (
	panicked    = "node panicked"
	crashed     = "node crashed"
	dataRace    = "data race"
	memoryError = "memory error"
)

// The reports of sanitizers. Each report has exactly one such line. Leaks of memory and threads are
// left out, since they are reported only at exit, and so are inversions of the order of locks,
// since they need not lead to a deadlock.
var (
	addressError = regexp.MustCompile(`==\d+==ERROR: AddressSanitizer: (attempting |unknown-crash|` +
		`negative-size-param|[a-z-]+-(buffer-overflow|buffer-underflow|use-after-[a-z]+|` +
		`param-overlap|mismatch)|use-after-poison|container-overflow|initialization-order-fiasco)`)
	threadRace  = regexp.MustCompile(`^WARNING: ThreadSanitizer: data race`)
	threadError = regexp.MustCompile(`^WARNING: ThreadSanitizer: heap-use-after-free`)
	// Any other error is a signal or a lack of memory, which also ends a program without a sanitizer.
	// A program may abort when its disk is broken.
	sanitizerCrash = regexp.MustCompile(
		`==\d+== ?ERROR: (Address|Thread|UndefinedBehavior)Sanitizer: `)
	// Interpreters print "runtime error" too, so the place must be in a file of C or C++.
	undefined = regexp.MustCompile(
		`^\S+\.(?i:c|cc|cpp|cxx|h|hh|hpp|hxx|inc|inl|ipp|tcc):\d+(:\d+)?: runtime error: `)
	// Clang's sanitizer can also report arithmetic that is well defined.
	wellDefined = regexp.MustCompile(`runtime error: (unsigned integer overflow|implicit conversion)`)
)

// rustPanic matches the first line of a panic of Rust, which ends only its thread.
var rustPanic = regexp.MustCompile(`^thread '.*'( \(\d+\))? panicked at `)

// builtIn returns the patterns that apply to every system.
func builtIn() []Pattern {
	isUndefined := containing(": runtime error: ", undefined)
	return []Pattern{
		{"go-panic", panicked, Crash, beginning("panic: ")},
		{"go-fatal", crashed, Crash, beginning("fatal error: ")},
		{"go-race", dataRace, Certain, beginning("WARNING: DATA RACE")},
		{"asan", memoryError, Certain, containing("Sanitizer: ", addressError)},
		{"tsan-race", dataRace, Certain, threadRace.Match},
		{"tsan-memory", memoryError, Certain, threadError.Match},
		{"ubsan", "undefined behaviour", Certain, func(line []byte) bool {
			return isUndefined(line) && !wellDefined.Match(line)
		}},
		{"sanitizer-crash", crashed, UnlessStopping, func(line []byte) bool {
			return containing("Sanitizer: ", sanitizerCrash)(line) && !addressError.Match(line)
		}},
		{"rust-panic", panicked, UnlessStopping, containing(" panicked at ", rustPanic)},
		{"java-exception", "uncaught exception", UnlessStopping, beginning(`Exception in thread "`)},
		// Stores assert that their writes to disk succeed.
		{"antithesis", "assertion failed", UnlessDamaged, func(line []byte) bool {
			_, failed := failedAssertion(line)
			return failed
		}},
	}
}

// beginning returns a function that reports whether a line begins with prefix.
func beginning(prefix string) func([]byte) bool {
	return func(line []byte) bool { return bytes.HasPrefix(line, []byte(prefix)) }
}

// containing returns a function that reports whether a line matches expr. Every match contains
// text, and looking for text first is much faster.
func containing(text string, expr *regexp.Regexp) func([]byte) bool {
	return func(line []byte) bool { return bytes.Contains(line, []byte(text)) && expr.Match(line) }
}
