package described

import (
	"bufio"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
)

const plainFile = `
name: store
port: 80
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
`

// getFrom reads a key from a node that sends raw and then closes the connection.
func getFrom(t *testing.T, raw string) (sut.Value, error) {
	t.Helper()
	s := open(t, plainFile, nil)
	addr := listen(t, func(conn net.Conn) {
		if _, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
			_, _ = io.WriteString(conn, raw)
		}
	})
	return dial(t, s, nodeAt(s, addr)).Get(t.Context(), "k")
}

func compress(format, text string) string {
	var out strings.Builder
	var w io.WriteCloser
	switch format {
	case "gzip":
		w = gzip.NewWriter(&out)
	case "zlib":
		w = zlib.NewWriter(&out)
	case "flate":
		w, _ = flate.NewWriter(&out, flate.BestSpeed)
	case "zstd":
		w, _ = zstd.NewWriter(&out)
	}
	_, _ = io.WriteString(w, text)
	_ = w.Close()
	return out.String()
}

const okLine = "HTTP/1.1 200 OK\r\n"

func encodedResponse(coding, body string) string {
	return fmt.Sprintf("%sContent-Encoding: %s\r\nContent-Length: %d\r\n\r\n%s", okLine, coding,
		len(body), body)
}

func TestAResponseIsAValueOnlyInFull(t *testing.T) {
	const value = "[17]"
	const chunks = "1\r\n[\r\n3;x=y\r\n17]\r\n0\r\nA: b\r\n\r\n"
	for name, raw := range map[string]string{
		"a length":        encodedResponse("identity", value),
		"chunks":          okLine + "Transfer-Encoding: chunked\r\n\r\n" + chunks,
		"no length":       "HTTP/1.0 200 OK\r\n\r\n" + value,
		"early hints":     "HTTP/1.1 103 Early Hints\r\n\r\n" + encodedResponse("", value),
		"gzip, no length": okLine + "Content-Encoding: gzip\r\n\r\n" + compress("gzip", value),
		"zstd, no length": okLine + "Content-Encoding: zstd\r\n\r\n" + compress("zstd", value),
		"raw deflate":     encodedResponse("deflate", compress("flate", value)),
		"two codings":     encodedResponse("deflate, X-GZIP", compress("gzip", compress("zlib", value))),
	} {
		t.Run(name, func(t *testing.T) {
			if v, err := getFrom(t, raw); v.Data != value {
				t.Errorf("got %v, %v", v, err)
			}
			for n := range len(raw) {
				if v, err := getFrom(t, raw[:n]); err == nil || sut.Definite(err) || sut.IsUnreadable(err) {
					t.Errorf("%q: got %v, %v, want an unknown outcome", raw[:n], v, err)
				}
			}
		})
	}
}

func TestAResponseThatCannotBeDecodedIsUnreadable(t *testing.T) {
	mebibyte := compress("gzip", strings.Repeat("0", 1<<20))
	for want, raw := range map[string]string{
		`encoding "br"`:  encodedResponse("br", "17"),
		"invalid header": encodedResponse("gzip", "text that is not compressed"),
		"unexpected EOF": encodedResponse("gzip", mebibyte[:100]),
		"more than 64":   encodedResponse("gzip", strings.Repeat(mebibyte, httpbody.MaxBytes>>20+1)),
		"at most 4":      encodedResponse(strings.Repeat("gzip,", 5), "17"),
		"in chunks":      "HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n17\r\n0\r\n\r\n",
		"status 206":     "HTTP/1.1 206 \r\nContent-Range: bytes 0-0/2\r\nContent-Length: 1\r\n\r\n1",
		"status 101":     "HTTP/1.1 101 \r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n17",
	} {
		if _, err := getFrom(t, raw); !sut.IsUnreadable(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an unreadable answer with %q", err, want)
		}
	}
}

func TestACompressedMessageOfGRPCIsDecoded(t *testing.T) {
	message := compress("gzip", field(2, "0"))
	for coding, want := range map[string]string{"gzip": "=0", "snappy": "unknown", "": "unknown"} {
		answer := func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Grpc-Encoding", coding)
			w.Header().Set("Grpc-Status", "0")
			_, _ = w.Write(append([]byte{1, 0, 0, 0, byte(len(message))}, message...))
		}
		server := httptest.NewUnstartedServer(http.HandlerFunc(answer))
		server.Config.Protocols = new(http.Protocols)
		server.Config.Protocols.SetUnencryptedHTTP2(true)
		server.Start()
		t.Cleanup(server.Close)
		s := openWithFiles(t, grpcFile+"protos: kv.proto", protoFiles())
		v, err := dial(t, s, nodeAt(s, server.Listener.Addr())).Get(t.Context(), "k")
		if describeGet(v, err) != want {
			t.Errorf("%q: got %v, %v, want %s", coding, v, err, want)
		}
	}
}

func TestADequeueByGETIsSentOnce(t *testing.T) {
	s := open(t, plainFile+`
workloads:
  queue:
    enqueue: {method: POST, path: /, answers: [{is: ok}]}
    dequeue: {method: GET, path: /, answers: [{is: ok}]}
`, nil)
	var requests atomic.Int32
	// An http.Transport would repeat the second request, whose connection had been idle.
	addr := listen(t, func(conn net.Conn) {
		for _, raw := range []string{encodedResponse("", "17"), ""} {
			if _, err := http.ReadRequest(bufio.NewReader(conn)); err != nil || requests.Add(1) == 2 {
				return
			}
			_, _ = io.WriteString(conn, raw)
		}
	})
	queue := dial(t, s, nodeAt(s, addr)).(sut.Doer)
	if got, err := queue.Do(t.Context(), "queue", "dequeue", "q", nil); string(got) != "17" {
		t.Fatalf("got %s, %v", got, err)
	}
	_, err := queue.Do(t.Context(), "queue", "dequeue", "q", nil)
	if err == nil || sut.Definite(err) || requests.Load() != 2 {
		t.Errorf("got %v after %d requests, want an unknown outcome after 2", err, requests.Load())
	}
}

func TestOnlyASuccessThatClaimsToBeJSONIsUnreadableForAFailedCondition(t *testing.T) {
	const jsonType = "application/json; charset=utf-8"
	for _, c := range []struct {
		status            int
		contentType, body string
		want              bool
	}{
		{200, jsonType, `{"done":`, true},
		{200, jsonType, `[1]`, false},
		{200, jsonType, ``, false},
		{200, "text/plain", `{"done":`, false},
		{503, jsonType, `{"done":`, false},
	} {
		s := open(t, strings.ReplaceAll(plainFile, "{is: ok}", `{when: "{{.JSON.done}}", is: ok}`), nil)
		addr := listen(t, func(conn net.Conn) {
			if _, err := http.ReadRequest(bufio.NewReader(conn)); err == nil {
				fmt.Fprintf(conn, "HTTP/1.1 %d \r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s",
					c.status, c.contentType, len(c.body), c.body)
			}
		})
		err := dial(t, s, nodeAt(s, addr)).Put(t.Context(), "k", "1")
		if err == nil || sut.Definite(err) || sut.IsUnreadable(err) != c.want {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
