package cause

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
)

// NamesRequest reports whether the findings of a class are about one of the store's own requests,
// whose name tells bugs apart.
func NamesRequest(name string) bool {
	return slices.Contains([]class.Class{class.ResponsesDiffer, class.StateChanged,
		class.RequestStoppedWorking, class.RefusedByFollowers, class.UnlikeReference, class.NotUnique,
		class.DidNotIncrease, class.ConditionBroken}, class.Class(name))
}

// hasMessage reports whether the findings of a class quote a line that tells bugs apart.
func hasMessage(name string) bool {
	return strings.HasPrefix(name, string(class.Logged(""))) || slices.Contains([]class.Class{
		class.NodePanicked, class.NodeCrashed, class.UncaughtException, class.AssertionFailed,
		class.MemoryError, class.UndefinedBehaviour}, class.Class(name))
}

// Finding has the fields of a check.Finding that tell failures apart.
type Finding struct {
	Class, Node  string
	Time         time.Duration
	Exit         *Exit
	Log          *LogQuote
	ClientErrors []string
	// Formerly and Request are as in check.Finding.
	Formerly []string
	Request  string
	// The remaining fields describe an outage, as in check.Outage.
	Scope     string
	Functions []string
	State     State
	Error     string
}

// Exit describes how a node's process ended. It is a copy of check.Exit, which documents the
// fields. Package check imports this package and must declare its public types itself, so the two
// cannot share one type. Callers convert between them, so the compiler keeps them identical.
type Exit struct {
	Code                     int
	OOM, Booting, CrashState bool
	Lines                    []string
}

// LogQuote is the part of a node's log that a finding quotes. It is a copy of check.LogQuote, for
// the same reason as [Exit].
type LogQuote struct {
	Number       int
	Time         time.Duration
	Line, Signal string
	Lines        []string
}

// Message is the text that distinguishes a crash, an exit, an alarm (a log line that matches an
// error pattern) or an outage from other findings of the same class.
type Message struct {
	// Pattern is the same in every run, see [Stable]. Quote is its real form in this run.
	Pattern, Quote string
	// Logged is the part of Quote that the node printed.
	Logged string
}

// WithoutError returns the pattern without the error field of a structured line.
func (m Message) WithoutError() string {
	pattern, _, _ := strings.Cut(m.Pattern, errorSeparator)
	return pattern
}

// messageIn returns the message in a line of a log.
func messageIn(line string, nodes []string) Message {
	text := Readable(line)
	return Message{Stable(line, nodes...), text, text}
}

// Message returns the state of an outage, the name of the store's own request, the signal that
// killed a child process, the message of a quoted log line, or else the zero value. nodes are the
// node names to mask.
func (f Finding) Message(nodes ...string) Message {
	switch {
	case f.State != "" && IsOutage(f.Class):
		return f.outageMessage(nodes)
	case NamesRequest(f.Class):
		return Message{Pattern: f.Request, Quote: f.Request}
	case f.Log == nil || !hasMessage(f.Class):
		return Message{}
	case f.Log.Signal != "":
		return Message{Pattern: SignalPrefix + f.Log.Signal, Quote: SignalPrefix + f.Log.Signal}
	}
	return messageIn(f.Log.Line, nodes)
}

// SignalPrefix and the name of a signal are the message of a crashed child process. The signal is
// all that the kernel and every supervisor report alike.
const SignalPrefix = "a process died of "

// Messages returns the message of each finding of a checker. The exit of a process has the message
// of the crash that caused it, or else a message that begins with [ExitPrefix].
func Messages(all []Finding, nodes []string) []Message {
	return MessagesBy((*Exit).reason, all, nodes)
}

// Gap is the line of [Exit.Lines] that separates the reason for an exit from the last lines.
const Gap = "…"

// OmittedFrames is the line of [Exit.Lines] that stands for the rest of a stack trace, after its
// first FirstFrames lines.
const OmittedFrames, FirstFrames = "\t…", 2

// frameLine matches a line of a stack trace: it is indented, or has only the name of a function.
var frameLine = regexp.MustCompile(`^(\t|  |\S+(\(.*\))?$)`)

