package nats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
)

const (
	apiPrefix         = "$JS.API."
	expectedSeqHeader = "Nats-Expected-Last-Subject-Sequence"
)

// apiError is an error from JetStream.
type apiError struct {
	Code        int    `json:"err_code"`
	Description string `json:"description"`
}

func (e *apiError) Error() string { return fmt.Sprintf("%d: %s", e.Code, e.Description) }

// The error codes that decide the outcome of an operation (server/errors.json of nats-server).
const (
	noMessage         = 10037
	noStream          = 10059
	wrongLastSequence = 10071
	// wrongInFlight is like wrongLastSequence, for a previous message that has not been stored yet.
	wrongInFlight = 10164
)

// hasCode reports whether err is an error from JetStream with one of the codes.
func hasCode(err error, codes ...int) bool {
	e, ok := errors.AsType[*apiError](err)
	return ok && slices.Contains(codes, e.Code)
}

// call calls a method of JetStream's API, or sends a message to a stream, and decodes the response.
// The error may be an [*apiError].
func (c *Conn) call(ctx context.Context, m *nats.Msg, response any) error {
	reply, err := c.request(ctx, m)
	if err != nil {
		return err
	}
	var envelope struct {
		Error *apiError `json:"error"`
	}
	if err := json.Unmarshal(reply.Data, &envelope); err != nil {
		return fmt.Errorf("answer %.100q: %w", reply.Data, err)
	}
	if envelope.Error != nil {
		return envelope.Error
	}
	return json.Unmarshal(reply.Data, response)
}

// Get implements [sut.KV].
func (c *Conn) Get(ctx context.Context, key string) (sut.Value, error) {
	return c.fetch(ctx, key, messageQuery{Last: c.subject(key)})
}

// messageQuery selects a message: the last of a subject, or the next from a sequence number on.
type messageQuery struct {
	Last string `json:"last_by_subj,omitempty"`
	Next string `json:"next_by_subj,omitempty"`
	From uint64 `json:"seq,omitempty"`
}

// fetch reads a message from the leader of the key's bucket, or with directReads from any replica.
// The bucket was created before the first operation, so a bucket that stays missing is lost.
func (c *Conn) fetch(ctx context.Context, key string, q messageQuery) (sut.Value, error) {
	b := bucketOf(key, c.groups)
	body, err := json.Marshal(q)
	switch subject := apiPrefix + "DIRECT.GET." + b.stream(); {
	case err != nil:
		return sut.Value{}, sut.Failed(err)
	case c.directReads && q.Last != "":
		return c.getDirect(ctx, &nats.Msg{Subject: subject + "." + q.Last})
	case c.directReads:
		return c.getDirect(ctx, &nats.Msg{Subject: subject, Data: body})
	}
	var resp struct {
		Message struct {
			Sequence uint64 `json:"seq"`
			Data     []byte `json:"data"`
		} `json:"message"`
	}
	sentAt := time.Now()
	m := &nats.Msg{Subject: apiPrefix + "STREAM.MSG.GET." + b.stream(), Data: body}
	err = c.call(ctx, m, &resp)
	// Report the keys of a lost bucket as absent, so that the checker sees the data loss. An error
	// would only look like a slow cluster.
	bucketIsLost := c.lossDetector.recordRead(readTarget{c.url, b}, sentAt, err)
	if bucketIsLost || hasCode(err, noMessage) {
		return sut.Value{}, nil
	}
	if err != nil {
		return sut.Value{}, err
	}
	return sut.Value{
		Data: string(resp.Message.Data), Present: true, Version: resp.Message.Sequence,
	}, nil
}

// getDirect reads from any replica. The response has its metadata in headers.
func (c *Conn) getDirect(ctx context.Context, request *nats.Msg) (sut.Value, error) {
	m, err := c.request(ctx, request)
	if err != nil {
		return sut.Value{}, err
	}
	switch status := m.Header.Get("Status"); {
	case status == "404":
		return sut.Value{}, nil
	case status != "":
		return sut.Value{}, fmt.Errorf("status %s: %s", status, m.Header.Get("Description"))
	}
	seq, err := strconv.ParseUint(m.Header.Get("Nats-Sequence"), 10, 64)
	if err != nil {
		return sut.Value{}, fmt.Errorf("the answer has no sequence number: %v", m.Header)
	}
	return sut.Value{Data: string(m.Data), Present: true, Version: seq}, nil
}

// Put implements [sut.KV].
func (c *Conn) Put(ctx context.Context, key, value string) error {
	_, err := c.PutVersioned(ctx, key, value)
	return err
}

// PutVersioned implements [sut.VersionedWriter].
func (c *Conn) PutVersioned(ctx context.Context, key, value string) (uint64, error) {
	return c.publish(ctx, &nats.Msg{Subject: c.subject(key), Data: []byte(value)})
}

func (c *Conn) subject(key string) string { return bucketOf(key, c.groups).subject(key) }

// publish appends a message to the bucket, and returns its sequence number. The error is definite
// if the last message of the key was not the expected message; for other errors JetStream does not
// document whether the message was stored.
func (c *Conn) publish(ctx context.Context, m *nats.Msg) (uint64, error) {
	var ack struct {
		Sequence uint64 `json:"seq"`
	}
	err := c.call(ctx, m, &ack)
	switch {
	case hasCode(err, wrongLastSequence, wrongInFlight):
		return 0, sut.Failed(err)
	case err == nil && ack.Sequence == 0:
		return 0, errors.New("the acknowledgement has no sequence number")
	}
	return ack.Sequence, err
}

// CAS implements [sut.KV].
func (c *Conn) CAS(ctx context.Context, key, old, new string) (sut.CASResult, error) {
	res, _, err := c.CASVersioned(ctx, key, old, new)
	return res, err
}

// CASVersioned implements [sut.VersionedWriter]. NATS compares versions, not values. So it reads
// the key, and then writes on the condition that the version is still the same. If the version
// differs, the value has changed in between, and nothing was written.
func (c *Conn) CASVersioned(
	ctx context.Context, key, old, new string,
) (sut.CASResult, uint64, error) {
	found, err := c.Get(ctx, key)
	if err != nil { // nothing has been written
		return sut.CASResult{}, 0, sut.Failed(err)
	}
	if !found.Present || found.Data != old {
		exchange.RecordOrigin(ctx, exchange.Origin{Read: true})
		return sut.CASResult{Found: &found}, 0, nil
	}
	m := &nats.Msg{Subject: c.subject(key), Data: []byte(new), Header: nats.Header{}}
	m.Header.Set(expectedSeqHeader, strconv.FormatUint(found.Version, 10))
	version, err := c.publish(ctx, m)
	return sut.CASResult{Swapped: err == nil}, version, err
}
