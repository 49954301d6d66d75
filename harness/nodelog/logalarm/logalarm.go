// Package logalarm recognizes the lines of a node's log that report a bug: crashes, data races,
// reports of sanitizers, uncaught exceptions, failed assertions, and a system's own patterns.
package logalarm

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// Kind says under which conditions an alarm is exempt, and so does not count as a bug.
type Kind uint8

const (
	// Certain alarms show a bug, whatever was done to the node.
	Certain Kind = iota
	// Crash alarms are printed exactly once by a process, which then exits. The cause of that exit
	// decides whether the alarm is exempt.
	Crash
	// UnlessDamaged alarms are exempt under a broken disk, a memory limit or wrong settings.
	UnlessDamaged
	// UnlessStopping alarms are exempt like [UnlessDamaged], and also during a shutdown that
	// raftcheck requested.
	UnlessStopping
)

// Timed reports whether the exemption depends on when the line was printed. A log does not say
// that, so such alarms are recorded in the history while the node runs, and are checked from there.
func (k Kind) Timed() bool { return k == UnlessDamaged || k == UnlessStopping }

// Pattern describes the lines of one kind of alarm.
type Pattern struct {
	// Name identifies the pattern in settings and histories. Class is the class of its findings.
	Name  string
	Class class.Class
	Kind  Kind
	find  finder // nil for the patterns in reportPatterns
}

// A finder returns the part of a line from where an alarm begins, or nil if the line has no alarm.
type finder func(line []byte) []byte

// Alarm is a report of a bug in a log. The zero value means that there is none.
type Alarm struct {
	*Pattern
	// Text is the first line of the report, without the text that precedes it in the log's line, and
	// without the JSON record around it.
	Text []byte
	// The remaining fields are set only by a [Stream]. Rest is what later lines add to Text.
	Rest string
	// Lines holds the main lines of a report of several lines, and is nil for other alarms. If it is
	// set, Text is the message of that report, and not a line of the log.
	Lines []string
	// Amends says that this is not a new alarm, but a better description of the previous one.
	Amends bool
}

// String returns the alarm as a finding quotes it.
func (a Alarm) String() string { return Quote(a.Text) + a.Rest }

// Set is the patterns that apply to a system. Its methods may be called concurrently.
type Set struct {
	patterns []Pattern // the first pattern that matches a line applies
	ignore   []*regexp.Regexp
	written  writtenTexts
}

// Of returns the patterns of a system. system may be nil.
func Of(system sut.System) (*Set, error) { return New(capability.Of(system).Alarms) }

// Parse returns the patterns that the header of a history records; raw may be empty.
func Parse(raw json.RawMessage) (*Set, error) {
	var changes sut.Alarms
	if len(raw) > 0 {
		if err := json.Unmarshal(raw, &changes); err != nil {
			return nil, err
		}
	}
	return New(changes)
}

