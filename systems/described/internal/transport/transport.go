// Package transport sends requests to a node by HTTP, gRPC or RESP. A client has one connection at
// a time, serves one request at a time, and never sends a request twice. Its errors are definite
// (see [sut.Definite]) only if the request was not sent.
package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Endpoint is a port of a node.
type Endpoint struct {
	Addr string // host:port
	// DialTimeout limits the lookup of the host and the TCP handshake; 0 means no limit.
	DialTimeout time.Duration
	TLS         bool
	// SkipVerify accepts any certificate.
	SkipVerify bool
	// CA has the authorities that may sign the node's certificate; nil means this machine's.
	CA *x509.CertPool
	// ServerName is the name in the node's certificate; empty means the host in Addr.
	ServerName string
}

// Response is the response to a request of any protocol.
type Response struct {
	// Status is an HTTP status, a gRPC code, or a status such as [RESPError].
	Status int
	// Error is set if gRPC or RESP marks the response as an error.
	Error bool
	// Null is set for RESP's null reply.
	Null bool
	// Headers has the first value of each header and trailer, by its name in lower case. Of Link it
	// has all values.
	Headers map[string]string
	// Body is the response as text. JSON is the response as JSON, if it has that form.
	Body, JSON []byte
	// Rows has all rows of the result of a SQL statement as JSON. Body has only the first row.
	Rows []byte
	// Sparse is the JSON of a gRPC response without the fields that have default values. In JSON, a
	// 64-bit zero and the string "0" look the same, but Sparse omits only the zero. It is set only if
	// the response contains "0".
	Sparse []byte
	// EndsAtClose is set if only the end of the connection marked the end of an HTTP body.
	EndsAtClose bool
}

// TLSConfig returns a new configuration for connections to e, or nil if e does not use TLS.
func (e Endpoint) TLSConfig() *tls.Config {
	if !e.TLS {
		return nil
	}
	host, _, _ := net.SplitHostPort(e.Addr) // the dial reports a bad address
	return &tls.Config{
		RootCAs: e.CA, ServerName: cmp.Or(e.ServerName, host), InsecureSkipVerify: e.SkipVerify,
	}
}

// CAHint is the advice for a CA file that is missing or out of date.
const CAHint = "if the certificates are created at boot, remove tls.ca " +
	`("tls: {skip_verify: true}" accepts any certificate)`

// MarkRejectedCertificate marks err with [sut.Hopeless] if it says that the node's certificate was
// rejected. It returns other errors, and nil, unchanged.
func MarkRejectedCertificate(err error) error {
	if _, rejected := errors.AsType[*tls.CertificateVerificationError](err); rejected {
		return sut.Hopeless(fmt.Errorf("%w; check tls.ca and tls.server_name; %s", err, CAHint))
	}
	return err
}

// dial connects to the endpoint, and offers protocols in the TLS handshake.
func (e Endpoint) dial(ctx context.Context, protocols ...string) (net.Conn, error) {
	conn, err := exchange.Dial(ctx, e.Addr, e.DialTimeout)
	config := e.TLSConfig()
	if err != nil || config == nil {
		return conn, err
	}
	config.NextProtos = protocols
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		err = MarkRejectedCertificate(err)
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: conn.RemoteAddr(), Err: err}
	}
	return secure, nil
}
