// Package childcrash describes the crash of a process that its node survives, as when a supervisor
// replaces a worker. The agent learns of it from the kernel, and supervisors log it. Both become
// lines of text, which [Find] recognizes.
package childcrash

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
)

// Op is the agent operation that waits until processes have crashed, and returns a list of [Crash].
// It fails at once if the kernel cannot report crashes.
const Op = "await-crashes"

// Observation is the name of the observation in a history that says whether the agents watched
// child processes. Its value is a [Watch].
const Observation = "child_processes"

// Watch says whether the agents watched child processes.
type Watch struct {
	// Unwatched is the reason why some agent could not watch them, or "" if all agents did.
	Unwatched string `json:"unwatched,omitempty"`
}

// Crash is a process that a signal has ended.
type Crash struct {
	PID    int    `json:"pid"`
	Name   string `json:"name"`
	Signal string `json:"signal"`
}

// KernelPrefix begins the line of a [Crash].
const KernelPrefix = "the kernel reports that "

// String returns the crash as a line for [Find].
func (c Crash) String() string {
	return fmt.Sprintf("%sprocess %d (%s) died of %s", KernelPrefix, c.PID, c.Name, c.Signal)
}

// signals are the signals that mean a crash, with their numbers on Linux and the descriptions of
// glibc and musl. Programs send the other signals to end each other.
var signals = []struct {
	number       int
	name         string
	descriptions []string
}{
	{4, "ILL", []string{"Illegal instruction"}},
	{5, "TRAP", []string{"Trace/breakpoint trap"}},
	{6, "ABRT", []string{"Aborted", "SIGIOT"}}, // supervisord may use this alias
	{7, "BUS", []string{"Bus error"}},
	{8, "FPE", []string{"Floating point exception", "Arithmetic exception"}},
	{11, "SEGV", []string{"Segmentation fault"}},
	{31, "SYS", []string{"Bad system call"}},
}

// Signal returns a name such as "SIGSEGV" for the number, name or description of a signal, or "" if
// the signal does not mean a crash.
func Signal(text string) string {
	for _, s := range signals {
		if text == strconv.Itoa(s.number) || text == "SIG"+s.name ||
			slices.Contains(s.descriptions, text) {
			return "SIG" + s.name
		}
	}
	return ""
}

// reportPatterns match the log lines that report a crash. The only capture group of each expression
// is the signal. Every match contains the keyword, which is much faster to search for.
var reportPatterns = []struct {
	keyword string
	expr    *regexp.Regexp
}{
	{KernelPrefix, regexp.MustCompile(`^` + KernelPrefix + `process (?s:.*) died of (\w+)$`)},
	{" signal ", regexp.MustCompile(`(?:` +
		`(?:\w[\w ]{0,40}(?:"[^"]{0,96}" )?)?\(PID \d+\) was terminated by|` + // PostgreSQL
		`\[ERROR\] \S*(?:mysqld|mariadbd) got|UTC - mysqld got|` + // MariaDB, MySQL
		`(?:\w+ )?process \d+ exited on|` + // nginx
		`Worker with pid \d+ was terminated due to` + // gunicorn 20
		`) signal (\d+)`)},
	{" SIG", regexp.MustCompile(`(?:` +
		`exited: \S+ \(terminated by|` + // supervisord
		`Worker \(pid:\d+\) was sent` + // gunicorn 21
		`) (SIG\w+)`)},
	// systemd
	{" exited, code=", regexp.MustCompile(
		`\S+: Main process exited, code=(?:killed|dumped), status=(\d+)/`)},
	// bash
	{": line ", regexp.MustCompile(
		`\S+: line \d+: +\d+ (Aborted|Bad system call|Floating point exception|[A-Z]\S+ [a-z]+)`)},
}

// Find returns the signal of the crash that a line reports, and the line from where the report
// begins. The signal is "" if the line reports no crash.
func Find(line []byte) (signal string, report []byte) {
	for _, r := range reportPatterns {
		if !bytes.Contains(line, []byte(r.keyword)) {
			continue
		}
		if at := r.expr.FindSubmatchIndex(line); at != nil {
			if signal = Signal(string(line[at[2]:at[3]])); signal != "" {
				return signal, line[at[0]:]
			}
		}
	}
	// dash and BusyBox print only the description of the signal. The line must have several words,
	// since any program may print a single word like "Aborted".
	text := bytes.TrimSuffix(line, []byte(" (core dumped)"))
	for _, s := range signals {
		for _, description := range s.descriptions {
			if string(text) == description && bytes.ContainsRune(line, ' ') {
				return "SIG" + s.name, line
			}
		}
	}
	return "", nil
}
