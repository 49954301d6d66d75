package sut

// Framed is a System whose nodes exchange messages that can be told apart on the network: over TCP,
// unencrypted, each with its length in a header. Then faults can duplicate, delay and drop single
// messages, which packet faults cannot do. Without Framed, these message faults are not available.
type Framed interface {
	// Framing returns the format of the messages on a connection.
	Framing() Framing
}

// Framing describes how to find the messages on a connection between two nodes. All messages go
// from the node that dialed to the node that listens; the other direction is ignored.
type Framing struct {
	// Port is the port on which nodes listen for each other.
	Port uint16
	// Opening is the first bytes of a connection with messages. Other connections are left alone.
	Opening string
	// OpeningSize is the number of bytes before the first message, including Opening. They are
	// followed by OpeningTexts texts, each a length byte and that many bytes.
	OpeningSize, OpeningTexts int
	// HeaderSize is the number of header bytes of each message, which its length does not include.
	HeaderSize int
	// LengthAt is the offset of the length in the header, LengthSize its number of bytes: 1, 2, 4 or
	// 8, little-endian unless BigEndian. If LengthSize is 0, a message is only a header.
	LengthAt, LengthSize int
	BigEndian            bool
}
