package described

import (
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

const grpcFile = `
name: store
port: 80
headers: {token: t}
get:
  grpc: kv.Store/Get
  body: '{"key":{{json .Key}}}'
  answers: [{status: [5], is: absent}, {is: ok}]
  value: "{{.JSON.the_value}}"
put:
  grpc: kv.Store/Put
  body: '{"key":{{json .Key}},"the_value":{{json .Value}}}'
  answers: [{is: ok}]
errors: [{status: [9], when: '{{eq .Body "not leader"}}', is: fail}]
`

func protoFiles() map[string]string {
	return map[string]string{
		"kv.proto": `syntax = "proto3"; package kv; import "pair.proto";
			service Store {
				rpc Get(Pair) returns (Pair); rpc Put(Pair) returns (Pair);
				rpc Watch(Pair) returns (stream Pair);
			}`,
		"pair.proto": `syntax = "proto3"; package kv;
			message Pair { string key = 1; string the_value = 2; }`,
	}
}

// openWithFiles opens a system whose files were saved.
func openWithFiles(t *testing.T, text string, files map[string]string) *System {
	t.Helper()
	s, err := New(sut.Ref{Name: "store.yaml", Spec: text, Files: files})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// nodeAt returns the node that listens at addr, and makes its port the port of s.
func nodeAt(s *System, addr net.Addr) sut.Node {
	at := netip.MustParseAddrPort(addr.String())
	s.spec.Ports = []uint16{at.Port()}
	return sut.Node{ID: "n1", Addr: at.Addr()}
}

func field(number protowire.Number, value string) string {
	return string(protowire.AppendString(protowire.AppendTag(nil, number, protowire.BytesType), value))
}

// grpcHandler serves calls with a function from a path and a message to a code and a message or
// the text of an error. An empty code is not sent.
func grpcHandler(call func(path, message string) (code, answer string)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		code, answer := "16", "no token"
		if r.ProtoMajor == 2 && r.Header.Get("token") == "t" {
			code, answer = call(r.URL.Path, string(body[5:]))
		}
		if code != "0" && code != "" {
			w.Header().Set("Grpc-Status", code)
			w.Header().Set("Grpc-Message", answer)
			return
		}
		_, _ = w.Write(append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(answer))), answer...))
		if code != "" {
			_ = http.NewResponseController(w).Flush()
			w.Header().Set(http.TrailerPrefix+"Grpc-Status", code)
		}
	}
}

func serveGRPC(t *testing.T, s *System, call func(path, message string) (string, string)) sut.KV {
	t.Helper()
	return serveHTTP2(t, s, grpcHandler(call))
}

func serveHTTP2(t *testing.T, s *System, handler http.HandlerFunc) sut.KV {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	t.Cleanup(server.Close)
	return dial(t, s, nodeAt(s, server.Listener.Addr()))
}

// describeGet returns the result of a get as a word.
func describeGet(v sut.Value, err error) string {
	switch {
	case err != nil:
		return string(sysfile.MeaningOfError(err))
	case !v.Present:
		return "absent"
	}
	return "=" + v.Data
}

func TestGRPCResponsesFollowTheRules(t *testing.T) {
	for _, c := range []struct{ name, code, answer, want string }{
		{"a value", "0", field(2, "17"), "=17"},
		{"a field with its default value", "0", "", "="},
		{"an error that a rule lists", "5", "", "absent"},
		{"an error with an escaped text", "9", "not%20leader", "fail"},
		{"an error does not match an ok rule without a status", "14", "", "unknown"},
		{"a message without a status", "", field(2, "17"), "unknown"},
		{"a malformed message", "0", "\x12\x7f", "unknown"},
	} {
		s := openWithFiles(t, grpcFile+"protos: kv.proto", protoFiles())
		kv := serveGRPC(t, s, func(path, message string) (string, string) {
			if path != "/kv.Store/Get" || message != field(1, "k") {
				t.Errorf("%s: the server got %s %q", c.name, path, message)
			}
			return c.code, c.answer
		})
		if v, err := kv.Get(t.Context(), "k"); describeGet(v, err) != c.want {
			t.Errorf("%s: got %v, %v, want %s", c.name, v, err, c.want)
		}
	}
}

