package server

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/node/kv"
	"github.com/raftcheck/raftcheck/node/wire"
)

// TestOnlyTextIsAccepted checks that every route definitely rejects strings that JSON cannot
// represent, which would be stored as something else.
func TestOnlyTextIsAccepted(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	leader := c.leader()
	bad := map[string]string{
		"bytes that are no UTF-8": "a\xff", "half a pair": `\ud83d`, "the other half": `\ude00`,
		"halves in the wrong order": `\ude00\ud83d`, "half a pair before a text": `\ud83dx\ude00`,
	}
	for name, text := range bad {
		for _, r := range [][2]string{
			{"put", `{"key":"k","value":"` + text + `"}`}, {"put", `{"key":"` + text + `","value":"v"}`},
			{"append", `{"key":"k","value":"` + text + `"}`}, {"delete", `{"key":"` + text + `"}`},
			{"increment", `{"key":"` + text + `"}`}, {"get", `{"key":"` + text + `"}`},
			{"cas", `{"key":"k","old":"` + text + `","new":"v"}`}, {"list", `{"prefix":"` + text + `"}`},
			{"txn", `{"then":[{"op":"put","key":"k","value":"` + text + `"}]}`},
			{"txn", `{"compare":[{"key":"k","value":"` + text + `"}]}`},
			{"admin/members", `{"voters":["` + text + `"]}`},
		} {
			got, err := c.call(leader, r[0], r[1])
			if err != nil || got.Status != 400 || got.Code != "bad_request" || !got.Definite {
				t.Errorf("%s: %s %q: %+v, %v", name, r[0], r[1], got, err)
			}
		}
	}
	for _, command := range []*kv.Command{
		{Op: kv.OpPut, Key: "k", Value: "\xff"}, {Op: kv.OpPut, Key: "\xff", Value: "v"},
		{Op: kv.OpAppend, Key: "k", Value: "\xff"}, {Op: kv.OpCAS, Key: "k", Old: "\xff", Value: "v"},
		{Op: kv.OpTxn, Txn: &kv.Txn{Then: []kv.Step{{Op: kv.OpPut, Key: "k", Value: "\xff"}}}},
	} {
		_, err := c.dial(leader).Do(t.Context(), command)
		e, ok := errors.AsType[*wire.Error](err)
		if !ok || e.Code != "bad_request" || !e.Definite {
			t.Errorf("%+v over the binary protocol: %v", command, err)
		}
	}
	for _, good := range []string{`\ud83d\ude00`, "😀", `\\ud83d`, `\u0000\n`, "\ufffd"} {
		r, err := c.call(leader, "put", `{"key":"k","value":"`+good+`"}`)
		if err != nil || r.Status != 200 {
			t.Errorf("%q is text: %+v, %v", good, r, err)
		}
	}
}

// TestLargeAnswersArrive checks that a transaction may read more than a request can hold.
func TestLargeAnswersArrive(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 1)
	conn := c.dial(c.leader())
	value := strings.Repeat("v", kv.MaxValue)
	if _, err := conn.Do(t.Context(), &kv.Command{Op: kv.OpPut, Key: "k", Value: value}); err != nil {
		t.Fatal(err)
	}
	read := slices.Repeat([]kv.Step{{Op: kv.OpGet, Key: "k"}}, 6)
	r, err := conn.Do(t.Context(), &kv.Command{Op: kv.OpTxn, Txn: &kv.Txn{Then: read}})
	if err != nil || len(r.Steps) != len(read) || r.Steps[len(read)-1].Value != value {
		t.Errorf("got %d answers and %v, want %d values", len(r.Steps), err, len(read))
	}
}

// TestRequestsThatNeverEndAreClosed opens connections that begin a request, in either protocol.
func TestRequestsThatNeverEndAreClosed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, func(cfg *Config) {
		cfg.timeouts = timeouts{300 * time.Millisecond, time.Second, 600 * time.Millisecond}
	})
	c.start(1)
	c.leader()
	put := "POST /v1/put HTTP/1.1\r\nHost: n1\r\nContent-Length: 100\r\n"
	nowhere := "POST /nowhere HTTP/1.1\r\nHost: n1\r\nContent-Length: 100\r\n\r\n{"
	get := wire.AppendRequest([]byte(wire.Magic), 1, wire.KindGet, []byte("k"))
	for name, begin := range map[string]string{
		"a header": put, "a body": put + "\r\n{", "a body that nobody reads": nowhere,
		"a frame": string(get[:len(get)-1]), "nothing after the binary protocol's name": wire.Magic,
		"nothing after an answer": string(get),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conn, err := net.Dial("tcp", c.peers[0].ClientAddr())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := conn.Write([]byte(begin)); err != nil {
				t.Fatal(err)
			}
			if err := conn.SetDeadline(time.Now().Add(patience / 2)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error("the connection stays open")
			}
		})
	}
}

// TestTimeoutsDoNotLimitWaiting stops two of three nodes, so that a request waits longer than the
// request timeout. It must still be answered, and so must the next request on the same connection.
func TestTimeoutsDoNotLimitWaiting(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, func(cfg *Config) {
		cfg.timeouts = timeouts{time.Second, patience, time.Second}
	})
	leader := c.leader()
	c.kill(leader%3 + 1)
	c.kill((leader+1)%3 + 1)
	conn := c.dial(leader)
	done := make(chan error, 1)
	go func() {
		_, err := conn.Do(t.Context(), &kv.Command{Op: kv.OpPut, Key: "k", Value: "v"})
		done <- err
	}()
	for range 2 {
		r, err := c.call(leader, "put", `{"key":"k","value":"v","timeout_ms":1200}`)
		if err != nil || r.Status == 200 || r.Code == "" {
			t.Errorf("over HTTP: %+v, %v", r, err)
		}
	}
	c.start(leader%3 + 1)
	err := <-done
	if _, refused := errors.AsType[*wire.Error](err); err != nil && !refused {
		t.Errorf("over the binary protocol: %v", err)
	}
}
