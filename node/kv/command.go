package kv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf8"
)

// Op says what a command does.
type Op uint8

// The operations. Their numbers are stored in the log and must never be reused.
const (
	OpPut Op = iota + 1
	OpCAS
	OpDelete
	OpAppend
	OpGet // a read through the log, as a baseline for other reads
	OpIncrement
	OpTxn
	OpOpenSession // the session's id is the index of this entry
	OpCloseSession
	OpKeepSession // does nothing but count as a use
)

// Limits on sizes in bytes, and on the number of steps. An append that would exceed MaxValue
// changes nothing.
const (
	MaxKey      = 4 << 10
	MaxValue    = 1 << 20
	MaxTxnSteps = 128
	MaxCommand  = 4 << 20
)

// Command is one request to the state machine, as stored in a log entry.
type Command struct {
	Op    Op
	Key   string
	Value string // put: the value; append: what is added; cas: the new value
	// CAS: the current value must be Old, or the key must be absent if OldAbsent.
	Old       string
	OldAbsent bool
	Delta     int64 // increment: what is added
	Txn       *Txn

	Session Session // zero for none
}

// Session identifies a command as one request of a session. Commands with the same ID and Seq are
// executed once, however often they appear in the log; duplicates get the first one's answer.
type Session struct {
	ID  uint64 // the answer to OpOpenSession
	Seq uint64 // numbers the session's requests, from 1
	// Ack promises that no request below it will be sent again, so that their answers can be dropped.
	Ack uint64
}

// Txn is executed atomically: Then if all of Compare hold, Else otherwise. If any step fails, no
// step takes effect.
type Txn struct {
	Compare []Compare
	Then    []Step
	Else    []Step
}

// Target is the property of an item that a Compare tests.
type Target uint8

// The targets.
const (
	TargetValue   Target = iota + 1 // the value is Value; false if there is none
	TargetVersion                   // the version is Version
	TargetExists                    // the key exists
	TargetAbsent                    // the key does not exist
)

// Compare is one condition.
type Compare struct {
	Key     string
	Target  Target
	Value   string
	Version uint64
}

// Step is one operation in a Txn: put, delete, append, increment or get.
type Step struct {
	Op    Op
	Key   string
	Value string
	Delta int64
}

// ErrBadCommand is returned by Validate and Decode for a command that must not be in a log.
var ErrBadCommand = errors.New("bad command")

// ErrTooLarge reports that a command, a key or a value exceeds its bound.
var ErrTooLarge = errors.New("too large")

// Validate returns an error if the command must not be proposed.
func (c *Command) Validate() error {
	if c.Op < OpOpenSession && (c.Session.ID == 0) != (c.Session.Seq == 0) {
		return fmt.Errorf("%w: session and seq must both be set, or neither", ErrBadCommand)
	}
	switch c.Op {
	case OpTxn:
		return c.Txn.validate()
	case OpOpenSession:
		if c.Session != (Session{}) {
			return fmt.Errorf("%w: a command that opens a session must not belong to a session",
				ErrBadCommand)
		}
		return nil
	case OpCloseSession, OpKeepSession:
		if c.Session.ID == 0 {
			return fmt.Errorf("%w: no session", ErrBadCommand)
		}
		return nil
	case OpPut, OpCAS, OpDelete, OpAppend, OpGet, OpIncrement:
		return validPair(c.Key, c.Value, c.Old)
	}
	return fmt.Errorf("%w: operation %d", ErrBadCommand, c.Op)
}

// validPair checks a key and the values that go with it. All must be UTF-8, because the HTTP API
// could not return other bytes unchanged.
func validPair(key string, values ...string) error {
	switch {
	case key == "":
		return fmt.Errorf("%w: the key is empty", ErrBadCommand)
	case len(key) > MaxKey:
		return fmt.Errorf("%w: a key of %d bytes exceeds %d", ErrTooLarge, len(key), MaxKey)
	case !utf8.ValidString(key):
		return fmt.Errorf("%w: the key is not UTF-8", ErrBadCommand)
	}
	for _, v := range values {
		switch {
		case len(v) > MaxValue:
			return fmt.Errorf("%w: a value of %d bytes exceeds %d", ErrTooLarge, len(v), MaxValue)
		case !utf8.ValidString(v):
			return fmt.Errorf("%w: the value is not UTF-8", ErrBadCommand)
		}
	}
	return nil
}