// New returns the built-in patterns with a system's changes. The error lists all invalid changes.
func New(changes sut.Alarms) (*Set, error) {
	s := &Set{patterns: builtIn()}
	var names []string
	for _, p := range s.patterns {
		names = append(names, p.Name)
	}
	var errs []error
	for _, name := range changes.Off {
		if !slices.Contains(names, name) {
			errs = append(errs, fmt.Errorf("%q is not a built-in pattern: want one of %s", name,
				strings.Join(names, ", ")))
		}
	}
	s.patterns = slices.DeleteFunc(s.patterns, func(p Pattern) bool {
		return slices.Contains(changes.Off, p.Name)
	})
	for _, custom := range changes.Patterns {
		if p := s.Named(custom.Name); p != nil && p.find == nil {
			// Older system files may already use a name from reportPatterns. Their pattern then wins.
			s.patterns = slices.DeleteFunc(s.patterns, func(p Pattern) bool { return p.Name == custom.Name })
		} else if custom.Name == "" || slices.Contains(names, custom.Name) {
			errs = append(errs, fmt.Errorf("the pattern %q needs a name that no other pattern has",
				custom.Match))
		}
		names = append(names, custom.Name)
		expr, err := compile(custom.Match)
		errs = append(errs, err)
		p := Pattern{Name: custom.Name, Class: class.Logged(custom.Name),
			find: wholeLine(func(line []byte) bool { return expr.Match(line) && !notice.Match(line) })}
		if custom.Excusable {
			p.Kind = UnlessStopping
		}
		i := len(s.patterns)
		if s.Named(FatalSignal) != nil {
			// Insert before FatalSignal. If both patterns match a supervisor's report of a crash, the
			// system's own pattern then names the failure.
			i--
		}
		s.patterns = slices.Insert(s.patterns, i, p)
	}
	for _, text := range changes.Ignore {
		expr, err := compile(text)
		s.ignore = append(s.ignore, expr)
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return s, nil
}

// notice matches the lines that raftcheck itself adds to those of a node.
var notice = regexp.MustCompile(`^\{.*"ev":"(cut|damaged|repaired|upgraded)"|^` +
	childcrash.KernelPrefix)

// compile compiles a user's expression.
func compile(text string) (*regexp.Regexp, error) {
	expr, err := regexp.Compile(text)
	if err == nil && expr.MatchString("") {
		return nil, fmt.Errorf("%q matches even an empty line; the pattern must require some text of "+
			"the log message", text)
	}
	return expr, err
}

// Find returns the alarm in a line. The alarm may refer to the bytes of the line.
func (s *Set) Find(line []byte) Alarm {
	line = bytes.TrimRight(logrecord.WithoutTime(line), "\r")
	a := s.findInText(line)
	// The line may be a structured log record. Prefer an alarm in one of its quoted strings, whose
	// text is decoded and lacks the other fields.
	if a.Pattern == nil || len(a.Text) < len(line) || a.Name == loggedPanic {
		if quoted := s.findInStrings(line); len(quoted) > 0 {
			a = quoted[0]
		}
	}
	return s.unlessIgnored(a, line)
}

// findInText returns the alarm of the first pattern that matches a line of plain text.
func (s *Set) findInText(line []byte) Alarm {
	for i := range s.patterns {
		if s.patterns[i].find == nil {
			continue
		}
		if text := s.patterns[i].find(line); text != nil {
			return Alarm{Pattern: &s.patterns[i], Text: text}
		}
	}
	return Alarm{}
}

// unlessIgnored returns a, unless the system ignores its line or a client wrote its text.
func (s *Set) unlessIgnored(a Alarm, line []byte) Alarm {
	if a.Pattern == nil || s.written.contain(a.Text) || s.Ignores(line) {
		return Alarm{}
	}
	return a
}

// Ignores reports whether the system ignores a line.
func (s *Set) Ignores(line []byte) bool {
	return slices.ContainsFunc(s.ignore, func(expr *regexp.Regexp) bool { return expr.Match(line) })
}

// Named returns the pattern with a name, or nil.
func (s *Set) Named(name string) *Pattern {
	if i := slices.IndexFunc(s.patterns, func(p Pattern) bool { return p.Name == name }); i >= 0 {
		return &s.patterns[i]
	}
	return nil
}

// Quote returns the part of an alarm's line that a finding shows.
func Quote(line []byte) string {
	line = bytes.TrimSpace(logrecord.WithoutTime(line))
	if a := antithesis.Parse(line); a.Failed() {
		line = []byte(a.String())
	}
	return strings.ToValidUTF8(cause.Excerpt(tail.WithoutColour(string(line))), "?")
}

// Observation is the name of the observation in a history that a node printed a timed alarm,
// or wrote any alarm to a log file.
const Observation = "alarm"

// LogFiles is the name of the observation that lists the files to which a node has logged.
const LogFiles = "log_files"

// BootRestart is the name of the observation that a node was started again while the cluster
// booted. Its earlier processes were allowed to exit, so only their [Certain] alarms count.
const BootRestart = "boot_restart"

// Kept appears in the notice that replaces the middle of a large log. It says that the removed
// alarm lines were copied to just before the notice. Timed alarms are in the history instead.
const Kept = `"alarms":"kept"`
