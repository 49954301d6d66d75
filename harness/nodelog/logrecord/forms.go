package logrecord

import "regexp"

// Kind says what a record reports.
type Kind uint8

// The kinds of records.
const (
	// Logged is a message of a logger, with the level of a warning or an error.
	Logged Kind = iota
	// GoRuntimeError is a panic that Go itself raised. Its text does not say what failed.
	GoRuntimeError
	// PythonThread is an exception that ended a thread, a task or a child process of Python.
	PythonThread
	// ErlangProcess is the crash of a process inside Erlang's virtual machine.
	ErlangProcess
	// Traceback is any other exception of Python. The program may have handled it.
	Traceback
	// Abort is what a runtime prints before it raises SIGABRT.
	Abort
	// LastWords is what a program prints before it ends itself in any way.
	LastWords
	// Signal is the report of a signal handler. The reason for the signal may precede it.
	Signal
)

// form describes one format of records. Its expressions yield the text of their submatches.
type form struct {
	kind Kind
	// first matches the first line, and gives the message. keyword is a part of every match, and is
	// much faster to search for. A form without a keyword is that of a logger.
	keyword string
	first   *regexp.Regexp
	// levels are the levels that the first line of a logger may have.
	levels []Level
	// detail matches the rest of the message. It is applied to the previous line, a newline and the
	// current line. If detailOnly is set, it replaces the message of the first line.
	detail     *regexp.Regexp
	detailOnly bool
	// orderly matches the details that report no failure.
	orderly *regexp.Regexp
	// lostNode matches the text from the start of a detail on, if it reports only that another node
	// is unreachable. undecided matches such a text if that depends on the next line.
	lostNode, undecided *regexp.Regexp
	// frame matches a call in the stack trace, and library the calls that are not the program's own.
	// If framesAfter or framesEnd is set, only the calls between their matches count.
	frame, library, framesAfter, framesEnd *regexp.Regexp
	// topFrameLast says that the stack trace ends with its top frame, and precedes the detail.
	topFrameLast bool
	// chained matches a line after which another trace and detail replace the earlier ones.
	chained *regexp.Regexp
	// Some runtimes report one event twice. isRepeated marks the form of the first report, and
	// isRepeat that of the second, which then gets no message.
	isRepeated, isRepeat bool
}

var re = regexp.MustCompile

var (
	goFrame   = re(`^([\w./-]+\.\S+)\([^()]*\)\s*$`)
	goLibrary = re(`^runtime\.`)
	// nativeFrame matches a call as glog, gdb, the sanitizers, ClickHouse and backtrace(3) print it.
	nativeFrame = re(`(?:@ +0x[0-9a-f]+ +(?:\d+ +)?|#\d+ +0x[0-9a-f]+ in )([\w:~]+)|` +
		`\b\d+\. (?:\S+: )?([\w:~]+).* @ 0x|\((\w+)\+0x[0-9a-f]+\) ?\[0x`)
	nativeLibrary = re(`^(_[^Z]|std::|google::|absl::|(gsignal|raise|abort|pthread_kill)$)|` +
		`(?i:signal_?handler|stack_?trace|backtrace)`)
)

