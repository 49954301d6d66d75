package alarm

import (
	"bytes"
	"regexp"

	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/tail"
)

// Panic begins the first line of a panic of Go. The message follows.
const Panic = "panic: "

// RuntimeError begins the panics that Go itself raises. Their text does not say what failed.
const RuntimeError = Panic + "runtime error: "

// The reports of sanitizers. Each report has exactly one such line. Leaks of memory and threads are
// left out, since they are reported only at exit, and so are inversions of the order of locks,
// since they need not lead to a deadlock.
var (
	addressError = regexp.MustCompile(`==\d+==(WARNING: MemorySanitizer: use-of-uninitialized-value|` +
		`ERROR: (HW)?AddressSanitizer: (attempting |unknown-crash|negative-size-param|invalid-free|` +
		`[a-z-]+-(buffer-overflow|buffer-underflow|use-after-[a-z]+|param-overlap|mismatch)|` +
		`use-after-poison|(container|intra-object)-overflow|initialization-order-fiasco|` +
		`invalid-pointer-pair|allocation-tail-overwritten))`)
	threadRace  = regexp.MustCompile(`^WARNING: ThreadSanitizer: data race`)
	threadError = regexp.MustCompile(`^WARNING: ThreadSanitizer: heap-use-after-free`)
	// Any other error is a signal or a lack of memory, which also ends a program without a sanitizer.
	// A program may abort when its disk is broken.
	sanitizerCrash = regexp.MustCompile(
		`==\d+== ?ERROR: ((HW)?Address|Memory|Thread|UndefinedBehavior)Sanitizer: `)
	// Interpreters and Go print "runtime error" too. So the place must be a file of C or C++, or the
	// message must be one of UBSan, whose place may also be a standard header or an address.
	undefined = regexp.MustCompile(
		`^\S+\.(?i:c|cc|cpp|cxx|h|hh|hpp|hxx|inc|inl|ipp|tcc):\d+(:\d+)?: runtime error: |` +
			`^\S*/c\+\+/\S+:\d+(:\d+)?: runtime error: |` +
			`(:\d+|<unknown>|0x[0-9a-f]+\)?): runtime error: (` + undefinedMessages + `)`)
	// Clang's sanitizer can also report arithmetic that is well defined.
	wellDefined = regexp.MustCompile(`runtime error: (unsigned integer overflow|implicit conversion|` +
		`(negation|left shift) of .* cannot be represented in type .*'unsigned )`)
)

// undefinedMessages matches the messages of UBSan, except for "division by zero", which
// interpreters print too. Most of the messages quote a type.
const undefinedMessages = `.*(out of bounds for|represented in|(pointer|object|values) of|` +
	`valid value for|0x[0-9a-f]+ for|-bit|incorrect function) type '|` +
	`execution reached (the end of a value-returning|an unreachable)|shift exponent -|` +
	`left shift of negative value|variable length array bound|passing zero to |` +
	`null pointer (passed as argument|returned from function)|applying (non-)?zero offset|` +
	`.* 0x[0-9a-f]+ overflowed to 0x`

// rustPanic matches the first line of a panic of Rust, which ends only its thread.
var rustPanic = regexp.MustCompile(`^thread '.*'( \(\d+\))? panicked at `)

// javaException matches the first line of an uncaught exception of Java. The JVM prints the second
// form if it cannot print the first, as when its memory is full.
var javaException = regexp.MustCompile(
	`^Exception(: \S+ thrown from the UncaughtExceptionHandler)? in thread "`)

// builtIn returns the patterns that apply to every system.
func builtIn() []Pattern {
	isUndefined := containing(" runtime error: ", undefined)
	return []Pattern{
		{"go-panic", class.NodePanicked, Crash, beginning(Panic)},
		{"go-fatal", class.NodeCrashed, Crash, beginning("fatal error: ")},
		{"go-race", class.DataRace, Certain, beginning("WARNING: DATA RACE")},
		{"asan", class.MemoryError, Certain, containing("Sanitizer: ", addressError)},
		{"tsan-race", class.DataRace, Certain, containing("Sanitizer: ", threadRace)},
		{"tsan-memory", class.MemoryError, Certain, containing("Sanitizer: ", threadError)},
		{"ubsan", class.UndefinedBehaviour, Certain, func(line []byte) bool {
			return isUndefined(line) && !containing(" runtime error: ", wellDefined)(line)
		}},
		{"sanitizer-crash", class.NodeCrashed, UnlessStopping, func(line []byte) bool {
			return containing("Sanitizer: ", sanitizerCrash)(line) && !addressError.Match(line)
		}},
		{"rust-panic", class.NodePanicked, UnlessStopping, containing(" panicked at ", rustPanic)},
		{"java-exception", class.UncaughtException, UnlessStopping,
			containing(`in thread "`, javaException)},
		// Stores assert that their writes to disk succeed.
		{"antithesis", class.AssertionFailed, UnlessDamaged, func(line []byte) bool {
			_, failed := failedAssertion(line)
			return failed
		}},
	}
}

// beginning returns a function that reports whether a line begins with prefix.
func beginning(prefix string) func([]byte) bool {
	return func(line []byte) bool { return bytes.HasPrefix(line, []byte(prefix)) }
}

// containing returns a function that reports whether a line matches expr, apart from its colours.
// Every match contains text, and looking for text first is much faster.
func containing(text string, expr *regexp.Regexp) func([]byte) bool {
	return func(line []byte) bool {
		return bytes.Contains(line, []byte(text)) && expr.MatchString(tail.WithoutColour(string(line)))
	}
}
