package cause

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// ID is the identity of a failure. Its fields are the same in every run that has the failure, since
// they have # for the words that vary. Use [ID.Match] to compare identities.
type ID struct {
	// Kind is what went wrong, such as "stale read", "node crashed" or "unavailable".
	Kind string
	// Message tells failures of a kind apart: the message of a crash or an alarm, the [State] of an
	// outage, or the name of one of the store's own requests. Other kinds have none.
	Message string
	// Error is the error that a structured log line or a refused request added to the message.
	Error string
}

// NewID returns the identity of the failure that a class of findings shows. pattern is their
// [Message.Pattern].
func NewID(className, pattern string) ID {
	kind, _ := Of(className)
	message, errorText, _ := strings.Cut(pattern, errorSeparator)
	return ID{kind, message, errorText}
}

// String returns the name of the failure, under which files store it and users refer to it.
func (id ID) String() string {
	name := id.Kind
	if id.Message != "" {
		name += ": " + id.Message
	}
	if id.Error != "" {
		name += errorSeparator + id.Error
	}
	return name
}

// ParseID returns the identity for a name that a file has stored, or that a user has typed. Any
// text is a name: without a message, it is a kind.
func ParseID(name string) ID {
	kind, message, _ := strings.Cut(name, ": ")
	if !hasMessage(kind) && !namesRequest(kind) && kind != string(class.Unavailable) {
		return ID{Kind: name}
	}
	message, errorText, _ := strings.Cut(message, errorSeparator)
	return ID{kind, message, errorText}
}

// WithoutError returns the identity that covers id with any error.
func (id ID) WithoutError() ID { return ID{Kind: id.Kind, Message: id.Message} }

// Match says how well an identity describes a failure. Better matches are greater.
type Match int

const (
	// Different means that the identity describes another failure.
	Different Match = iota
	// Reworded means that both are crashes or alarms, and one message is the other with a detail. They
	// are probably the same failure. That is enough to doubt a fix, but not to accept a failure.
	Reworded
	// Covers means that the identity is more general: it lacks the message or the error.
	Covers
	// Same means that the identities are equal.
	Same
)

// Match returns how well id describes the failure with the identity other.
func (id ID) Match(other ID) Match {
	switch {
	case id == other:
		return Same
	case id == ID{Kind: other.Kind}, id == other.WithoutError():
		return Covers
	case id.Kind == other.Kind && hasMessage(id.Kind) && differInDetail(id.words(), other.words()):
		return Reworded
	}
	return Different
}

// messageWord matches a word of a message. The name of a function or a file is a single word.
var messageWord = regexp.MustCompile(`\pL(?:[^\s:,;]*\pL)?`)

// words returns the words of the message and the error, without the exit code before them.
func (id ID) words() []string {
	return messageWord.FindAllString(exitPrefix.ReplaceAllString(id.Message, "")+" "+id.Error, -1)
}

// differInDetail reports whether the longer list has all words of the shorter list in their order.
// Those words must be several, and at least half of all: a few common words occur in many messages.
func differInDetail(a, b []string) bool {
	const minWords = 3
	if len(a) > len(b) {
		a, b = b, a
	}
	if len(a) < minWords || 2*len(a) < len(b) {
		return false
	}
	for _, word := range a {
		i := slices.Index(b, word)
		if i < 0 {
			return false
		}
		b = b[i+1:]
	}
	return true
}
