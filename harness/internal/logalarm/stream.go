package logalarm

import (
	"bytes"
)

// traceWithin is how many lines after the message of a Go panic its stack trace may begin.
const traceWithin = 4

// Stream finds the alarms in the consecutive log lines of one node. In addition to the alarms of
// [Set.Find], it reports any line with the word "panic" that is followed by a Go stack trace.
type Stream struct {
	set *Set
	// panicLine is the latest line that has the word "panic" but matched no pattern. It becomes an
	// alarm if a stack trace begins within linesLeft lines.
	panicLine []byte
	linesLeft int
}

// Stream returns a new stream of lines.
func (s *Set) Stream() *Stream { return &Stream{set: s} }

// Next returns the alarm that the next line contains or completes.
func (s *Stream) Next(line []byte) Alarm {
	a := s.set.Find(line)
	line = WithoutTime(line)
	s.linesLeft--
	switch {
	case a.Pattern != nil:
		s.panicLine, s.linesLeft = nil, traceWithin // the next trace belongs to this alarm
	case s.linesLeft >= 0 && traceStart.Match(line):
		s.linesLeft = 0
		if s.panicLine != nil {
			text := s.panicLine[max(bytes.Index(s.panicLine, []byte(Panic)), 0):]
			a = s.set.unlessIgnored(Alarm{s.set.Named(loggedPanic), text}, s.panicLine)
		}
	case (s.linesLeft < 0 || s.panicLine != nil) && mentionsPanic(line) && panicWord.Match(line):
		s.panicLine, s.linesLeft = bytes.Clone(line), traceWithin
	}
	return a
}
