package relay

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// relayed sends n numbered messages through a relay, one each millisecond, and returns what comes
// out.
func relayed(t *testing.T, m wire.MessageFaults, n int) (out []uint32, count wire.MessageCount) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		to := netip.MustParseAddr("10.0.0.2")
		p := &messageRelay{}
		p.setFaults(map[netip.Addr]wire.MessageFaults{to: m}, 7)
		in := make(chan []byte)
		go func() {
			defer close(in)
			for i := range n {
				in <- binary.LittleEndian.AppendUint32(nil, uint32(i))
				time.Sleep(time.Millisecond)
			}
		}()
		var text bytes.Buffer
		anyFault := tolerance{duplicates: true, reordering: true}
		if err := p.forward(to, anyFault, in, &text, nil); err != nil {
			t.Fatal(err)
		}
		for b := range slices.Chunk(text.Bytes(), 4) {
			out = append(out, binary.LittleEndian.Uint32(b))
		}
		count = p.copyCounts()[to]
	})
	return out, count
}

func TestMessageFaults(t *testing.T) {
	const n, ms = 2000, time.Millisecond
	for _, c := range []struct {
		name    string
		mail    wire.MessageFaults
		differ  int // distinct messages that arrive, in percent
		doubled int // in percent
		ordered bool
	}{
		{"the zero value changes nothing", wire.MessageFaults{}, 100, 0, true},
		{"some copies arrive later", wire.MessageFaults{Duplicate: 0.2, Delay: 50 * ms}, 100, 20, false},
		{"some arrive late, and none is lost",
			wire.MessageFaults{Late: 0.3, Delay: 50 * ms}, 100, 0, false},
		{"some are lost, and the rest stays in order", wire.MessageFaults{Loss: 0.4}, 60, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, count := relayed(t, c.mail, n)
			differ := slices.Compact(slices.Sorted(slices.Values(out)))
			about := func(what string, got, percent int) {
				if want := n * percent / 100; max(got-want, want-got) > n*4/100 {
					t.Errorf("%s: got %d of %d, want about %d", what, got, n, want)
				}
			}
			about("different messages", len(differ), c.differ)
			about("doubled", len(out)-len(differ), c.doubled)
			if got := slices.IsSorted(out); got != c.ordered {
				t.Errorf("in order: got %v, want %v", got, c.ordered)
			}
			want := wire.MessageCount{Messages: n, Duplicated: uint64(len(out) - len(differ)),
				Lost: uint64(n - len(differ)), Overtaken: count.Overtaken, Delayed: count.Delayed}
			if count != want || (count.Overtaken > 0) != (c.mail.Late > 0) ||
				count.Delayed < count.Overtaken {
				t.Errorf("counted: got %+v, want %+v", count, want)
			}
		})
	}
}

func TestMessagesAreFoundByTheirFraming(t *testing.T) {
	f := wire.Framing{Port: 1, Opening: "HI", OpeningSize: 3, OpeningTexts: 1, HeaderSize: 4,
		LengthAt: 1, LengthSize: 2, BigEndian: true}
	const stream = "HI!\x03abc" + "a\x00\x02zxy" + "b\x00\x00z" + "c"
	in := frameReader{f, bufio.NewReader(strings.NewReader(stream))}
	if ok, err := in.hasOpening(); !ok || err != nil {
		t.Fatalf("begins: got %v, %v", ok, err)
	}
	if head, err := in.readOpening(); string(head) != "HI!\x03abc" || err != nil {
		t.Errorf("opening: got %q, %v", head, err)
	}
	for _, want := range []string{"a\x00\x02zxy", "b\x00\x00z"} {
		if text, err := in.next(); string(text) != want || err != nil {
			t.Errorf("got %q, %v, want %q", text, err, want)
		}
	}
	if text, err := in.next(); err == nil {
		t.Errorf("half a header: got %q", text)
	}
	in.r = bufio.NewReader(strings.NewReader("\x16\x03\x01"))
	if ok, err := in.hasOpening(); ok || err != nil || !in.isTLS() {
		t.Errorf("TLS: has opening %v, %v, is TLS %v", ok, err, in.isTLS())
	}
}

func TestLinesAreMessages(t *testing.T) {
	long := strings.Repeat("x", 10_000) + "\n"
	in := frameReader{wire.Framing{Port: 1, Opening: "HI", OpeningSize: 2, Lines: true},
		bufio.NewReader(strings.NewReader("HI n1\na\r\n\n" + long + "half"))}
	if head, err := in.readOpening(); string(head) != "HI n1\n" || err != nil {
		t.Errorf("opening: got %q, %v", head, err)
	}
	for _, want := range []string{"a\r\n", "\n", long} {
		if text, err := in.next(); string(text) != want || err != nil {
			t.Errorf("got %.20q, %v, want %.20q", text, err, want)
		}
	}
	if text, err := in.next(); err == nil {
		t.Errorf("half a line: got %q", text)
	}
	for start, want := range map[string]bool{"{}\n": true, "\x16\x03\x01\n": false} {
		in = frameReader{wire.Framing{Port: 1, Lines: true}, bufio.NewReader(strings.NewReader(start))}
		if got, err := in.hasOpening(); got != want || err != nil {
			t.Errorf("%q has messages: got %v, %v, want %v", start, got, err, want)
		}
	}
}

func TestBadFramingsAreRefused(t *testing.T) {
	for f, want := range map[wire.Framing]string{
		{}:                                       "",
		{Port: 1, Repeatable: "/a /b/*"}:         "",
		{Port: 1, Lines: true}:                   "",
		{Lines: true}:                            "port",
		{Repeatable: "raft"}:                     "not a path",
		{Unordered: "/raft/["}:                   "not a path",
		{Port: 1, Lines: true, HeaderSize: 4}:    "no header",
		{Port: 1, Lines: true, Repeatable: "/a"}: "paths apply only to HTTP",
		{Port: 1, LengthSize: 4}:                 "in a 0-byte header",
	} {
		err := checkFraming(f)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", f, err, want)
		}
	}
}

func TestAFaultThatIsTriedAgainHitsOtherMessages(t *testing.T) {
	r, to := &messageRelay{}, peerAddress().Addr()
	try := func() (copies []int) {
		r.setFaults(map[netip.Addr]wire.MessageFaults{to: {Loss: 0.5}}, 7)
		for range 30 {
			copies = append(copies, len(r.chooseDelays(to)))
		}
		return copies
	}
	if first := try(); slices.Equal(first, try()) {
		t.Errorf("both tries delivered %v", first)
	}
}
