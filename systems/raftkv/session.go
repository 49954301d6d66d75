package raftkv

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// sessionRequests is the number of requests in a session.
const sessionRequests = 20

// Once implements [sut.Retrier] with a session, which it opens when needed.
func (c *Conn) Once(ctx context.Context) (sut.Conn, error) {
	if c.session != 0 && c.seq == sessionRequests {
		c.closeSession(ctx, c.session)
		c.session = 0
	}
	if c.session == 0 {
		session, err := c.openSession(ctx)
		if err != nil {
			return nil, err
		}
		c.session, c.seq = session, 0
	}
	c.seq++
	view := *c
	view.viewID = &requestID{c.session, c.seq, c.seq}
	if c.seq%companionEvery == 0 {
		c.seq++
		view.companionID = &requestID{c.session, c.seq, view.seq}
	}
	return &view, nil
}

func (c *Conn) openSession(ctx context.Context) (uint64, error) {
	var resp struct {
		Session uint64 `json:"session"`
	}
	if err := c.post(ctx, "session/open", struct{}{}, &resp); err != nil {
		return 0, err
	}
	if resp.Session == 0 {
		return 0, fmt.Errorf("open a session: the answer has no session")
	}
	return resp.Session, nil
}

// closeSession closes a session twice, like a client that got no response to the first request. The
// responses do not matter.
func (c *Conn) closeSession(ctx context.Context, session uint64) {
	for range 2 {
		_ = c.post(ctx, "session/close", map[string]uint64{"session": session}, &struct{}{})
	}
}

// cachedResponses is the number of responses that a node keeps for a session, and
// shortSessionRequests is the number of requests in a short session.
const cachedResponses, shortSessionRequests = 64, 2

// Lasting implements [sut.Repeater]. Its requests use separate sessions that acknowledge nothing,
// so that the node keeps all responses. Sessions with odd IDs are closed early, so that some
// requests are repeated after their session has ended.
func (c *Conn) Lasting(ctx context.Context) (sut.Conn, string, error) {
	if c.lastingID.Session%2 == 1 && c.lastingID.Seq == shortSessionRequests {
		c.closeSession(ctx, c.lastingID.Session)
		c.lastingID.Session = 0
	}
	if c.lastingID.Session == 0 || c.lastingID.Seq == cachedResponses {
		session, err := c.openSession(ctx)
		if err != nil {
			return nil, "", err
		}
		c.lastingID = requestID{Session: session}
	}
	c.lastingID.Seq++
	request := fmt.Sprintf("%d/%d", c.lastingID.Session, c.lastingID.Seq)
	view, err := c.Repeat(request)
	return view, request, err
}

// Repeat implements [sut.Repeater].
func (c *Conn) Repeat(request string) (sut.Conn, error) {
	id := &requestID{}
	if _, err := fmt.Sscanf(request, "%d/%d", &id.Session, &id.Seq); err != nil {
		return nil, fmt.Errorf("request %q: %w", request, err)
	}
	view := *c
	view.viewID, view.companionID = id, nil
	return &view, nil
}

// One in every companionEvery requests is sent together with another request of the same session.
const companionEvery = 3

// sendCompanion sends a no-op request concurrently with the request that [Conn.Once] prepared. Both
// belong to the same session, so the node may receive the session's requests out of order.
func (c *Conn) sendCompanion(ctx context.Context) {
	if c.companionID == nil {
		return
	}
	other := *c
	other.leader, other.viewID, other.companionID = new(sut.NodeID), c.companionID, nil
	c.companionID = nil
	go func() { // ends with ctx, when the first request has ended
		_ = other.post(ctx, "delete", keyRequest{Key: "nothing"}, &struct{}{})
	}()
}

// requestID identifies a request that may be sent again. Ack promises that no request with a lower
// number will be sent again.
type requestID struct {
	Session uint64 `json:"session"`
	Seq     uint64 `json:"seq"`
	Ack     uint64 `json:"ack"`
}

// addFields adds numeric fields to a JSON request.
func addFields(raw []byte, numbers map[string]uint64) ([]byte, error) {
	fields := map[string]json.RawMessage{}
	if err := json.Unmarshal(raw, &fields); err != nil {
		return nil, err
	}
	for name, n := range numbers {
		fields[name] = strconv.AppendUint(nil, n, 10)
	}
	return json.Marshal(fields)
}
