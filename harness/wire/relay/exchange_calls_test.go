package relay

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

func grpcMessage(text string) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(text))), text...)
}

// readTexts calls each for the gRPC messages of r.
func readTexts(r io.Reader, each func(string)) error {
	for {
		head := make([]byte, 5)
		if _, err := io.ReadFull(r, head); err != nil {
			if err == io.EOF {
				return nil
			}
			return err
		}
		text := make([]byte, binary.BigEndian.Uint32(head[1:]))
		if _, err := io.ReadFull(r, text); err != nil {
			return err
		}
		each(string(text))
	}
}

// echo is a peer that notes each message and sends it back.
func (l *testLink) echo(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/grpc")
	err := readTexts(r.Body, func(text string) {
		l.receive(text)
		if r.ProtoMajor == 2 {
			_, _ = flusher{w}.Write(grpcMessage(text))
		} else {
			_, _ = w.Write(grpcMessage(text))
		}
	})
	if err == nil && r.ProtoMajor == 2 {
		w.Header().Set(http.TrailerPrefix+"Grpc-Status", "0")
	}
}

// invoke makes a call, and returns the messages of the response and whether the call succeeded.
func invoke(ctx context.Context, c *http.Client, path string, body io.Reader) ([]string, bool) {
	req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://n2"+path, body)
	req.Header.Set("Content-Type", "application/grpc")
	res, err := c.Do(req)
	if err != nil {
		return nil, false
	}
	defer res.Body.Close()
	var got []string
	err = readTexts(res.Body, func(text string) { got = append(got, text) })
	return got, err == nil && (res.ProtoMajor == 1 || res.Trailer.Get("Grpc-Status") == "0")
}

func numberTexts(n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprintf("%03d", i))
	}
	return all
}

func sorted(texts []string) []string { return slices.Sorted(slices.Values(texts)) }

func countDistinct(texts []string) int {
	return len(slices.Compact(sorted(texts)))
}

func TestFaultsOfCalls(t *testing.T) {
	const n = 60
	type result struct {
		got       []string // by the peer
		succeeded int
		wire.MessageCount
	}
	twice := wire.MessageFaults{Duplicate: 1, Delay: time.Second}
	late := wire.MessageFaults{Late: 0.5, Delay: time.Second}
	for _, c := range []struct {
		name, path string
		faults     wire.MessageFaults
		ok         func(result) bool
	}{
		{"the zero value changes nothing", "/raft/vote", wire.MessageFaults{}, func(r result) bool {
			return r.succeeded == n && slices.Equal(r.got, numberTexts(n)) &&
				r.MessageCount == wire.MessageCount{Messages: 2 * n}
		}},
		{"a repeatable request arrives twice", "/raft/vote", twice, func(r result) bool {
			return r.succeeded == n && len(r.got) == 2*n && countDistinct(r.got) == n && r.Duplicated == n
		}},
		{"a forwarded write arrives once", "/raft/vote/forward", twice, func(r result) bool {
			return r.succeeded == n && len(r.got) == n && r.Duplicated == 0
		}},
		{"late requests are overtaken", "/kv", late, func(r result) bool {
			return r.succeeded == n && len(r.got) == n && !slices.IsSorted(r.got) && r.Overtaken > 0
		}},
		{"each lost request or response fails one call", "/kv", wire.MessageFaults{Loss: 0.3},
			func(r result) bool {
				return r.succeeded == n-int(r.Lost) && r.succeeded < len(r.got) && len(r.got) < n
			}},
	} {
		for _, http2 := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, gRPC %v", c.name, http2), func(t *testing.T) {
				withLink(t, wire.Framing{Repeatable: "/a /raft/*"}, c.faults, func(t *testing.T, l *testLink) {
					client := l.client(http2, l.echo)
					var calls sync.WaitGroup
					var succeeded atomic.Int64
					for _, text := range numberTexts(n) {
						calls.Go(func() {
							got, ok := invoke(t.Context(), client, c.path, bytes.NewReader(grpcMessage(text)))
							if ok && slices.Equal(got, []string{text}) {
								succeeded.Add(1)
							} else if ok {
								t.Errorf("got the response %q to %q", got, text)
							}
						})
						time.Sleep(10 * time.Millisecond)
					}
					calls.Wait()
					r := result{succeeded: int(succeeded.Load())}
					if r.got, r.MessageCount = l.settled(); !c.ok(r) {
						t.Errorf("got %+v", r)
					}
				})
			})
		}
	}
}

