package driver

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/document"
)

var _ sut.Framed = (*System)(nil)

// framingKeys holds the keys of a file for message faults.
type framingKeys struct {
	Framing *framingSpec `json:"framing"`
}

// framingSpec has the fields of [sut.Framing].
type framingSpec struct {
	From         document.Value
	Port         uint16 `json:"port"`
	Opening      string `json:"opening"`
	OpeningSize  int    `json:"opening_size"` // 0 for the size of Opening
	OpeningTexts int    `json:"opening_texts"`
	HeaderSize   int    `json:"header_size"`
	LengthAt     int    `json:"length_at"`
	LengthSize   int    `json:"length_size"`
	BigEndian    bool   `json:"big_endian"`
}

// The largest header and opening that the agents accept, in bytes.
const maxHeader, maxOpening = 1 << 10, 1 << 16

// Framing implements [sut.Framed]. The result is zero if the file has no framing.
func (s *System) Framing() sut.Framing {
	f := s.spec.Framing
	if f == nil {
		return sut.Framing{}
	}
	return sut.Framing{
		Port: f.Port, Opening: f.Opening, OpeningSize: max(f.OpeningSize, len(f.Opening)),
		OpeningTexts: f.OpeningTexts, HeaderSize: f.HeaderSize, LengthAt: f.LengthAt,
		LengthSize: f.LengthSize, BigEndian: f.BigEndian,
	}
}

// validateFraming checks the key framing.
func (s *spec) validateFraming(wrong *mistakes) {
	f := s.Framing
	if f == nil {
		return
	}
	at := f.From.At
	wrong.add(f.Port == 0, at("port"), "want the port on which nodes listen for each other")
	wrong.add(f.HeaderSize < 1 || f.HeaderSize > maxHeader, at("header_size"),
		"want the number of bytes before each message, from 1 to %d", maxHeader)
	wrong.add(!slices.Contains([]int{1, 2, 4, 8}, f.LengthSize), at("length_size"),
		"want 1, 2, 4 or 8 bytes")
	wrong.add(f.LengthAt < 0 || f.LengthAt > f.HeaderSize-f.LengthSize, at("length_at"),
		"a length of %d bytes at offset %d is not inside a header of %d bytes", f.LengthSize,
		f.LengthAt, f.HeaderSize)
	wrong.add(f.OpeningSize != 0 && f.OpeningSize < len(f.Opening) ||
		max(f.OpeningSize, len(f.Opening)) > maxOpening, at("opening_size"),
		"want from %d bytes, the size of opening, to %d", len(f.Opening), maxOpening)
	wrong.add(f.OpeningTexts < 0, at("opening_texts"), "want a positive number")
}
