package docker

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"github.com/docker/docker/pkg/jsonmessage"
	"google.golang.org/protobuf/encoding/protowire"
)

// The requests of BuildKit that a session handles. BuildKit checks the health every few seconds,
// and aborts the build if there is no response.
//
// This file implements the two requests itself, because BuildKit's client library would add 150
// packages, a third of all that is compiled.
const (
	methodCredentials = "/moby.filesync.v1.Auth/Credentials"
	methodHealth      = "/grpc.health.v1.Health/Check"
)

// The gRPC status codes that are used.
const (
	grpcOK            = 0
	grpcUnknown       = 2
	grpcUnimplemented = 12
)

// serveSession handles the requests on conn until done is called, which closes conn.
func serveSession(conn net.Conn) (done func()) {
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	server := &http.Server{Protocols: &protocols, Handler: http.HandlerFunc(handleBuildKit)}
	listener := &singleConnListener{conn: conn, closed: make(chan struct{})}
	serverDone := make(chan struct{})
	go func() {
		defer close(serverDone)
		_ = server.Serve(listener) // until it is closed
	}()
	return func() {
		_ = server.Close() // the build is over
		<-serverDone
	}
}

// singleConnListener is a listener that accepts a single, existing connection.
type singleConnListener struct {
	conn   net.Conn
	once   sync.Once
	closed chan struct{}
}

// Accept implements [net.Listener].
func (l *singleConnListener) Accept() (conn net.Conn, err error) {
	conn, l.conn = l.conn, nil
	if conn != nil {
		return conn, nil
	}
	<-l.closed
	return nil, net.ErrClosed
}

// Close implements [net.Listener].
func (l *singleConnListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Addr implements [net.Listener].
func (l *singleConnListener) Addr() net.Addr { return &net.UnixAddr{Name: "buildkit", Net: "unix"} }

// handleBuildKit handles one gRPC request. It responds with a message and a status. In gRPC, each
// message has a prefix of five bytes: a compression flag and the length.
func handleBuildKit(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/grpc")
	response, code, err := []byte(nil), grpcUnimplemented, errors.New("unknown method")
	switch r.URL.Path {
	case methodHealth:
		const serving = 1
		response = protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), serving)
		code, err = grpcOK, nil
	case methodCredentials:
		if response, err = credentials(r.Body); err != nil {
			code = grpcUnknown
		} else {
			code = grpcOK
		}
	}
	if code == grpcOK {
		prefix := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(response)))
		_, _ = w.Write(append(prefix, response...))
	} else {
		w.Header().Set(http.TrailerPrefix+"Grpc-Message", url.PathEscape(err.Error()))
	}
	w.Header().Set(http.TrailerPrefix+"Grpc-Status", strconv.Itoa(code))
}

// maxRequest bounds the length of a request, which contains a host name, in bytes.
const maxRequest = 64 << 10

// credentials returns the login for the registry in a request.
func credentials(request io.Reader) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(request, maxRequest))
	if err != nil {
		return nil, err
	}
	host := ""
	if len(raw) >= 5 {
		eachField(raw[5:], func(n protowire.Number, value []byte) {
			if n == 1 {
				host = string(value)
			}
		})
	}
	if host == "" {
		return nil, errors.New("the request names no registry")
	}
	if host == "registry-1.docker.io" {
		host = hubKey
	}
	login, err := dockerConfig().GetAuthConfig(host)
	if err != nil {
		return nil, err
	}
	user, secret := login.Username, login.Password
	if login.IdentityToken != "" {
		user, secret = "", login.IdentityToken
	}
	response := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), user)
	return protowire.AppendString(protowire.AppendTag(response, 2, protowire.BytesType), secret), nil
}

// eachField calls each for every string, byte string and message in a protobuf message. It stops at
// the first invalid field.
func eachField(message []byte, each func(n protowire.Number, value []byte)) {
	for len(message) > 0 {
		n, kind, tagSize := protowire.ConsumeTag(message)
		if tagSize < 0 {
			return
		}
		message = message[tagSize:]
		size := protowire.ConsumeFieldValue(n, kind, message)
		if size < 0 {
			return
		}
		if kind == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(message)
			each(n, value)
		}
		message = message[size:]
	}
}

// buildMessage returns the readable part of a message of BuildKit: the names of the steps and their
// output. The numbers are those of StatusResponse, Vertex and VertexLog in BuildKit's
// control.proto.
func buildMessage(m jsonmessage.JSONMessage) string {
	var trace []byte
	if m.ID != "moby.buildkit.trace" || m.Aux == nil || json.Unmarshal(*m.Aux, &trace) != nil {
		return ""
	}
	var output strings.Builder
	eachField(trace, func(n protowire.Number, value []byte) {
		const vertexes, logs = 1, 3
		fields := map[protowire.Number][]byte{}
		eachField(value, func(n protowire.Number, value []byte) { fields[n] = value })
		switch n {
		case vertexes:
			const name, started, completed = 3, 5, 6
			if fields[started] != nil && fields[completed] == nil {
				fmt.Fprintf(&output, "%s\n", fields[name])
			}
		case logs:
			const text = 4
			fmt.Fprintf(&output, "%s\n", strings.TrimRight(string(fields[text]), "\n"))
		}
	})
	return output.String()
}