func TestALateRequestArrivesAfterItsCallerGaveUp(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		late := wire.MessageFaults{Late: 1, Delay: 30 * time.Second}
		withLink(t, wire.Framing{}, late, func(t *testing.T, l *testLink) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()
			_, ok := invoke(ctx, l.client(http2, l.echo), "/a", bytes.NewReader(grpcMessage("old")))
			if got, _ := l.settled(); ok || !slices.Equal(got, []string{"old"}) {
				t.Errorf("gRPC %v: call succeeded: %v; the peer got %q", http2, ok, got)
			}
		})
	}
}

func TestFaultsOfStreams(t *testing.T) {
	const n = 100
	all := numberTexts(n)
	twice := wire.MessageFaults{Duplicate: 1}
	late := wire.MessageFaults{Late: 0.5, Delay: time.Second}
	loss := wire.MessageFaults{Loss: 0.2}
	for _, c := range []struct {
		name    string
		framing wire.Framing
		faults  wire.MessageFaults
		breaks  bool
		ok      func(got []string) bool // for each direction
	}{
		{"late messages keep their order", wire.Framing{}, late, false,
			func(got []string) bool { return slices.Equal(got, all) }},
		{"a loss breaks the stream and leaves no gap", wire.Framing{}, loss, true,
			func(got []string) bool { return len(got) < n && slices.Equal(got, all[:len(got)]) }},
		{"an ordered stream has no duplicates", wire.Framing{Repeatable: "/s"}, twice, false,
			func(got []string) bool { return slices.Equal(got, all) }},
		{"an unordered stream has no duplicates", wire.Framing{Unordered: "/s"}, twice, false,
			func(got []string) bool { return slices.Equal(got, all) }},
		{"an unordered stream is reordered", wire.Framing{Unordered: "/s"}, late, false,
			func(got []string) bool { return slices.Equal(sorted(got), all) && !slices.IsSorted(got) }},
		{"an unordered stream has gaps", wire.Framing{Unordered: "/s"}, loss, false,
			func(got []string) bool { return len(got) < n && len(got) > n/3 && slices.IsSorted(got) }},
		{"an unordered, repeatable stream has duplicates",
			wire.Framing{Unordered: "/s", Repeatable: "/s"}, twice, false,
			func(got []string) bool { return len(got) >= 2*n-1 && countDistinct(got) == n }},
	} {
		t.Run(c.name, func(t *testing.T) {
			withLink(t, c.framing, wire.MessageFaults{}, func(t *testing.T, l *testLink) {
				body, out := io.Pipe()
				l.running.Go(func() {
					defer out.Close()
					for i, text := range all {
						_, _ = out.Write(grpcMessage(text))
						if time.Sleep(10 * time.Millisecond); i == 0 {
							l.change(c.faults) // the stream is open
						}
					}
				})
				echoed, ok := invoke(t.Context(), l.client(true, l.echo), "/s", body)
				got, count := l.settled()
				if ok == c.breaks || !c.ok(got) || !c.ok(echoed) || (count.Delayed > 0) != (c.faults == late) {
					t.Errorf("succeeded: %v; the peer got %q, the node %q; %+v", ok, got, echoed, count)
				}
			})
		})
	}
}

func TestAStatusWithoutMessagesStaysInTheHeaders(t *testing.T) {
	for status, faults := range map[string]wire.MessageFaults{"9": {}, "14": {Loss: 1}} {
		withLink(t, wire.Framing{}, faults, func(t *testing.T, l *testLink) {
			res, err := l.client(true, func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/grpc")
				w.Header().Set("Grpc-Status", "9")
			}).Post("http://n2/a", "application/grpc", bytes.NewReader(grpcMessage("a")))
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()
			if res.Header.Get("Grpc-Status") != status || res.ContentLength != 0 {
				t.Errorf("got %v and length %d, want only the status %s", res.Header, res.ContentLength, status)
			}
		})
	}
}

func TestHTTP2WithoutGRPCHasNoFaults(t *testing.T) {
	withLink(t, wire.Framing{}, wire.MessageFaults{Loss: 1}, func(t *testing.T, l *testLink) {
		res, err := l.client(true, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(w, r.Body)
		}).Post("http://n2/a", "text/plain", strings.NewReader("hello"))
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		got, err := io.ReadAll(res.Body)
		if _, n := l.settled(); string(got) != "hello" || n != (wire.MessageCount{Unsplit: 1}) {
			t.Errorf("got %q, %v and %+v", got, err, n)
		}
	})
}
