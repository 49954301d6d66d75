package sysfile

import (
	"path"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// framingKeys holds the keys of a system file that describe the messages between nodes, for faults
// that drop, delay or duplicate single messages.
type framingKeys struct {
	Framing *framingSpec `json:"framing"`
}

// framingSpec has the fields of [sut.Framing].
type framingSpec struct {
	From         yamldoc.Value
	Port         uint16   `json:"port"`
	Opening      string   `json:"opening"`
	OpeningSize  int      `json:"opening_size"` // 0 for the size of Opening
	OpeningTexts int      `json:"opening_texts"`
	HeaderSize   int      `json:"header_size"`
	LengthAt     int      `json:"length_at"`
	LengthSize   int      `json:"length_size"`
	BigEndian    bool     `json:"big_endian"`
	Lines        bool     `json:"lines"`
	Repeatable   []string `json:"repeatable"`
	Unordered    []string `json:"unordered"`
}

// The largest message header and connection preamble ("opening") that the fault agents accept, in
// bytes.
const maxHeader, maxOpening = 1 << 10, 1 << 16

// validateFraming checks the "framing" section of the file.
func (s *Spec) validateFraming(errs *Errors) {
	f := s.Framing
	if f == nil {
		return
	}
	at := f.From.At
	checkPaths := func(key string, patterns []string) {
		errs.AddIf(slices.ContainsFunc(patterns, invalidPathPattern), at(key),
			"want paths such as /raft/*")
		errs.AddIf(len(patterns) > 0 && f.hasFrames(), at(key),
			"paths apply only to HTTP and gRPC, and cannot be combined with the keys for an opening, a "+
				"header or line framing")
	}
	checkPaths("repeatable", f.Repeatable)
	checkPaths("unordered", f.Unordered)
	if !f.hasFrames() {
		return
	}
	errs.AddIf(f.Port == 0, at("port"), "want the port on which nodes listen for each other")
	if f.Lines {
		errs.AddIf(f.hasHeader(), at("lines"), "line framing has no header; remove \"header_size\", "+
			"\"length_at\", \"length_size\" and \"big_endian\"")
	} else {
		errs.AddIf(f.HeaderSize < 1 || f.HeaderSize > maxHeader, at("header_size"),
			"want the number of bytes before each message, from 1 to %d", maxHeader)
		errs.AddIf(!slices.Contains([]int{1, 2, 4, 8}, f.LengthSize), at("length_size"),
			"want 1, 2, 4 or 8 bytes")
		errs.AddIf(f.LengthAt < 0 || f.LengthAt > f.HeaderSize-f.LengthSize, at("length_at"),
			"a length of %d bytes at offset %d is not inside a header of %d bytes", f.LengthSize,
			f.LengthAt, f.HeaderSize)
	}
	tooSmall := f.OpeningSize != 0 && f.OpeningSize < len(f.Opening)
	tooLarge := max(f.OpeningSize, len(f.Opening)) > maxOpening
	errs.AddIf(tooSmall || tooLarge, at("opening_size"),
		"want at least %d bytes (the size of \"opening\") and at most %d", len(f.Opening), maxOpening)
	errs.AddIf(f.OpeningTexts < 0, at("opening_texts"), "want a positive number")
}

func (f *framingSpec) hasHeader() bool {
	return f.HeaderSize != 0 || f.LengthAt != 0 || f.LengthSize != 0 || f.BigEndian
}

// hasFrames reports whether the nodes have a protocol of their own, and not HTTP or gRPC.
func (f *framingSpec) hasFrames() bool {
	return f.Lines || f.hasHeader() || f.Opening != "" || f.OpeningSize != 0 || f.OpeningTexts != 0
}

// allowsDuplicates reports whether the framing says which messages may arrive twice. f may be nil.
func (f *framingSpec) allowsDuplicates() bool {
	return f != nil && (f.hasFrames() || len(f.Repeatable) > 0)
}

func invalidPathPattern(pattern string) bool {
	_, err := path.Match(pattern, "")
	return err != nil || !strings.HasPrefix(pattern, "/") || len(strings.Fields(pattern)) != 1
}
