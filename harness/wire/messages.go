package wire

import (
	"context"
	"net/netip"
	"time"
)

// The ops that set message faults and read their counts.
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
	// Opening is the preamble that identifies a connection with messages. Connections that start
	// differently are passed through unchanged.
	Opening string `json:"opening,omitempty"`
	// OpeningSize is the size of the fixed part of the preamble, including Opening. OpeningTexts is
	// the number of strings that follow it before the first message, each prefixed by a length byte.
	OpeningSize  int `json:"opening_size,omitempty"`
	OpeningTexts int `json:"opening_texts,omitempty"`
	// HeaderSize is the size of each message's header. The header has a field of LengthSize bytes at
	// offset LengthAt, which gives the length of the body. If LengthSize is 0, messages have no body.
	HeaderSize int  `json:"header_size"`
	LengthAt   int  `json:"length_at,omitempty"`
	LengthSize int  `json:"length_size,omitempty"`
	BigEndian  bool `json:"big_endian,omitempty"`
	// Lines says that each message ends with a line feed.
	Lines bool `json:"lines,omitempty"`
	// Repeatable and Unordered are space-separated [path.Match] patterns of URL paths. Requests that
	// match Repeatable may be duplicated. In gRPC streams that match Unordered, messages may be
	// dropped or reordered.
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
	Overtaken  uint64 `json:"overtaken,omitempty"` // delivered after a later message
	Lost       uint64 `json:"lost,omitempty"`
	// Secret counts encrypted connections, on which single messages cannot be found.
	Secret uint64 `json:"secret,omitempty"`
	// Delayed counts the messages that were held back, whether or not they were overtaken.
	Delayed uint64 `json:"delayed,omitempty"`
	// Unsplit counts the unencrypted connections and calls that passed through, since no whole
	// message was found.
	Unsplit uint64 `json:"unsplit,omitempty"`
}

// MessageResult lists the peers whose messages the agent relays, as read back from the kernel.
// Counts also covers peers that are no longer relayed.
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

// CheckFaults returns an error if the faults of what is sent to an address are invalid.
func CheckFaults(a netip.Addr, delay time.Duration, fractions ...float64) error {
	if !a.Is4() || delay < 0 {
		return Errorf(Refused, "faults on the link to %v: want an IPv4 address and a "+
			"delay of 0 or more", a)
	}
	for _, x := range fractions {
		if !(x >= 0 && x <= 1) { // also true for NaN
			return Errorf(Refused, "faults on the link to %v: the fraction %v is not "+
				"between 0 and 1", a, x)
		}
	}
	return nil
}