// forms is the table of all records. The first form that matches a line applies.
var forms = []*form{
	// After a handler has panicked again, the stack trace begins with the calls of that handler.
	{kind: GoRuntimeError, keyword: "[recovered", first: re(`^panic: (runtime error: .*)`),
		frame: goFrame, library: goLibrary, framesAfter: re(`^panic\(`)},
	{kind: GoRuntimeError, keyword: "panic: ", first: re(`^panic: (runtime error: .*)`),
		frame: goFrame, library: goLibrary},

	python(PythonThread, "Exception in thread ", `(Exception in thread [^"].*:)$`),
	python(PythonThread, " in thread started by",
		`(?:Exception ignored|Unhandled exception) in thread started by`),
	python(PythonThread, "Task exception ", `(Task exception was never retrieved)$`),
	python(PythonThread, "Process ", `^Process \S+:$`),
	python(Traceback, "Traceback (", `^Traceback \(most recent call last\):$`),

	erlang(form{keyword: " terminating", isRepeated: true,
		first: re(`(?:\*\* )?(?:Generic server|State machine) .* terminating`)}),
	erlang(form{keyword: "Error in process <", first: re(`Error in process <.* with exit value:`)}),
	erlang(form{keyword: "crasher:", isRepeat: true,
		first: re(` ?\bcrasher:( initial call: |$)??`)}),
	elixir(" terminating", `\b(?:GenServer|Task|gen_statem) \S+ (?:started from \S+ )?terminating$`),
	elixir(" raised an exception", `Process .*#PID<.* raised an exception$`),
	{kind: LastWords, keyword: " do_boot (", first: re(`^(init terminating in do_boot) \(\{*(\w+)`),
		frame: re(`\[\{(\w+),(\w+),\d`)},
	{kind: LastWords, keyword: "Kernel pid ", first: re(`^(Kernel pid terminated) \(\w+\) \((.*)\)`)},

	{kind: Abort, keyword: "terminat", detail: re(`\n\s+what\(\): +(.*)`),
		first: re(`terminate called after throwing an instance of '(.*)'|` +
			`terminating (?:with|due to) uncaught exception of type (.*)`)},
	{kind: Abort, keyword: "(): ", first: re(`^((?:free|malloc|realloc|munmap_chunk)\(\): .*)`)},
	{kind: Abort, keyword: "corrupt", first: re(`^((?:double free or corruption|corrupted) .*)`)},
	{kind: Abort, keyword: " detected ***", first: re(`^\*\*\* (.* detected) \*\*\*`)},
	{kind: Abort, keyword: "pure virtual ", first: re(`^(pure virtual .*)`), isRepeated: true},
	{kind: Abort, keyword: "terminate ", first: re(`^(terminate called with.*)`), isRepeat: true},
	{kind: Abort, keyword: "memory allocation ", first: re(`^(memory allocation of .* failed)`)},
	{kind: Abort, keyword: "fatal runtime ", first: re(`^fatal runtime error: (.*)`)},

	{kind: Signal, keyword: "Fatal Python ", first: re(`^Fatal Python error: (.*)`),
		frame: re(`^  File .* in (\S+)$`)},
	{kind: Signal, keyword: "#  SIG", first: re(`^#  (SIG\w+) \(0x`), // the JVM
		frame: re(`^# [CVJj] .* ([\w:.$]+)\S*\+0x[0-9a-f]+$`)},
	{kind: Signal, keyword: "*** SIG", first: re(`\*\*\* (SIG\w+) `),
		frame: nativeFrame, library: nativeLibrary},
	{kind: Signal, levels: []Level{"", Error, Fatal}, frame: nativeFrame, library: nativeLibrary,
		first: re(`(?i)\b((?:received|caught|got) signal:? \w+)|` +
			`(?:^|[:\]>*#] +)(?:stack ?|back)trace\b|Short fault info|#{20}`)},

	{kind: LastWords, levels: []Level{Fatal}, first: re(`(.+)`)},
	{kind: LastWords, levels: []Level{"", Error},
		first: re(`(.*(?:\b(?:FATAL|PANIC)\b|\b[Aa]ssertion\b.* failed|\bCheck failed: ).*)`)},
	// Erlang's logger prints the level in a line of its own.
	{kind: Logged, levels: []Level{Warn, Error}, first: re(`^=\w+ REPORT====`), detail: re(`\n(.+)`)},
	{kind: Logged, levels: []Level{Warn, Error}, first: re(`(.+)`)},
	{kind: Logged, levels: []Level{""}, first: re(`(.*(?:` + troubleWord.String() + `).*)`)},
}

