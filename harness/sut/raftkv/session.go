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
	view.once = &identity{c.session, c.seq, c.seq}
	if c.seq%companionEvery == 0 {
		c.seq++
		view.companion = &identity{c.session, c.seq, view.seq}
	}
	return &view, nil
}

func (c *Conn) openSession(ctx context.Context) (uint64, error) {
	var a struct {
		Session uint64 `json:"session"`
	}
	if err := c.post(ctx, "session/open", struct{}{}, &a); err != nil {
		return 0, err
	}
	if a.Session == 0 {
		return 0, fmt.Errorf("open a session: the answer has no session")
	}
	return a.Session, nil
}

// closeSession closes a session twice, like a client that got no response to the first request. The
// responses do not matter.
func (c *Conn) closeSession(ctx context.Context, session uint64) {
	for range 2 {
		_ = c.post(ctx, "session/close", map[string]uint64{"session": session}, &struct{}{})
	}
}

// keptAnswers is the number of responses that a node keeps for a session, and fewRequests is the
// number of requests in a short session.
const keptAnswers, fewRequests = 64, 2

// Lasting implements [sut.Repeater]. Such requests have sessions of their own, in which no request
// is acknowledged, so that the node keeps all responses. Half of the sessions are short, so that
// some requests are repeated after their session was closed.
func (c *Conn) Lasting(ctx context.Context) (sut.Conn, string, error) {
	if c.lasting.Session%2 == 1 && c.lasting.Seq == fewRequests {
		c.closeSession(ctx, c.lasting.Session)
		c.lasting.Session = 0
	}
	if c.lasting.Session == 0 || c.lasting.Seq == keptAnswers {
		session, err := c.openSession(ctx)
		if err != nil {
			return nil, "", err
		}
		c.lasting = identity{Session: session}
	}
	c.lasting.Seq++
	request := fmt.Sprintf("%d/%d", c.lasting.Session, c.lasting.Seq)
	view, err := c.Repeat(request)
	return view, request, err
}

// Repeat implements [sut.Repeater].
func (c *Conn) Repeat(request string) (sut.Conn, error) {
	id := &identity{}
	if _, err := fmt.Sscanf(request, "%d/%d", &id.Session, &id.Seq); err != nil {
		return nil, fmt.Errorf("request %q: %w", request, err)
	}
	view := *c
	view.once, view.companion = id, nil
	return &view, nil
}

// One in every companionEvery requests is sent together with another request of the same session.
const companionEvery = 3

// sendCompanion sends a request without effect at the same time as the request of a view. Both
// belong to the same session, and the node may get either request first.
func (c *Conn) sendCompanion(ctx context.Context) {
	if c.companion == nil {
		return
	}
	other := *c
	other.leader, other.once, other.companion = new(sut.NodeID), c.companion, nil
	c.companion = nil
	go func() { // ends with ctx, when the first request has ended
		_ = other.post(ctx, "delete", keyRequest{Key: "nothing"}, &struct{}{})
	}()
}

// identity identifies a request that may be sent again. Ack promises that no request with a lower
// number will be sent again.
type identity struct {
	Session uint64 `json:"session"`
	Seq     uint64 `json:"seq"`
	Ack     uint64 `json:"ack"`
}

// join adds numeric fields to a JSON request.
func join(raw []byte, numbers map[string]uint64) ([]byte, error) {
	fields := map[string]json.RawMessage{}
	if err := json.Unmarshal(raw, &fields); err != nil {
		return nil, err
	}
	for name, n := range numbers {
		fields[name] = strconv.AppendUint(nil, n, 10)
	}
	return json.Marshal(fields)
}
