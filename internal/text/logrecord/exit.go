package logrecord

import (
	"regexp"
	"slices"
)

// The exit codes after an exception of Python, and after SIGABRT.
const (
	ExceptionCode = 1
	AbortedCode   = 128 + 6
)

// noMessage matches a line of a stack trace, or the edge of a banner.
var noMessage = regexp.MustCompile(`^(\t|  |\PL*$)`)

// WhyExited returns the record at the end of a log that says why its process exited with a code,
// and the index of its first line. The record is nil if there is none. The log may begin with the
// output of earlier processes, so a record must be near the end, and must fit the code.
func WhyExited(lines []string, code int) (why *Record, index int) {
	reader := Reader{Loggers: true}
	var all []*Record
	for _, line := range lines {
		if r := reader.Next([]byte(line)); r != nil && (all == nil || all[len(all)-1] != r) {
			all = append(all, r)
		}
	}
	// A process that chose to exit usually says why in its last line. If that line is part of a stack
	// trace or a banner, needsError makes the last logged error the reason.
	bySignal := code < 0 || code > 128
	needsError := !bySignal && len(lines) > 0 && noMessage.MatchString(lines[len(lines)-1])
	later := 0 // counts the lines after r, except stack traces and the reports of signals
	for _, r := range slices.Backward(all) {
		later += r.foreign
		if later >= maxForeign {
			break
		}
		isLast := later == 0
		mayBeError := r.Level == Error || r.Level == "" && why == nil
		explainsAbort := code == AbortedCode && isLast && mayBeError
		explainsExit := needsError && r.Level == Error
		isUncaughtException := r.form.topFrameLast && code == ExceptionCode && isLast
		switch {
		case r.Message == "": // nothing went wrong
		case r.Kind == Signal:
			endedProcess := r.Level == Fatal || r.Frame != "" && code > 128
			if why == nil && endedProcess {
				why, index = r, r.index
			}
		case r.Kind == LastWords, r.Kind == GoRuntimeError, isUncaughtException,
			r.Kind == Abort && code == AbortedCode,
			r.Kind == Logged && (explainsAbort || explainsExit):
			return r, r.index
		}
		if r.Kind != Logged && r.Message != "" { // a crash report has ended the process
			needsError = false
		}
		if r.Kind != Signal {
			later++
		}
	}
	return why, index
}