func TestGRPCBodyThatDoesNotFitIsNotSent(t *testing.T) {
	text := strings.Replace(grpcFile, `{"key"`, `{"kee"`, 1) + "protos: kv.proto"
	kv := serveGRPC(t, openWithFiles(t, text, protoFiles()), func(_, _ string) (string, string) {
		t.Error("the request was sent")
		return "0", ""
	})
	if _, err := kv.Get(t.Context(), "k"); !sut.Definite(err) || !sut.IsOwn(err) {
		t.Errorf("got %v, want a definite error of our own", err)
	}
}

func TestGRPCByReflection(t *testing.T) {
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{
		Accessor: protocompile.SourceAccessorFromMap(protoFiles()),
	}}
	files, err := compiler.Compile(t.Context(), "kv.proto", "pair.proto")
	if err != nil {
		t.Fatal(err)
	}
	answers := map[string]string{}
	for i, request := range []string{field(4, "kv.Store"), field(3, "pair.proto")} {
		raw, err := proto.Marshal(protodesc.ToFileDescriptorProto(files[i]))
		if err != nil {
			t.Fatal(err)
		}
		answers[request] = field(4, field(1, string(raw)))
	}
	for _, version := range []string{"v1", "v1alpha", "none"} {
		var reflections atomic.Int32
		kv := serveGRPC(t, open(t, grpcFile, nil), func(path, message string) (string, string) {
			switch path {
			case "/grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo":
				reflections.Add(1)
				return "0", answers[message]
			case "/kv.Store/Get":
				return "0", field(2, "17")
			}
			return "12", ""
		})
		for range 2 {
			v, err := kv.Get(t.Context(), "k")
			if version == "none" {
				if !sut.Definite(err) || !sut.IsHopeless(err) || !strings.Contains(err.Error(), "protos") {
					t.Errorf("without reflection: got %v, want a hopeless error that names protos", err)
				}
			} else if v.Data != "17" || reflections.Load() != 2 {
				t.Errorf("%s: got %v, %v after %d requests for 2 files", version, v, err, reflections.Load())
			}
		}
	}
}

// listen calls handle for each connection to a new port of the loopback address.
func listen(t *testing.T, handle func(net.Conn)) net.Addr {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				defer conn.Close()
				handle(conn)
			}()
		}
	}()
	return l.Addr()
}

// An [http.Transport] would repeat the request after the first three of these frames.
func TestGRPCRequestIsNeverSentTwice(t *testing.T) {
	const headersFrame, settings = 1, "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	const resetStream = "\x00\x00\x04\x03\x00\x00\x00\x00\x01"
	const goAway = "\x00\x00\x08\x07\x00\x00\x00\x00\x00"
	for name, frame := range map[string]string{
		"a refused stream":    resetStream + "\x00\x00\x00\x07",
		"a protocol error":    resetStream + "\x00\x00\x00\x01",
		"GOAWAY":              goAway + "\x00\x00\x00\x00\x00\x00\x00\x00",
		"a closed connection": "",
	} {
		var requests atomic.Int32
		s := openWithFiles(t, grpcFile+"protos: kv.proto", protoFiles())
		kv := dial(t, s, nodeAt(s, listen(t, func(conn net.Conn) {
			_, _ = io.CopyN(io.Discard, conn, 24) // the preface
			_, _ = io.WriteString(conn, settings)
			for header := make([]byte, 9); ; {
				if _, err := io.ReadFull(conn, header); err != nil {
					return
				}
				_, _ = io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(header)>>8))
				if header[3] == headersFrame {
					if requests.Add(1); frame == "" {
						return
					}
					_, _ = io.WriteString(conn, frame)
				}
			}
		})))
		for sent := int32(1); sent <= 2; sent++ {
			err := kv.Put(t.Context(), "k", "1")
			if sysfile.MeaningOfError(err) != sysfile.MeansUnknown || requests.Load() != sent {
				t.Errorf("%s: %v after %d requests, want unknown after %d", name, err, requests.Load(), sent)
			}
		}
	}
}

