package described

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// requestID lets the store recognize a request that is sent again. seq numbers the requests of a
// session from 1, and ack promises that no request with a lower number will be sent again.
type requestID struct {
	session  string
	seq, ack uint64
}

// sessions holds the latest request in each of the two sessions of a client.
type sessions struct {
	once           requestID // for [client.Once]
	lasting        requestID // for [client.Lasting]
	lastingIsShort bool      // the current session of Lasting ends after shortSessionRequests
}

// A session is closed after sessionRequests requests. Every second session of [client.Lasting] is
// closed after only shortSessionRequests, so that some requests are repeated after their session
// has ended.
const sessionRequests, shortSessionRequests = 20, 2

// Once implements [sut.Retrier].
func (c *client) Once(ctx context.Context) (sut.Conn, error) {
	id := &c.sessions.once
	if err := c.nextRequestID(ctx, id, sessionRequests); err != nil {
		return nil, err
	}
	return c.view(requestID{id.session, id.seq, id.seq}), nil
}

// Lasting implements [sut.Repeater]. Its requests may be repeated much later, so they use a
// separate session that acknowledges nothing. Without the feature late_retry, Lasting acts like
// Once and returns an empty request name.
func (c *client) Lasting(ctx context.Context) (sut.Conn, string, error) {
	if !c.spec.Supports(sysfile.FeatureLateRetry) {
		view, err := c.Once(ctx)
		return view, "", err
	}
	id, limit := &c.sessions.lasting, uint64(sessionRequests)
	if c.sessions.lastingIsShort {
		limit = shortSessionRequests
	}
	if err := c.nextRequestID(ctx, id, limit); err != nil {
		return nil, "", err
	}
	if id.seq == 1 {
		c.sessions.lastingIsShort = !c.sessions.lastingIsShort
	}
	return c.view(*id), fmt.Sprintf("%d/%s", id.seq, id.session), nil
}

// Repeat implements [sut.Repeater].
func (c *client) Repeat(request string) (sut.Conn, error) {
	number, session, _ := strings.Cut(request, "/")
	seq, err := strconv.ParseUint(number, 10, 64)
	if err != nil || seq == 0 || session == "" {
		return nil, fmt.Errorf("%q is not the name of a request", request)
	}
	return c.view(requestID{session: session, seq: seq}), nil
}

// nextRequestID moves id on to the next request, in a new session if its session has had limit
// requests.
func (c *client) nextRequestID(ctx context.Context, id *requestID, limit uint64) error {
	ctx, _ = exchange.WithOrigin(ctx, "") // keep session requests out of the operation's record
	if id.seq >= limit {
		// A session that stays open does no harm, so the response does not matter.
		_, _, _ = c.invoke(ctx, "close_session",
			tmpl.RequestData{Arguments: tmpl.Arguments{Session: id.session}})
		*id = requestID{}
	}
	if id.session == "" {
		o, _, err := c.invoke(ctx, "open_session", tmpl.RequestData{})
		if err == nil {
			id.session, err = parseResult(o, "session", parseID)
		}
		if err != nil {
			return fmt.Errorf("open a session: %w", err)
		}
	}
	id.seq++
	return nil
}

// view returns a copy of c that shares its connection and sends id with each request.
func (c *client) view(id requestID) *client {
	view := *c
	view.requestID = id
	return &view
}
