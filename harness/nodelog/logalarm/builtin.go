package logalarm

import (
	"bytes"
	"regexp"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// Panic begins the first line of a panic of Go. The message follows.
const Panic = "panic: "

// RuntimeError begins the panics that Go itself raises. Their text does not say what failed.
const RuntimeError = Panic + "runtime error: "

// These expressions match the reports of sanitizers; each report has exactly one matching line.
// They leave out leaks of memory and threads, which are reported only at exit. They also leave out
// lock order inversions, which need not lead to a deadlock.
var (
	addressError = regexp.MustCompile(`==\d+==(WARNING: MemorySanitizer: use-of-uninitialized-value|` +
		`ERROR: (HW)?AddressSanitizer: (attempting |unknown-crash|negative-size-param|invalid-free|` +
		`[a-z-]+-(buffer-overflow|buffer-underflow|use-after-[a-z]+|param-overlap|mismatch)|` +
		`use-after-poison|(container|intra-object)-overflow|initialization-order-fiasco|` +
		`invalid-pointer-pair|allocation-tail-overwritten))`)
	threadRace  = regexp.MustCompile(`WARNING: ThreadSanitizer: data race`)
	threadError = regexp.MustCompile(`WARNING: ThreadSanitizer: heap-use-after-free`)
	// sanitizerCrash matches the remaining errors of sanitizers. They report a signal or a lack of
	// memory, which would also end a program without a sanitizer. A fault may explain them: a program
	// may abort when its disk is broken.
	sanitizerCrash = regexp.MustCompile(
		`==\d+== ?ERROR: ((HW)?Address|Memory|Thread|UndefinedBehavior)Sanitizer: `)
	// undefinedBehaviour matches a report of UBSan. Interpreters and Go print "runtime error" too, so
	// the line must either name a C or C++ source file, or contain a known UBSan message.
	undefinedBehaviour = regexp.MustCompile(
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

// goRace matches the first line of a report of Go's race detector.
var goRace = regexp.MustCompile(`WARNING: DATA RACE`)

// loggedPanic is the name of the pattern for a Go panic that does not begin a line of its own. The
// process may have recovered from it.
const loggedPanic = "go-panic-logged"

var (
	// goPanic matches a panic that net/http or a middleware recovered, and an error of Go's runtime.
	goPanic = regexp.MustCompile(`http2?: panic serving |\bpanic recovered\b|` +
		`\b[Rr]ecovered from (a )?panic\b|` + RuntimeError)
	// A line with panicWord reports a panic only if it comes with a stack trace. traceStart matches
	// the start of a trace, and panicFrame the frame of a panic in a trace that is quoted in one line.
	panicWord  = regexp.MustCompile(`(?i)\bpanic\b`)
	traceStart = regexp.MustCompile(`goroutine \d+ [^\[]*\[running`)
	panicFrame = regexp.MustCompile(`\\n(panic\(\{0x|runtime\.gopanic\b)`)
)

// RustPanic is the name of the pattern for a panic of Rust.
const RustPanic = "rust-panic"

// rustPanic matches the first line of a panic of Rust, which ends only its thread. A logger may
// leave out the thread. The last two forms are those of the crates tracing-panic and tokio.
var rustPanic = regexp.MustCompile(`^thread '.*'( \(\d+\))? panicked at |` +
	`(thread '[^']*'( \(\d+\))? )?panicked at ('|\S+\.rs:\d+)|` +
	`\bpanic\.payload"?[:=]|\bJoinError::Panic\(`)

// javaException matches the first line of an uncaught exception of Java. The JVM normally prints
// "Exception in thread". It prints the form with UncaughtExceptionHandler if that fails, as when
// its memory is full. Handlers of applications print "Uncaught exception in thread".
var javaException = regexp.MustCompile(
	`\bException(: \S+ thrown from the UncaughtExceptionHandler)? in thread "|` +
		`\bUncaught exception in thread ['"]`)

// FatalSignal is the name of the pattern for a signal that crashed a process of a node.
const FatalSignal = "fatal-signal"

// reportPatterns names the patterns for reports of several lines. Only a [Stream] can find them.
var reportPatterns = map[logrecord.Kind]string{
	logrecord.PythonThread: "python-exception", logrecord.ErlangProcess: "erlang-crash"}

// builtIn returns the patterns that apply to every system.
func builtIn() []Pattern {
	isUndefined := matches(" runtime error: ", undefinedBehaviour)
	return []Pattern{
		{"go-panic", class.NodePanicked, Crash, withPrefix(Panic)},
		{"go-fatal", class.NodeCrashed, Crash, withPrefix("fatal error: ")},
		{loggedPanic, class.NodePanicked, UnlessStopping, findLoggedPanic},
		{"go-race", class.DataRace, Certain, startingAt("DATA RACE", goRace)},
		{"asan", class.MemoryError, Certain, wholeLine(matches("Sanitizer: ", addressError))},
		{"tsan-race", class.DataRace, Certain, startingAt("Sanitizer: ", threadRace)},
		{"tsan-memory", class.MemoryError, Certain, startingAt("Sanitizer: ", threadError)},
		{"ubsan", class.UndefinedBehaviour, Certain, wholeLine(func(line []byte) bool {
			return isUndefined(line) && !matches(" runtime error: ", wellDefined)(line)
		})},
		{"sanitizer-crash", class.NodeCrashed, UnlessStopping, wholeLine(func(line []byte) bool {
			return matches("Sanitizer: ", sanitizerCrash)(line) && !addressError.Match(line)
		})},
		{RustPanic, class.NodePanicked, UnlessStopping, startingAt("anic", rustPanic)},
		{"java-exception", class.UncaughtException, UnlessStopping,
			startingAt(" in thread ", javaException)},
		{reportPatterns[logrecord.PythonThread], class.UncaughtException, UnlessStopping, nil},
		{reportPatterns[logrecord.ErlangProcess], class.UncaughtException, UnlessStopping, nil},
		// Stores assert that their writes to disk succeed.
		{"antithesis", class.AssertionFailed, UnlessDamaged, wholeLine(func(line []byte) bool {
			return antithesis.Parse(line).Failed()
		})},
		{FatalSignal, class.NodeCrashed, UnlessStopping, func(line []byte) []byte {
			_, report := childcrash.Find(line)
			return report
		}},
	}
}

// findLoggedPanic is the finder of [loggedPanic].
func findLoggedPanic(line []byte) []byte {
	// A line that begins with "panic: ", even after indentation, belongs to a real crash, which the
	// pattern go-panic reports.
	if !mentionsPanic(line) || bytes.HasPrefix(bytes.TrimSpace(line), []byte(Panic)) {
		return nil
	}
	if text := startingAt("panic", goPanic)(line); text != nil {
		return text
	}
	if panicFrame.Match(line) || panicWord.Match(line) && traceStart.Match(line) {
		return line
	}
	return nil
}

// mentionsPanic is a fast test that is true of every line with [panicWord] in a usual spelling.
func mentionsPanic(line []byte) bool {
	return bytes.Contains(line, []byte("anic")) || bytes.Contains(line, []byte("PANIC"))
}

// wholeLine returns a finder for the lines for which isAlarm is true.
func wholeLine(isAlarm func(line []byte) bool) finder {
	return func(line []byte) []byte {
		if isAlarm(line) {
			return line
		}
		return nil
	}
}

// withPrefix returns a finder for the lines that begin with prefix.
func withPrefix(prefix string) finder {
	return wholeLine(func(line []byte) bool { return bytes.HasPrefix(line, []byte(prefix)) })
}

// startingAt returns a finder for a report that begins with a match of expr anywhere in a line.
// Colour codes are ignored. text is a substring of every match, and serves as a fast prefilter.
func startingAt(text string, expr *regexp.Regexp) finder {
	return func(line []byte) []byte {
		if !bytes.Contains(line, []byte(text)) {
			return nil
		}
		line = []byte(tail.WithoutColour(string(line)))
		if at := expr.FindIndex(line); at != nil {
			return line[at[0]:]
		}
		return nil
	}
}

// matches returns a function that reports whether [startingAt] finds a report in a line.
func matches(text string, expr *regexp.Regexp) func([]byte) bool {
	find := startingAt(text, expr)
	return func(line []byte) bool { return find(line) != nil }
}