func (t *Txn) validate() error {
	if t == nil {
		return fmt.Errorf("%w: an empty transaction", ErrBadCommand)
	}
	if n := len(t.Compare) + len(t.Then) + len(t.Else); n > MaxTxnSteps {
		return fmt.Errorf("%w: a transaction has %d parts, but the limit is %d",
			ErrTooLarge, n, MaxTxnSteps)
	}
	size := 0
	for _, c := range t.Compare {
		if c.Target < TargetValue || c.Target > TargetAbsent {
			return fmt.Errorf("%w: a comparison has the unknown target %d", ErrBadCommand, c.Target)
		}
		if err := validPair(c.Key, c.Value); err != nil {
			return err
		}
		size += len(c.Key) + len(c.Value)
	}
	for _, steps := range [][]Step{t.Then, t.Else} {
		for _, s := range steps {
			switch s.Op {
			case OpPut, OpDelete, OpAppend, OpIncrement, OpGet:
			default:
				return fmt.Errorf("%w: operation %d in a transaction", ErrBadCommand, s.Op)
			}
			if err := validPair(s.Key, s.Value); err != nil {
				return err
			}
			size += len(s.Key) + len(s.Value)
		}
	}
	if size > MaxCommand {
		return fmt.Errorf("%w: a transaction of %d bytes exceeds %d", ErrTooLarge, size, MaxCommand)
	}
	return nil
}

const (
	flagOldAbsent = 1 << iota
	flagSession
)

// Append appends the encoded command to dst.
func (c *Command) Append(dst []byte) []byte {
	var flags byte
	if c.OldAbsent {
		flags |= flagOldAbsent
	}
	if c.Session != (Session{}) {
		flags |= flagSession
	}
	dst = append(dst, byte(c.Op), flags)
	if flags&flagSession != 0 {
		dst = binary.AppendUvarint(dst, c.Session.ID)
		dst = binary.AppendUvarint(dst, c.Session.Seq)
		dst = binary.AppendUvarint(dst, c.Session.Ack)
	}
	switch c.Op {
	case OpTxn:
		return c.Txn.append(dst)
	case OpOpenSession, OpCloseSession, OpKeepSession:
		return dst
	}
	dst = appendString(dst, c.Key)
	switch c.Op {
	case OpPut, OpAppend:
		dst = appendString(dst, c.Value)
	case OpCAS:
		dst = appendString(dst, c.Value)
		dst = appendString(dst, c.Old)
	case OpIncrement:
		dst = binary.AppendVarint(dst, c.Delta)
	}
	return dst
}

func (t *Txn) append(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(t.Compare)))
	for _, c := range t.Compare {
		dst = append(dst, byte(c.Target))
		dst = appendString(dst, c.Key)
		dst = appendString(dst, c.Value)
		dst = binary.AppendUvarint(dst, c.Version)
	}
	for _, steps := range [][]Step{t.Then, t.Else} {
		dst = binary.AppendUvarint(dst, uint64(len(steps)))
		for _, s := range steps {
			dst = append(dst, byte(s.Op))
			dst = appendString(dst, s.Key)
			dst = appendString(dst, s.Value)
			dst = binary.AppendVarint(dst, s.Delta)
		}
	}
	return dst
}

// Encode returns the encoded command in a new slice.
func (c *Command) Encode() []byte {
	const overhead = 2 + 6*binary.MaxVarintLen64
	return c.Append(make([]byte, 0, overhead+len(c.Key)+len(c.Value)+len(c.Old)))
}

// Check decodes and validates a command that comes from outside, without keeping any part of it.
func Check(data []byte) error {
	c, err := decode(decoder{data: data, borrow: true})
	if err != nil {
		return err
	}
	return c.Validate()
}

// Decode reads what Encode wrote.
func Decode(data []byte) (Command, error) { return decode(decoder{data: data}) }

func decode(d decoder) (Command, error) {
	c := Command{Op: Op(d.byte())}
	flags := d.byte()
	c.OldAbsent = flags&flagOldAbsent != 0
	if flags&flagSession != 0 {
		c.Session = Session{ID: d.uvarint(), Seq: d.uvarint(), Ack: d.uvarint()}
	}
	switch c.Op {
	case OpPut, OpAppend:
		c.Key, c.Value = d.string(), d.string()
	case OpCAS:
		c.Key, c.Value, c.Old = d.string(), d.string(), d.string()
	case OpDelete, OpGet:
		c.Key = d.string()
	case OpIncrement:
		c.Key, c.Delta = d.string(), d.varint()
	case OpTxn:
		c.Txn = d.txn()
	case OpOpenSession, OpCloseSession, OpKeepSession:
	default:
		return Command{}, fmt.Errorf("%w: operation %d", ErrBadCommand, c.Op)
	}
	if d.bad || len(d.data) > 0 {
		return Command{}, fmt.Errorf("%w: malformed", ErrBadCommand)
	}
	return c, nil
}

func (d *decoder) txn() *Txn {
	t := &Txn{}
	for range d.count(4) {
		t.Compare = append(t.Compare, Compare{
			Target: Target(d.byte()), Key: d.string(), Value: d.string(), Version: d.uvarint(),
		})
	}
	for _, steps := range []*[]Step{&t.Then, &t.Else} {
		for range d.count(4) {
			*steps = append(*steps, Step{
				Op: Op(d.byte()), Key: d.string(), Value: d.string(), Delta: d.varint(),
			})
		}
	}
	return t
}