func TestFilesTravelWithTheRef(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "api"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range protoFiles() {
		if err := os.WriteFile(filepath.Join(dir, "api", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	ref := sut.Ref{
		Name: filepath.Join(dir, "store.yaml"),
		Spec: grpcFile + "protos: kv.proto\nproto_paths: [., api]",
	}
	s, err := New(ref)
	if err != nil {
		t.Fatal(err)
	}
	ref.Name = filepath.Join(t.TempDir(), "store.yaml")
	if _, err := New(ref); err == nil {
		t.Error("the system opens without its files")
	}
	ref.Files = s.Files()
	if _, err := New(ref); err != nil {
		t.Errorf("with the saved files: %v", err)
	}
}

func TestErrorsInRequestsAreReported(t *testing.T) {
	base := grpcFile + "protos: kv.proto\n"
	change := func(old, new string) string { return strings.Replace(base, old, new, 1) }
	before := func(request string) string { return change("put:", "put:\n  before: ["+request+"]") }
	files := protoFiles()
	files["bad.proto"], files["key.pem"] = "\nmessage {", "BEGIN PRIVATE KEY"
	for _, c := range []struct{ want, text string }{
		{`6:3: grpc: there is no method "kv.Store/Got"`, change("/Get", "/Got")},
		{"want a name like package.Service/Method", change("/Get", ".Get")},
		{"uses a stream", change("/Get", "/Watch")},
		{"protos: bad.proto:2:", change("kv.proto", "bad.proto")},
		{"there is no file none.proto", change("kv.proto", "none.proto")},
		{"200: want a gRPC code", change("[5]", "[200]")},
		{"set only one of them", change("get:", "get:\n  path: /")},
		{"keep: this key is allowed only in", change("get:", "get:\n  keep: {a: b}")},
		{"prepares: this key is allowed only in", change("get:", "get:\n  prepares: true")},
		{`redirect: a redirect rule needs "is: fail"`,
			change("is: absent", "is: absent, redirect: n1")},
		{"a node must report its own status",
			base + "status: {path: /, role: x, answers: [{is: fail, redirect: n1}]}"},
		{`needs the key "path", "grpc", "resp" or "sql"`, before("{answers: [{is: ok}]}")},
		{"resp: there is no .Kee", before("{resp: '{{.Kee}}', answers: [{is: ok}]}")},
		{`"absent": want one of`, before("{resp: GET, answers: [{is: absent}]}")},
		{"before: want a request", before("null")},
		{"init: want a request", base + "init: [null]"},
		{"want first, others or all", base + "init: {for: each}"},
		{"kv.Store/Lead", base + "status: {grpc: kv.Store/Lead, answers: [{is: ok}]}"},
		{"kv.Store/Sweep", base + "maintenance: {a: {grpc: kv.Store/Sweep, answers: [{is: ok}]}}"},
		{"created at boot, remove tls.ca", base + "tls: {ca: later.pem}"},
		{"contains a private key", base + "tls: {ca: key.pem}"},
		{"want certificates in PEM format", base + "tls: {ca: kv.proto}"},
	} {
		_, err := New(sut.Ref{Name: "store.yaml", Spec: c.text, Files: files})
		if err == nil || !strings.Contains(err.Error(), c.want) ||
			!strings.HasPrefix(err.Error(), "store.yaml:") {
			t.Errorf("got %v, want an error with a position and %q", err, c.want)
		}
	}
}

func TestAnHTTPErrorHasAGRPCStatus(t *testing.T) {
	for status, want := range map[int]string{404: "12", 503: "14", 401: "16", 500: "2"} {
		s := openWithFiles(t, grpcFile+"protos: kv.proto", protoFiles())
		kv := serveHTTP2(t, s, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
		_, err := kv.Get(t.Context(), "k")
		if err == nil || !strings.HasPrefix(err.Error(), "status "+want+":") {
			t.Errorf("HTTP %d: got %v, want the status %s", status, err, want)
		}
	}
}
