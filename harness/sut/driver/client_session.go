package driver

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// identity identifies a request that may be sent again; see [arguments].
type identity struct {
	session  string
	seq, ack uint64
}

// sessions holds the latest request in each of the two sessions of a client.
type sessions struct {
	once, lasting identity
	short         bool // the session of lasting requests is a short session
}

// A session is closed after sessionRequests requests. Every other session of lasting requests has
// only fewRequests, so that some requests are repeated after their session was closed.
const sessionRequests, fewRequests = 20, 2

// Once implements [sut.Retrier].
func (c *client) Once(ctx context.Context) (sut.Conn, error) {
	id := &c.sessions.once
	if err := c.advance(ctx, id, sessionRequests); err != nil {
		return nil, err
	}
	return c.view(identity{id.session, id.seq, id.seq}), nil
}

// Lasting implements [sut.Repeater]. Such requests have sessions of their own, in which no request
// is acknowledged. Without the feature late_retry, a request gets no name and is never repeated
// late.
func (c *client) Lasting(ctx context.Context) (sut.Conn, string, error) {
	if !c.spec.has(featureLateRetry) {
		view, err := c.Once(ctx)
		return view, "", err
	}
	id, limit := &c.sessions.lasting, uint64(sessionRequests)
	if c.sessions.short {
		limit = fewRequests
	}
	if err := c.advance(ctx, id, limit); err != nil {
		return nil, "", err
	}
	if id.seq == 1 {
		c.sessions.short = !c.sessions.short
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
	return c.view(identity{session: session, seq: seq}), nil
}

// advance moves id on to the next request, in a new session if its session has had limit requests.
func (c *client) advance(ctx context.Context, id *identity, limit uint64) error {
	ctx, _ = exchange.WithOrigin(ctx, "") // these responses are not the response to the operation
	if id.seq >= limit {
		// A session that stays open does no harm, so the response does not matter.
		_, _, _ = c.invoke(ctx, "close_session", question{arguments: arguments{Session: id.session}})
		*id = identity{}
	}
	if id.session == "" {
		o, _, err := c.invoke(ctx, "open_session", question{})
		if err == nil {
			id.session, err = parsed(o, "session", parseID)
		}
		if err != nil {
			return fmt.Errorf("open a session: %w", err)
		}
	}
	id.seq++
	return nil
}

// view returns a client on the same connection whose requests have the identity.
func (c *client) view(id identity) *client {
	view := *c
	view.identity = id
	return &view
}
