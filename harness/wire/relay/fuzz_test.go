package relay

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"math"
	"math/big"
	"net"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// splitAll is a simple twin of [frameReader.next]. It returns the whole messages in data, and the
// rest.
func splitAll(f wire.Framing, data []byte) (messages [][]byte, rest []byte) {
	for len(data) >= max(f.HeaderSize, 1) {
		size := big.NewInt(int64(bytes.IndexByte(data, '\n') + 1))
		if !f.Lines {
			length := slices.Clone(data[f.LengthAt : f.LengthAt+f.LengthSize])
			if !f.BigEndian {
				slices.Reverse(length)
			}
			size.SetBytes(length).Add(size, big.NewInt(int64(f.HeaderSize)))
		}
		if size.Sign() == 0 || size.Cmp(big.NewInt(int64(len(data)))) > 0 {
			break
		}
		messages, data = append(messages, data[:size.Int64()]), data[size.Int64():]
	}
	return messages, data
}

// FuzzFrames checks for every valid framing that the opening and the messages keep their bytes and
// their bounds, and that only the end of a message is a regular end.
func FuzzFrames(f *testing.F) {
	f.Add([]byte("hi\x02n1\x00\x01a\x00\x00"), 2, 1, 2, 0, 2, true, false)
	f.Add([]byte("hello\none\ntw"), 2, 0, 0, 0, 0, false, true)
	f.Add([]byte("k\x03"), 0, 0, 2, 1, 1, false, false)
	f.Add([]byte("abcd"), 0, 0, 4, math.MaxInt, 2, false, false)
	f.Add(bytes.Repeat([]byte{0xff}, 9), 0, 0, 8, 0, 8, false, false)
	f.Fuzz(func(t *testing.T, data []byte, opening, texts, header, at, size int, be, lines bool) {
		framing := wire.Framing{Port: 1, OpeningSize: opening, OpeningTexts: texts,
			HeaderSize: header, LengthAt: at, LengthSize: size, BigEndian: be, Lines: lines}
		if checkFraming(framing) != nil || !hasFrames(framing) {
			return
		}
		in := frameReader{framing, bufio.NewReaderSize(iotest.HalfReader(bytes.NewReader(data)), 16)}
		head, err := in.readOpening()
		if err != nil {
			return
		}
		if !bytes.HasPrefix(data, head) || len(head) < opening+texts {
			t.Fatalf("got the opening %q", head)
		}
		messages, rest := splitAll(framing, data[len(head):])
		for _, want := range messages {
			if got, err := in.next(); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("got %q, %v, want %q", got, err, want)
			}
		}
		if _, err := in.next(); err == nil || errors.Is(err, io.EOF) != (len(rest) == 0) {
			t.Fatalf("got %v for the rest %q", err, rest)
		}
	})
}

func TestALengthAloneTakesLittleMemory(t *testing.T) {
	in := frameReader{wire.Framing{HeaderSize: 4, LengthSize: 4, BigEndian: true},
		bufio.NewReader(bytes.NewReader([]byte("\x20\x00\x00\x00abc")))}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := in.next()
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err == nil || used > 64<<20 {
		t.Errorf("got %v after allocating %d bytes", err, used)
	}
}

// FuzzGRPCStream checks that the peer gets exactly the whole messages of a stream, that a truncated
// stream does not look complete, and that only a complete call of one message can be duplicated.
func FuzzGRPCStream(f *testing.F) {
	two := slices.Concat(grpcMessage("a"), grpcMessage("bc"))
	for n := range len(two) + 1 {
		f.Add(two[:n])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		messages, rest := splitAll(
			wire.Framing{HeaderSize: 5, LengthAt: 1, LengthSize: 4, BigEndian: true}, data)
		withLink(t, wire.Framing{}, wire.MessageFaults{}, func(t *testing.T, l *testLink) {
			var running sync.WaitGroup
			single := false
			in := readStream(t.Context(), &running, bytes.NewReader(data), func([]byte) { single = true })
			c := call{exchange: &exchange{relay: &l.relay, to: peerAddress()}}
			body, out := io.Pipe()
			running.Go(func() { _ = out.CloseWithError(c.forwardStream(t.Context(), in, out)) })
			got, err := io.ReadAll(body)
			running.Wait()
			if !bytes.Equal(got, slices.Concat(messages...)) || (err == nil) != (len(rest) == 0) ||
				single != (len(messages) == 1 && len(rest) == 0) {
				t.Errorf("got %q, %v, single: %v, for %q and the rest %q", got, err, single, messages, rest)
			}
		})
	})
}

