package described

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const framed = file + `
framing: {port: 71, opening: "HI\x01", header_size: 6, length_at: 2,
  length_size: 4, big_endian: true}
`

func TestAFileHasAFramingOnlyWithTheKey(t *testing.T) {
	if sut.Offers[sut.Framed](open(t, file, nil), sut.FeatureFraming) {
		t.Error("a file without the key has a framing")
	}
	s := open(t, framed, nil)
	want := sut.Framing{Port: 71, Opening: "HI\x01", OpeningSize: 3, HeaderSize: 6, LengthAt: 2,
		LengthSize: 4, BigEndian: true}
	if got := s.Framing(); got != want || !sut.Offers[sut.Framed](s, sut.FeatureFraming) {
		t.Errorf("got %+v, want %+v to be offered", got, want)
	}
}

func TestFramingsWithoutALength(t *testing.T) {
	for text, want := range map[string]sut.Framing{
		"{port: 71}":                    {Port: 71},
		"{port: 71, lines: true}":       {Port: 71, Lines: true},
		"{repeatable: [/vote, /log/*]}": {Repeatable: "/vote /log/*"},
	} {
		if got := open(t, file+"\nframing: "+text+"\n", nil).Framing(); got != want {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	}
}

func TestErrorsInTheFraming(t *testing.T) {
	for _, tc := range []struct{ old, new, want string }{
		{"port: 71,", "", "want the port on which nodes listen"},
		{"header_size: 6", "header_size: 2000", "from 1 to 1024"},
		{"length_size: 4", "length_size: 3", "want 1, 2, 4 or 8"},
		{"length_at: 2", "length_at: 3", "is not inside a header of 6 bytes"},
		{"port: 71", "port: 71, lines: true", "line framing has no header"},
		{"port: 71", "port: 71, repeatable: [/raft]", "paths apply only to HTTP and gRPC"},
		{"port: 71", "port: 71, unordered: [raft]", "want paths such as"},
		{"length_at: 2", "opening_size: 2", "want at least 3 bytes"},
	} {
		wantValidationError(t, strings.Replace(framed, tc.old, tc.new, 1), tc.want)
	}
}