// LastLine returns the last line that the process logged, or "". If the log ends with a stack trace
// that raftcheck has shortened, it returns the line before that trace.
func (x *Exit) LastLine() string {
	_, lines := x.splitLines()
	for n := len(lines); n > 0; n = len(lines) {
		if lines[n-1] != OmittedFrames {
			return lines[n-1]
		}
		lines = lines[:n-1]
		for i := 0; i < FirstFrames && len(lines) > 0 && frameLine.MatchString(lines[len(lines)-1]); i++ {
			lines = lines[:len(lines)-1]
		}
	}
	return ""
}

// ReasonFinder returns the reason that a process logged for its exit, and the index of its first
// line in [Exit.Lines]. The index is -1 if there is none.
type ReasonFinder func(*Exit) (text string, index int)

// reason is the current [ReasonFinder].
func (x *Exit) reason() (text string, index int) {
	lines, _ := x.splitLines()
	why, index := logrecord.WhyExited(lines, x.Code)
	if why == nil {
		return "", -1
	}
	return why.Message + why.InFrame(), index
}

// splitLines returns the lines that may hold the reason for the exit, and the last lines.
func (x *Exit) splitLines() (withReason, last []string) {
	if i := slices.Index(x.Lines, Gap); i >= 0 {
		return x.Lines[:i+1], x.Lines[i+1:]
	}
	return x.Lines, x.Lines
}

// MessagesBy is [Messages] with a given way to find the reason for an exit.
func MessagesBy(reason ReasonFinder, all []Finding, nodes []string) []Message {
	messages := make([]Message, len(all))
	crashes, exits := map[string][]int{}, map[string]int{}
	for i, f := range all {
		messages[i] = f.Message(nodes...)
		if f.Class == string(class.NodeDied) {
			exits[f.Node]++
			continue
		}
		name, _ := Of(f.Class)
		isCrashWithMessage := name == string(class.NodeCrashed) && messages[i].Pattern != ""
		if isCrashWithMessage && f.Log.Signal == "" {
			crashes[f.Node] = append(crashes[f.Node], i)
		}
	}
	for i, f := range all {
		if f.Class != string(class.NodeDied) {
			continue
		}
		var possible []Message
		for _, crash := range crashes[f.Node] {
			if all[crash].mayEndWith(f.Exit, all) {
				possible = append(possible, messages[crash])
			}
		}
		messages[i] = cmp.Or(f.Exit, &Exit{}).crashMessage(reason, possible, exits[f.Node], nodes)
		if messages[i].Pattern == "" && f.Exit != nil {
			messages[i] = f.Exit.message(nodes)
		}
		// A crash ends only one process, so later exits try the other crashes first.
		queue := crashes[f.Node]
		if k := slices.IndexFunc(queue, func(c int) bool { return messages[c] == messages[i] }); k >= 0 {
			crashes[f.Node] = slices.Concat(queue[:k], queue[k+1:], queue[k:k+1])
		}
	}
	return messages
}

// The exit codes with which runtimes end a process after a crash.
const uncaughtException, goPanic, rustPanic = 1, 2, 101

// mayEndWith reports whether the crash f may have caused the exit x. A crash with a time is that of
// a thread, which a process can survive, so the node must have exited with x.Code at once. After a
// signal, an uncaught exception or a Rust panic, the exit may take up to [SameCrashWithin].
func (f Finding) mayEndWith(x *Exit, all []Finding) bool {
	if f.Time == 0 || x == nil {
		return true
	}
	longestDelay := clockSlack
	if x.isBySignal() || x.Code == uncaughtException || x.Code == rustPanic {
		longestDelay = SameCrashWithin
	}
	return slices.ContainsFunc(all, func(o Finding) bool {
		isSoonAfter := f.Time-clockSlack <= o.Time && o.Time <= f.Time+longestDelay
		return o.Node == f.Node && o.Exit != nil && o.Exit.Code == x.Code && isSoonAfter
	})
}

// SameCrashWithin is the longest time between two signs of one crash. A process may print a stack
// trace or dump its core in between.
const SameCrashWithin = 5 * time.Second

func (x *Exit) isBySignal() bool {
	const maxSignal = 64
	return x.Code < 0 || x.Code > 128 && x.Code <= 128+maxSignal
}