// untimedConn is a connection that ignores deadlines.
type untimedConn struct{ net.Conn }

func (untimedConn) SetReadDeadline(time.Time) error { return nil }

// FuzzHTTPSplitter checks that no byte is lost or added, and that the bounds of requests and
// responses do not depend on how the bytes arrive.
func FuzzHTTPSplitter(f *testing.F) {
	const chunked = "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\nSum: 1\r\n\r\n"
	f.Add([]byte("PUT / HTTP/1.1\r\nContent-Length: 1\r\n\r\naPUT / HTTP/1.1\r\n"+chunked+"GE"), "")
	f.Add([]byte("HTTP/1.1 200 OK\r\n"+chunked+"HTTP/1.0 200 OK\r\n\r\nrest"), http.MethodGet)
	f.Add([]byte("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nHTTP/1.1 100 \r\n\r\n"), http.MethodHead)
	f.Fuzz(func(t *testing.T, data []byte, responseTo string) {
		parse := func(r *bufio.Reader) error {
			if responseTo != "" {
				return readResponse(r, &http.Request{Method: responseTo})
			}
			_, err := readRequest(r)
			return err
		}
		split := func(from io.Reader) (parts [][]byte) {
			in := newSplitter(untimedConn{}, from)
			for in.more() {
				text, err := in.next(parse)
				if err != nil {
					break
				}
				parts = append(parts, text)
			}
			rest, err := io.ReadAll(in.rest())
			if parts = append(parts, rest); err != nil || !bytes.Equal(slices.Concat(parts...), data) {
				t.Fatalf("got %q, %v", parts, err)
			}
			return parts
		}
		atOnce, slowly := split(bytes.NewReader(data)), split(iotest.OneByteReader(bytes.NewReader(data)))
		if !slices.EqualFunc(atOnce, slowly, bytes.Equal) {
			t.Errorf("got %q at once, and %q byte by byte", atOnce, slowly)
		}
	})
}

// FuzzExchange checks that a relay that only delays messages delivers whatever the nodes say.
func FuzzExchange(f *testing.F) {
	f.Add("GET / HTTP/1.1\r\n\r\n", "HTTP/1.1 204 \r\n\r\n", "PUT / HTTP/1.1\r\nContent-Length: 2\r\n")
	f.Add("PRI * HT", "\x16\x03", "TP")
	f.Fuzz(func(t *testing.T, request, response, next string) {
		if bytes.HasPrefix([]byte(request+next), []byte(http2Preface)) {
			return // the relay encodes HTTP/2 anew
		}
		late := wire.MessageFaults{Late: 0.5, Delay: time.Second}
		withLink(t, wire.Framing{}, late, func(_ *testing.T, l *testLink) {
			l.play([]string{request, response, next, response}, func(int) {})
		})
	})
}

func TestALargeMessageIsReadInChunks(t *testing.T) {
	want := append([]byte("\x00\x20\x00\x01"), bytes.Repeat([]byte("abc"), 0x200001/3)...)
	in := frameReader{wire.Framing{HeaderSize: 4, LengthSize: 4, BigEndian: true},
		bufio.NewReader(bytes.NewReader(slices.Concat(want, want)))}
	if got, err := in.next(); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes, %v, want the %d bytes of the first message", len(got), err, len(want))
	}
}
