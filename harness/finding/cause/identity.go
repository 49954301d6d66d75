package cause

import (
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// ID is the identity of a failure. Its fields are the same in every run that has the failure, since
// "#" replaces the words that vary. Use [ID.Match] to compare identities.
type ID struct {
	// Kind is what went wrong, such as "stale read", "node crashed" or "unavailable".
	Kind string
	// Message tells failures of a kind apart: the message of a crash or an alarm, the [State] of an
	// outage, or the name of one of the store's own requests. Other kinds have none.
	Message string
	// Error is the error that a structured log line or a refused request added to the message.
	Error string
	// Needs names the store's own writes without which the failure does not occur. It tells apart two
	// bugs that show in the same read. It is empty until shrinking has reduced the failure's story
	// (its list of writes, faults and checkpoints), since no single run shows what is needed.
	Needs Writes
}

// needsSeparator precedes [ID.Needs] in a name.
const needsSeparator = " after "

// Writes is a set of names of the store's own writes, such as "claim, finish". It is a string, so
// that it can be compared with ==.
type Writes string

// NewWrites returns the set of the names.
func NewWrites(names ...string) Writes {
	return Writes(strings.Join(collect.Distinct(names), ", "))
}

// Names returns the sorted names.
func (w Writes) Names() []string {
	return strings.FieldsFunc(string(w), func(r rune) bool { return r == ',' || r == ' ' })
}

// Intersect returns the writes that are in both sets.
func (w Writes) Intersect(other Writes) Writes {
	others := other.Names()
	isMissing := func(name string) bool { return !slices.Contains(others, name) }
	return NewWrites(slices.DeleteFunc(w.Names(), isMissing)...)
}

// Includes reports whether w has all of the other writes.
func (w Writes) Includes(other Writes) bool { return other.Intersect(w) == other }

// NewID returns the identity of the failure that a class of findings shows. pattern is their
// [Message.Pattern]. The result is the same after a file has stored it.
func NewID(className, pattern string) ID {
	kind, _ := Of(className)
	return ParseID(ID{Kind: kind, Message: pattern}.String())
}

// IsZero reports whether id names no failure.
func (id ID) IsZero() bool { return id == ID{} }

// MarshalText implements [encoding.TextMarshaler].
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (id *ID) UnmarshalText(name []byte) error {
	*id = ParseID(string(name))
	return nil
}

// Failure returns id, unless that is only a class of findings. It then returns the failure that the
// class shows.
func (id ID) Failure() ID {
	if id == (ID{Kind: id.Kind}) {
		id.Kind, _ = Of(id.Kind)
	}
	return id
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
	if id.Needs != "" {
		name += needsSeparator + string(id.Needs)
	}
	return name
}

// ParseID returns the identity for a name that a file has stored, or that a user has typed. Any
// text is a name: without a message, it is a kind.
func ParseID(name string) ID {
	var id ID
	switch kind, rest, _ := strings.Cut(name, ": "); {
	case NamesRequest(kind):
		request, needs, _ := strings.Cut(rest, needsSeparator)
		id = ID{Kind: kind, Message: request, Needs: NewWrites(Writes(needs).Names()...)}
	case hasMessage(kind) || kind == string(class.Unavailable):
		message, errorText, _ := strings.Cut(rest, errorSeparator)
		id = ID{Kind: kind, Message: message, Error: errorText}
	}
	if id.Message == "" {
		return ID{Kind: name}
	}
	return id
}

// General returns the identity that covers id with any error, and with any needed writes.
func (id ID) General() ID { return ID{Kind: id.Kind, Message: id.Message} }

// Match says how well an identity describes a failure. Better matches are greater.
type Match int

const (
	// Different means that the identity describes another failure.
	Different Match = iota
	// Reworded means that both are crashes or alarms, and one message only adds words to the other.
	// They are probably the same failure: enough to doubt a fix, but not to accept the failure.
	Reworded
	// Covers means that the identity is more general: it lacks the message, the error or the writes.
	Covers
	// Same means that the identities are equal.
	Same
)

// Match returns how well id describes the failure with the identity other.
func (id ID) Match(other ID) Match {
	switch {
	case id == other:
		return Same
	case id == ID{Kind: other.Kind}, id == other.General():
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

// differInDetail reports whether one list of words is a subsequence of the other. It must have at
// least minWords words and half the other's length, since many messages share a few words.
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
