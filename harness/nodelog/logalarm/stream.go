package logalarm

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
)

// traceWithin is how many lines after the message of a Go panic its stack trace may begin, and
// panicWithin how many lines of that trace may precede the call of panic.
const traceWithin, panicWithin = 4, 20

var panicCall = regexp.MustCompile(`\bpanic\(|runtime\.gopanic`)

// Stream finds the alarms in the consecutive log lines of one node. In addition to the alarms of
// [Set.Find], it reports any line with the word "panic" that is followed by a Go stack trace,
// and the reports that take several lines.
type Stream struct {
	set     *Set
	records logrecord.Reader
	// last is the latest alarm, and record is the record that it belongs to, or nil.
	last   Alarm
	record *logrecord.Record
	// awaitsMessage says that the previous line was an alarm whose message is in the next line.
	awaitsMessage bool
	// panicLine is the latest line that has the word "panic" but matched no pattern. It becomes an
	// alarm if a stack trace begins within linesLeft lines.
	panicLine []byte
	// linesLeft drops by one with each line, also below zero. The header of a trace resets it to 0, so
	// it is -n in the nth line after that header.
	linesLeft int
	// inTrace says that the trace after panicLine has begun, but has not yet shown a panic.
	inTrace bool
}

// Stream returns a new stream of lines.
func (s *Set) Stream() *Stream { return &Stream{set: s} }

// Next returns the alarms that the next line contains, completes or amends.
func (s *Stream) Next(line []byte) (found []Alarm) {
	text := logrecord.WithoutTime(line)
	if s.awaitsMessage {
		found = append(found, s.amend(" "+Quote(text)))
	}
	a := s.set.Find(line)
	record := s.nextRecord(text)
	s.awaitsMessage = a.Pattern != nil && a.Kind.Timed() && bytes.HasSuffix(text, []byte(":"))
	a = s.orPanicWithTrace(a, text)
	switch {
	case a.Pattern != nil: // the line itself raises an alarm
		s.last, s.record = Alarm{Pattern: a.Pattern, Text: bytes.Clone(a.Text)}, record
	case record == nil || record.Message == "": // no record reports a problem so far
		return found
	case record == s.record && record.Kind == logrecord.GoRuntimeError:
		a = s.amend(record.InFrame()) // Go's message does not say what failed, so add the function
	case record == s.record && s.last.Lines == nil:
		// Only alarmOf sets Lines. So a single line of this record has already raised an alarm, in the
		// first case above, and the record must not raise another.
	default: // the record as a whole may raise an alarm, or amend the alarm that it has raised
		a = s.alarmOf(record)
	}
	if a.Pattern != nil {
		found = append(found, a)
	}
	return found
}

// amend returns the latest alarm with the text that a later line adds to it.
func (s *Stream) amend(rest string) Alarm {
	return Alarm{Pattern: s.last.Pattern, Text: s.last.Text, Rest: rest, Amends: true}
}

// nextRecord returns the record that a line begins or adds to, or nil. The message of a structured
// line may hold a whole report.
func (s *Stream) nextRecord(line []byte) (record *logrecord.Record) {
	mayHoldReport := bytes.Contains(line, []byte(`\n `)) || bytes.Contains(line, []byte(`\n*`)) ||
		bytes.Contains(line, []byte(`:\n`))
	if !mayHoldReport {
		return s.records.Next(line)
	}
	for text := range strings.Lines(logrecord.Parse(string(line)).Message) {
		if r := s.records.Next([]byte(text)); r != nil && r.Message != "" {
			record = r
		}
	}
	return record
}

// alarmOf returns the alarm that a record reports, if any.
func (s *Stream) alarmOf(r *logrecord.Record) Alarm {
	a := Alarm{Pattern: s.set.Named(reportPatterns[r.Kind]), Text: []byte(r.Message),
		Rest: r.InFrame(), Amends: r == s.record}
	if a.Pattern == nil || s.set.written.contain([]byte(r.Lines[0])) {
		return Alarm{}
	}
	isIgnored := func(line string) bool { return s.set.Ignores([]byte(line)) }
	if !a.Amends && slices.ContainsFunc(r.Lines, isIgnored) {
		return Alarm{}
	}
	for _, line := range r.Lines {
		a.Lines = append(a.Lines, Quote([]byte(line)))
	}
	s.last, s.record = a, r
	return a
}

// orPanicWithTrace returns a, the alarm of a line, or else the panic whose trace the line begins.
func (s *Stream) orPanicWithTrace(a Alarm, line []byte) Alarm {
	s.linesLeft--
	awaitsTraceOfAlarm := s.linesLeft >= 0 && s.panicLine == nil
	isPanic := false
	switch {
	case a.Pattern != nil:
		s.panicLine, s.linesLeft, s.inTrace = nil, traceWithin, false // the next trace is this alarm's
	case s.linesLeft >= 0 && traceStart.Match(line):
		s.linesLeft, s.inTrace = 0, s.panicLine != nil
		isPanic = bytes.Contains(s.panicLine, []byte(Panic))
	case s.inTrace && s.linesLeft == -1:
		// This is the top frame. If it is debug.Stack, the program has printed its own stack, which it
		// may do at any time. That counts only if the next case finds a call of panic further down.
		isPanic = !bytes.Contains(line, []byte("runtime/debug.Stack("))
	case s.inTrace && s.linesLeft > -panicWithin && panicCall.Match(line):
		isPanic = true
	case !awaitsTraceOfAlarm && mentionsPanic(line) && panicWord.Match(line):
		s.panicLine, s.linesLeft, s.inTrace = bytes.Clone(line), traceWithin, false
	}
	if !isPanic {
		return a
	}
	s.inTrace = false
	text := s.panicLine[max(bytes.Index(s.panicLine, []byte(Panic)), 0):]
	return s.set.unlessIgnored(Alarm{Pattern: s.set.Named(loggedPanic), Text: text}, s.panicLine)
}
