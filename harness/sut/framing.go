package sut

// Framed is a System that says how its nodes exchange messages, over unencrypted TCP. Then faults
// can duplicate, delay and drop single messages, which packet faults cannot do. Without Framed, or
// with the zero Framing, these faults are used only if the user names them. They then delay and
// drop the requests and responses of HTTP/1.1 and gRPC on every port, and duplicate nothing.
type Framed interface {
	// Framing returns the format of the messages on a connection.
	Framing() Framing
}

// Framing describes how to find the messages on a connection between two nodes.
//
// With a HeaderSize or Lines, all messages go from the node that dialed to the node that listens,
// and the other direction is ignored. Each message may be lost, duplicated or overtaken.
//
// Otherwise the messages are the requests and responses of HTTP/1.1 and gRPC, and only Port,
// Repeatable and Unordered may be set.
type Framing struct {
	// Port is the port on which nodes listen for each other. With HTTP and gRPC, 0 means every port.
	Port uint16
	// Opening is the preamble with which a connection that carries messages begins. Connections that
	// begin differently are left alone.
	Opening string
	// OpeningSize is the size in bytes of the fixed part of the handshake, including Opening.
	// OpeningTexts is the number of strings between that part and the first message, each with a
	// one-byte length prefix.
	OpeningSize, OpeningTexts int
	// HeaderSize is the number of header bytes of each message, which its length does not include.
	HeaderSize int
	// LengthAt is the offset of the length in the header, LengthSize its number of bytes: 1, 2, 4 or
	// 8, little-endian unless BigEndian. If LengthSize is 0, a message is only a header.
	LengthAt, LengthSize int
	BigEndian            bool
	// Lines says that each message ends with a line feed, and has no header. An opening then extends
	// to the end of its line.
	Lines bool
	// Repeatable lists the paths whose requests may arrive twice, as patterns of [path.Match] with
	// spaces between them: "/raft/vote /raft/append", or "/pb.Raft/*" for the methods of a gRPC
	// service. Leave out every path that carries forwarded writes or membership changes.
	Repeatable string
	// Unordered lists, in the same way, the gRPC streams whose messages may be lost or overtaken while
	// the stream goes on. If such a stream is also Repeatable, its messages may arrive twice.
	Unordered string
}
