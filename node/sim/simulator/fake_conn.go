package simulator

import (
	"bytes"
	"time"

	"github.com/raftcheck/raftcheck/node/snapshot"
)

// fakeConn is a connection between two snapshot stores that needs no goroutine: the server runs
// at the first Read. The connection is cut after limit bytes of the response.
type fakeConn struct {
	serve    func(snapshot.Conn) error
	request  bytes.Buffer
	response bytes.Buffer
	limit    int
	served   bool
}

// Write buffers the request.
func (c *fakeConn) Write(p []byte) (int, error) { return c.request.Write(p) }

// Read returns the response, up to the limit.
func (c *fakeConn) Read(p []byte) (int, error) {
	if !c.served {
		c.served = true
		if err := c.serve(serverConn{c}); err != nil {
			return 0, err
		}
		c.response.Truncate(min(c.limit, c.response.Len()))
	}
	return c.response.Read(p)
}

// SetDeadline does nothing: in virtual time a transfer is instantaneous.
func (c *fakeConn) SetDeadline(time.Time) error { return nil }

// serverConn is the connection as the serving side sees it.
type serverConn struct{ conn *fakeConn }

func (s serverConn) Read(p []byte) (int, error)  { return s.conn.request.Read(p) }
func (s serverConn) Write(p []byte) (int, error) { return s.conn.response.Write(p) }
func (s serverConn) SetDeadline(time.Time) error { return nil }
