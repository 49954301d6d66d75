package nats

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/nats-io/nats.go"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// logPageSize is the number of messages that a read of a log returns at most.
const logPageSize = 10

var _ sut.Doer = (*Conn)(nil)

// Offers implements [sut.Selective], so that no workload but "log" calls Do.
func (*Conn) Offers(a sut.Ability) bool { return slices.Contains(new(System).Abilities(), a) }

// Do implements [sut.Doer] for the workload "log". The logs share the bucket's stream, so that
// faults aimed at its leader hit them too. That stream keeps one message for each subject, so each
// message has a subject of its own. Offsets are the stream's sequence numbers, which begin at 1.
func (c *Conn) Do(
	ctx context.Context, _, f, key string, value json.RawMessage,
) (json.RawMessage, error) {
	if f == "append" {
		seq, err := c.publish(ctx, &nats.Msg{Subject: c.subject(key) + "." + string(value), Data: value})
		return strconv.AppendUint(nil, seq, 10), err
	}
	from, err := strconv.ParseUint(string(value), 10, 64)
	page := [][2]any{} // each message is the JSON pair [offset, value]
	for err == nil && len(page) < logPageSize {
		var m sut.Value
		m, err = c.fetch(ctx, key, messageQuery{From: max(from, 1), Next: c.subject(key) + ".*"})
		if !m.Present {
			break
		}
		page = append(page, [2]any{m.Version, m.Data})
		from = m.Version + 1
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(page)
}