// crashMessage returns the message of the crash that caused an exit, or the zero value. crashes are
// the crash messages in the node's log, the likeliest first, and exits is how often it exited.
func (x *Exit) crashMessage(
	reason ReasonFinder, crashes []Message, exits int, nodes []string,
) Message {
	if x.OOM {
		return Message{}
	}
	why, whyAt := reason(x)
	for at, line := range slices.Backward(x.Lines) {
		message := messageIn(line, nodes)
		// A crash's message need not equal the log line: it may end with a function name or with the next
		// line, and it may lack the error field.
		plain := message.WithoutError()
		i := slices.IndexFunc(crashes, func(c Message) bool {
			return c.Pattern == message.Pattern || c.Pattern == plain ||
				strings.HasPrefix(c.Pattern, plain+", in ") || strings.HasPrefix(c.Pattern, plain+": ")
		})
		switch {
		case i >= 0 && crashes[i].Pattern != message.Pattern:
			return crashes[i]
		case i >= 0:
			return message
		case at == whyAt && exits > len(crashes): // there are too few crashes to explain every exit
			return messageIn(why, nodes)
		}
	}
	// A long stack trace pushes the message out of the last lines.
	panicked := x.Code == goPanic || x.Code == rustPanic
	if len(crashes) >= exits || len(crashes) > 0 && panicked {
		return crashes[0]
	}
	return Message{}
}

// ExitPrefix begins the message of an exit that no crash explains.
const ExitPrefix = "exit code "

// message returns the message of an exit that no crash explains. A process that chose to exit
// usually says why in its last line. If a signal ended it, that line depends on chance.
func (x *Exit) message(nodes []string) Message {
	var why Message
	switch {
	case x.OOM:
		why = Message{Pattern: "out of memory", Quote: "out of memory"}
	case !x.isBySignal():
		why = messageIn(amOrPM.ReplaceAllString(x.LastLine(), "$1"), nodes)
	}
	code := ExitPrefix + strconv.Itoa(x.Code)
	if why.Pattern == "" {
		return Message{Pattern: code, Quote: code}
	}
	return Message{code + ": " + why.Pattern, code + ": " + why.Quote, why.Logged}
}

var (
	amOrPM = regexp.MustCompile(`(\d) [AP]M\b`)
	// structuredMessage matches the message of a line in JSON or logfmt.
	structuredMessage = regexp.MustCompile(`(?:"(?:msg|message)": ?|\bmsg=)"((?:[^"\\]|\\.)+)`)
	// unprintable matches colours, control characters and spaces.
	unprintable = regexp.MustCompile(`(\x1b\[[\d;]*m|[\pC\pZ])+`)
	// varyingWord matches indexes, addresses, IDs, and the words of a date.
	varyingWord = regexp.MustCompile(`-?[\wµ]*\d[\wµ]*|\b[a-f]{8,}\b|` +
		`\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b`)
	// maskedSeries matches varying words in a row, as in a list, a time or a UUID.
	maskedSeries = regexp.MustCompile(`#((-[a-f]{4})*[ ,.:/+-]*#)+`)
	// maskedFraming matches what surrounds a message: a time stamp, the name of a thread, and so on.
	maskedFraming = regexp.MustCompile(`^(\[?#\]? )?(panic: |fatal error: |==#== ?|` +
		`thread '.*?'( \(#\))? panicked at |Exception in thread ".*?" )?| \[recovered[^\]]*\]|:$`)
	// functionSuffix matches the function that a finding adds to an error of Go's runtime.
	functionSuffix = regexp.MustCompile(`, in \S+$`)
	word           = regexp.MustCompile(`[\w-]+`)
)

// Stable returns the message in a line of a log, with # for the words that differ from run to run:
// those with digits, and the names of nodes. It keeps only the beginning of a long message:
// findings truncate lines, and the cut moves with the length of the varying words. The message of a
// structured line is followed by its error.
func Stable(line string, nodes ...string) string {
	var errorSuffix string
	if m := structuredMessage.FindStringSubmatch(line); m != nil {
		errorSuffix = stableError(errorField(line), m[1], nodes)
		line = m[1]
	}
	line = maskedFraming.ReplaceAllString(mask(line, nodes), "")
	function := functionSuffix.FindString(line)
	message := fmt.Sprintf("%.100s", strings.TrimSuffix(line, function))
	return strings.TrimSpace(message) + function + errorSuffix
}

// mask returns a line with # for the words that differ from run to run.
func mask(line string, nodes []string) string {
	line = word.ReplaceAllStringFunc(oneLine(line), func(w string) string {
		if slices.Contains(nodes, w) {
			return "#"
		}
		return w
	})
	return maskedSeries.ReplaceAllString(varyingWord.ReplaceAllString(line, "#"), "#")
}