// troubleWord matches a word with which a line reports trouble.
var troubleWord = re(`(?i)\b(?:err|fatal|panic|failed|cannot)\b|(?:error|exception)\b`)

// MentionsTrouble reports whether a line has a word such as "error" or "failed", at any level.
func MentionsTrouble(line string) bool { return troubleWord.MatchString(line) }

// python returns the form of an exception of Python.
func python(kind Kind, keyword, first string) *form {
	return &form{kind: kind, keyword: keyword, first: re(first), detailOnly: true, topFrameLast: true,
		detail:  re(`\n((?:[\w.<>]+\.)?\w*[a-z]\w*(?:: .*)?)$`),
		orderly: re(`^(KeyboardInterrupt|SystemExit|[\w.]*CancelledError)\b`),
		frame:   re(`^  File .*, in (\S+)$`),
		chained: re(`^(During handling of the above|The above exception was the direct cause)`)}
}

// orderlyExit matches the reasons with which a process of Erlang ends if it is told to, or if it is
// linked to another node.
var orderlyExit = re(`^(normal|shutdown|killed|no ?connection|nodedown)\b`)

// wrapper matches what OTP and Elixir put before a reason when they pass it on: the tag of a tuple
// such as {erpc,Reason}, or words with that meaning. Any other tag, such as badmatch, is a reason
// of its own, and what follows it is only data.
const wrapper = `(?:(?:(?:erpc|badrpc|exception|signal|error|'?EXIT'?),|` +
	`an exception was raised:|(?:\*\* \()?ErlangError\) Erlang error:)[\s{:]{0,20})`

var (
	wrappedLostNode = re(`^` + wrapper + `+(?:noconnection|nodedown)\b`)
	onlyWrappers    = re(`^` + wrapper + `{1,8}$`)
)

// elixir returns the form of a crash report of Elixir. Its detail is the type of an exception, or
// the first words of an exit reason. If a call has failed, the reason follows the quoted call.
func elixir(keyword, first string) *form {
	return &form{kind: ErlangProcess, keyword: keyword, first: re(first), orderly: orderlyExit,
		lostNode: wrappedLostNode, undecided: onlyWrappers,
		detail:    re(`\n\s*\*\* \((?:([A-Z][\w.]*[a-z])\)|\w+\) \{*:?(\w+(?: [a-z]+)*)[^(]*$)`),
		frame:     re(`\.exs?:\d+: (?:anonymous fn/\d+ in )?([\w.?!]+)/\d`),
		library:   re(`^(GenServer|Task|Enum|Map|Keyword|Kernel)\.`),
		framesEnd: re(`^(Last message|Function:)`)}
}

// erlang completes the form of a crash report of Erlang. The reason for a crash may contain any
// data, so its detail is only the leading tag, and NAME if {error,NAME} follows that tag.
func erlang(f form) *form {
	f.kind = ErlangProcess
	f.detail = re(`(?:(?:for termination ==?|\. Reason:|exit value:)\s+(?:\*\* +)?` +
		`(?:error:|exit:|throw:)?|, (?:error|exit|throw): |exception (?:error|exit|throw): )[{\[]*` +
		`(?:((?:an|bad|no|undefined)(?: [a-z]+)+?)(?: value| matching|:| *$)|` +
		`([^\s,.{}\[\]*]+)(?:,\{error,(\w+))?)`)
	f.orderly, f.lostNode, f.undecided = orderlyExit, wrappedLostNode, onlyWrappers
	f.frame = re(`(?:\[|^\s*|\]\},)\{([a-z]\w*),([\w'/-]+),(?:\d+,)?(?:\[|$)|` +
		`^\s*(?:in function +|in call from )?([a-z]\w*):([\w'/-]+?)(?:/\d+ |\()`)
	f.library = re(`^(erlang|gen|gen_server|gen_statem|proc_lib|lists|maps|ets):`)
	return &f
}
