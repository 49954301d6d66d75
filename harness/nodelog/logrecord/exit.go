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
	// A process that chose to exit usually says why in its last line. If that line is part of a stack
	// trace or a banner, the last logged error is the reason instead.
	bySignal := code < 0 || code > 128
	wantsLastError := !bySignal && len(lines) > 0 && noMessage.MatchString(lines[len(lines)-1])
	linesAfter := 0 // the lines after r, except stack traces and the reports of signals
	for _, r := range slices.Backward(recordsOf(lines)) {
		linesAfter += r.foreign
		if linesAfter >= maxForeign {
			break
		}
		isLast := linesAfter == 0
		mayBeError := r.Level == Error || r.Level == "" && why == nil
		explainsAbort := code == AbortedCode && isLast && mayBeError
		isWantedError := wantsLastError && r.Level == Error
		switch {
		case r.Message == "": // nothing went wrong
		case r.Kind == Signal: // the reason, unless an earlier record explains the signal
			endedProcess := r.Level == Fatal || r.Frame != "" && code > 128
			if why == nil && endedProcess {
				why, index = r, r.index
			}
		case r.isCrashReportFor(code, isLast), r.Kind == Logged && (explainsAbort || isWantedError):
			return r, r.index
		}
		if r.Kind != Logged && r.Message != "" { // a crash report has ended the process
			wantsLastError = false
		}
		if r.Kind != Signal {
			linesAfter++
		}
	}
	return why, index
}

// isCrashReportFor reports whether r is the report of a crash that ends a process with an exit
// code. isLast says whether the log ends with r.
func (r *Record) isCrashReportFor(code int, isLast bool) bool {
	isUncaughtException := r.form.topFrameLast && code == ExceptionCode && isLast
	isAbort := r.Kind == Abort && code == AbortedCode
	return r.Kind == LastWords || r.Kind == GoRuntimeError || isUncaughtException || isAbort
}

// recordsOf returns the records in the lines of a log.
func recordsOf(lines []string) (all []*Record) {
	reader := Reader{Loggers: true}
	var previous *Record // a record is returned for each of its lines
	for _, line := range lines {
		if r := reader.Next([]byte(line)); r != nil && r != previous {
			all = append(all, r)
			previous = r
		}
	}
	return all
}
