package alarm

import (
	"bytes"
)

// traceWithin is how many lines after the message of a Go panic its stack trace may begin.
const traceWithin = 4

// Stream finds the alarms in the consecutive lines of one node. Beyond [Set.Find], it finds a Go
// panic with any message in the middle of a line: the stack trace that follows tells it from a line
// that only mentions the word.
type Stream struct {
	set *Set
	// suspect is the latest line with the word "panic" if it had no alarm, and left is the number of
	// lines in which its trace may still begin.
	suspect []byte
	left    int
}

// Stream returns a new stream of lines.
func (s *Set) Stream() *Stream { return &Stream{set: s} }

// Next returns the alarm that the next line contains or completes.
func (s *Stream) Next(line []byte) Alarm {
	a := s.set.Find(line)
	line = WithoutTime(line)
	switch s.left--; {
	case a.Pattern != nil:
		s.suspect, s.left = nil, traceWithin // the next trace belongs to this alarm
	case s.left >= 0 && traceStart.Match(line):
		if s.left = 0; s.suspect != nil {
			text := s.suspect[max(bytes.Index(s.suspect, []byte(Panic)), 0):]
			a = s.set.unlessDismissed(Alarm{s.set.Named(loggedPanic), text}, s.suspect)
		}
	case (s.left < 0 || s.suspect != nil) && mentionsPanic(line) && panicWord.Match(line):
		s.suspect, s.left = bytes.Clone(line), traceWithin
	}
	return a
}
