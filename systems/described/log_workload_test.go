package described

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

const logFile = `
name: broker
port: 80
status: {path: /status, answers: [{is: ok}], role: leader}
workloads:
  log:
    append: {method: POST, path: "/{{.Key}}", body: "{{.Value}}", answers: [{is: ok}],
             offset: "{{.JSON.at}}"}
    read:
      path: /{{.Key}}?after={{sub .Offset 1}}
      answers: [{status: [200], is: ok}, {status: [404], is: absent}]
      items: "{{json .JSON}}"
      item: {offset: "{{.Item.key}}", value: "{{.Item.the_value}}"}
`

// doLog returns the result of an operation on a log, or "error".
func doLog(ctx context.Context, conn sut.KV, f, value string) string {
	result, err := conn.(sut.Doer).Do(ctx, "log", f, "g", json.RawMessage(value))
	if err != nil {
		return "error"
	}
	return string(result)
}

func TestRequestsOfALog(t *testing.T) {
	for _, tc := range []struct {
		file, f       string
		status        int
		body          string
		request, want string
	}{
		{logFile, "append", 200, `{"at":"12"}`, "POST /g 7", "12"},
		{logFile, "append", 200, `{}`, "POST /g 7", "error"},
		{strings.Replace(logFile, `offset: "{{.JSON.at}}"`, "", 1), "append", 200, "", "POST /g 7", ""},
		{logFile, "read", 200, `[{"key":9007199254740993,"the_value":5}]`, "GET /g?after=6",
			`[[9007199254740993,"5"]]`},
		{logFile, "read", 200, `[{"key":"a","the_value":5}]`, "GET /g?after=6", "error"},
		{logFile, "read", 404, "", "GET /g?after=6", "[]"},
	} {
		s := open(t, tc.file, nil)
		n, request := serve(t, s, tc.status, tc.body)
		if got := doLog(t.Context(), dial(t, s, n), tc.f, "7"); got != tc.want || *request != tc.request {
			t.Errorf("%s after %s: got %q from %q, want %q from %q", tc.f, tc.body, got, *request, tc.want,
				tc.request)
		}
	}
	wantValidationError(t, strings.Replace(logFile, "?after={{sub .Offset 1}}", "", 1),
		"must use .Offset")
}

func TestTheReadOfALogMayBeAStream(t *testing.T) {
	const method = "/kv.Store/Watch"
	file := "protos: [kv.proto]" + strings.NewReplacer("path: /{{.Key}}?after={{sub .Offset 1}}",
		"grpc: kv.Store/Watch\n      body: '{\"key\":\"{{.Offset}}\"}'",
		"[{status: [200], is: ok}, {status: [404], is: absent}]", "[{is: ok}]").Replace(logFile)
	frame := func(offset, value string) string {
		message := field(1, offset) + field(2, value)
		return string(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message)))) + message
	}
	two := frame("3", "17") + frame("5", "18")
	for _, tc := range []struct {
		name, sent string
		status     string // empty if the stream stays open
		hangs      bool   // the node responds to no other request either
		want       string
	}{
		{"a stream that ends", two, "0", false, `[[3,"17"],[5,"18"]]`},
		{"an empty stream", "", "0", false, "[]"},
		{"OUT_OF_RANGE after messages", two, "11", false, `[[3,"17"],[5,"18"]]`},
		{"an error within a message", two[:len(two)-1], "14", false, `[[3,"17"]]`},
		{"an error without messages", "", "14", false, "error"},
		{"an end within a message", two[:len(two)-1], "0", false, "error"},
		{"an open stream, in the middle of a message", two[:len(two)-1], "", false, `[[3,"17"]]`},
		{"an open stream without messages", "", "", false, "[]"},
		{"a node that hangs", "", "", true, "error"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			s := openWithFiles(t, file, protoFiles())
			conn := serveHTTP2(t, s, func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.URL.Path != method && tc.hangs:
					cancel() // the operation times out
				case r.URL.Path != method:
					w.Header().Set("Grpc-Status", "12")
					return
				case tc.sent != "" || tc.status != "":
					_, _ = w.Write([]byte(tc.sent))
					_ = http.NewResponseController(w).Flush()
				}
				if tc.status == "" {
					<-r.Context().Done()
				}
				w.Header().Set(http.TrailerPrefix+"Grpc-Status", tc.status)
			})
			if got := doLog(ctx, conn, "read", "3"); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}
