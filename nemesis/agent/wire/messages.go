package wire

import (
	"context"
	"net/netip"
	"time"
)

// The ops for faults of single messages.
const (
	OpMail   = "mail"   // [MessageArgs] -> [MessageResult]
	OpMailed = "mailed" // -> [MessageResult]
)

// Framing describes how to find the messages on a connection between two nodes. With a HeaderSize
// or Lines, only messages from the node that dialed to the node that listens are affected.
// Otherwise the messages are the requests and responses of HTTP/1.1 and gRPC.
type Framing struct {
	// Port is the port on which nodes listen for each other. With HTTP and gRPC, 0 means every port.
	Port uint16 `json:"port"`
	// Opening is the text at the start of a connection with messages; other connections are not
	// changed.
	Opening string `json:"opening,omitempty"`
	// OpeningSize is the number of bytes before the first message. OpeningTexts texts follow them,
	// each a length byte and that many bytes.
	OpeningSize  int `json:"opening_size,omitempty"`
	OpeningTexts int `json:"opening_texts,omitempty"`
	// HeaderSize is the size of each message's header. The LengthSize bytes at offset LengthAt are
	// the number of bytes after the header; with a LengthSize of 0 there are none.
	HeaderSize int  `json:"header_size"`
	LengthAt   int  `json:"length_at,omitempty"`
	LengthSize int  `json:"length_size,omitempty"`
	BigEndian  bool `json:"big_endian,omitempty"`
	// Lines says that each message ends with a line feed.
	Lines bool `json:"lines,omitempty"`
	// Repeatable lists the paths whose requests may be duplicated, and Unordered the paths of the gRPC
	// streams that may have gaps and any order, as patterns of [path.Match] with spaces between them.
	Repeatable string `json:"repeatable,omitempty"`
	Unordered  string `json:"unordered,omitempty"`
}

// MessageFaults describes the faults of the messages to one address. The zero value changes
// nothing. Fractions are between 0 and 1.
type MessageFaults struct {
	// Duplicate, Late and Loss are the fractions of messages that arrive twice, arrive after later
	// messages, or do not arrive.
	Duplicate float64 `json:"duplicate,omitempty"`
	Late      float64 `json:"late,omitempty"`
	Loss      float64 `json:"loss,omitempty"`
	// Delay is the longest delay of a late message or a duplicate.
	Delay time.Duration `json:"delay_ns,omitempty"`
}

// MessageArgs replaces the faults of all messages that the node sends. Messages to an address that
// is not in To are not changed.
type MessageArgs struct {
	Framing Framing                      `json:"framing"`
	To      map[netip.Addr]MessageFaults `json:"to"`
	// Seed is the seed for choosing which messages are affected.
	Seed uint64 `json:"seed,omitempty"`
}

// MessageCount counts the messages to one address and their faults. The counts only grow.
type MessageCount struct {
	Messages   uint64 `json:"messages"`
	Duplicated uint64 `json:"duplicated,omitempty"`
	Overtaken  uint64 `json:"overtaken,omitempty"`
	Lost       uint64 `json:"lost,omitempty"`
	// Secret counts encrypted connections, on which single messages cannot be found.
	Secret uint64 `json:"secret,omitempty"`
	// Delayed counts the messages that were held back, whether or not they were overtaken.
	Delayed uint64 `json:"delayed,omitempty"`
	// Unsplit counts the unencrypted connections and calls that passed through, since no whole
	// message was found.
	Unsplit uint64 `json:"unsplit,omitempty"`
}

// MessageResult lists the peers whose messages pass through the agent, as read back from the
// kernel, and the counts of all peers for which they ever did.
type MessageResult struct {
	Installed []netip.Addr                `json:"installed"`
	Counts    map[netip.Addr]MessageCount `json:"counts"`
}

// SetMessageFaults replaces the faults of the node's messages.
func (c *Client) SetMessageFaults(ctx context.Context, args MessageArgs) (MessageResult, error) {
	return call[MessageResult](ctx, c, OpMail, args)
}

// MessageCounts returns the message counts.
func (c *Client) MessageCounts(ctx context.Context) (MessageResult, error) {
	return call[MessageResult](ctx, c, OpMailed, nil)
}
