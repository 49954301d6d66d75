package trace

import (
	"bytes"
	"encoding/json"
	"hash/maphash"
	"regexp"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/jsonscan"
)

// eventLine is an event as a node prints it. docs/reference/TRACE.md defines the fields.
type eventLine struct {
	Seq       uint64      `json:"seq"`
	Node      string      `json:"node"`
	Ev        string      `json:"ev"`
	Term      uint64      `json:"term"`
	Index     uint64      `json:"index"`
	First     uint64      `json:"first"`
	Peer      string      `json:"peer"`
	Detail    string      `json:"detail"`
	Time      lenientUint `json:"t"`
	MessageID hashedID    `json:"mid"`

	line int // the number of the line in the log; set only for apply events

	// Fields of start events, in nanoseconds; see [guarantees].
	ElectionTimeout lenientUint `json:"patience"`
	Lease           lenientUint `json:"lease"`

	// Fields of apply events. Session and Request are zero for a command without a session.
	Digest  string  `json:"digest"`
	Op      string  `json:"op"`
	Key     string  `json:"key"`
	Value   string  `json:"value"`
	Old     *string `json:"old"` // nil if a cas expects the key to be absent
	Session uint64  `json:"session"`
	Request uint64  `json:"request"`
	// ValuePadding and OldPadding count the spaces that the line omits at the end of Value and Old.
	ValuePadding uint64 `json:"value_padding"`
	OldPadding   uint64 `json:"old_padding"`
	// Version is the index of the entry that last changed the value in the response.
	Version uint64 `json:"version"`
	// The client does not repeat requests below Ack. Delta is what an increment adds. Txn is a
	// transaction, without white space between its parts.
	Ack   uint64          `json:"ack"`
	Delta int64           `json:"delta"`
	Txn   json.RawMessage `json:"txn"`
}

// lenientUint decodes a JSON integer, and decodes any other value as 0 instead of failing. Some
// stores print a date in the time field.
type lenientUint uint64

// UnmarshalJSON implements [json.Unmarshaler].
func (n *lenientUint) UnmarshalJSON(text []byte) error {
	v, err := strconv.ParseUint(string(text), 10, 64)
	*n = lenientUint(v)
	if err != nil {
		*n = 0
	}
	return nil
}

// hashedID is the hash of an identifier of any JSON type, or 0 if there is no identifier.
type hashedID uint64

var idSeed = maphash.MakeSeed()

// UnmarshalJSON implements [json.Unmarshaler].
func (i *hashedID) UnmarshalJSON(text []byte) error {
	var s string
	if json.Unmarshal(text, &s) == nil {
		text = []byte(s)
	}
	*i = hashedID(maphash.Bytes(idSeed, text))
	return nil
}

// parse decodes text into l and reports whether it is a valid event. A run has millions of events,
// so it tries the fast [eventLine.scan] first, and falls back to encoding/json. Both give the same
// result.
func (l *eventLine) parse(text []byte) bool {
	if !l.scan(bytes.TrimRight(text, "\r\n")) {
		*l = eventLine{}
		if json.Unmarshal(text, l) != nil {
			return false
		}
	}
	return l.compactTxn() && l.restorePadding() && l.Ev != "" && l.Seq > 0
}

// restorePadding restores the spaces at the end of the values. It returns false if there are more
// than the format allows.
func (l *eventLine) restorePadding() bool {
	const maxPadding = 1 << 20 // for all values of the line together
	remaining, ok := uint64(maxPadding), true
	spaces := func(n uint64) string {
		ok = ok && n <= remaining
		if !ok {
			return ""
		}
		remaining -= n
		return strings.Repeat(" ", int(n))
	}
	l.Value += spaces(l.ValuePadding)
	if l.Old != nil {
		*l.Old += spaces(l.OldPadding)
	}
	if bytes.Contains(l.Txn, []byte(paddingField)) {
		l.Txn = paddingInTxn.ReplaceAllFunc(l.Txn, func(field []byte) []byte {
			// On overflow, ParseUint returns the largest uint64, which spaces rejects.
			n, _ := strconv.ParseUint(string(field[len(paddingField):]), 10, 64)
			return []byte(spaces(n) + `"`)
		})
	}
	return ok
}

// paddingField is the text between a padded value and its number of spaces, in the compacted JSON
// of a transaction.
const paddingField = `","value_padding":`

var paddingInTxn = regexp.MustCompile(paddingField + `\d+`)

// compactTxn removes the white space from the transaction. It returns false if that is not JSON.
func (l *eventLine) compactTxn() bool {
	if l.Txn == nil {
		return true
	}
	var dense bytes.Buffer
	err := json.Compact(&dense, l.Txn)
	l.Txn = dense.Bytes()
	return err == nil
}

// scan reads a flat object of plain strings and whole numbers, without white space. It returns
// false for anything else.
func (l *eventLine) scan(b []byte) bool {
	if len(b) < 2 || b[0] != '{' || b[len(b)-1] != '}' {
		return false
	}
	for b[0] != '}' {
		name, rest, ok := jsonscan.Text(b[1:])
		if !ok || len(rest) < 2 || rest[0] != ':' {
			return false
		}
		b = rest[1:]
		switch b[0] {
		case '"':
			var value []byte
			if value, b, ok = jsonscan.Text(b); !ok || !l.setString(string(name), value) {
				return false
			}
		case '{':
			n := jsonscan.Extent(b)
			l.Txn, b = b[:n], b[n:]
			if string(name) != "txn" {
				return false
			}
		default:
			var value uint64
			if value, b, ok = jsonscan.Number(b); !ok || !l.setNumber(string(name), value) {
				return false
			}
		}
		if len(b) == 0 || b[0] != ',' && b[0] != '}' {
			return false
		}
	}
	return len(b) == 1
}

// setString sets the named string field. It returns false for an unknown name, so that the line is
// left to encoding/json, which also matches names case-insensitively.
func (l *eventLine) setString(name string, value []byte) bool {
	switch name {
	case "old":
		l.Old = new(string(value))
		return true
	case "mid":
		l.MessageID = hashedID(maphash.Bytes(idSeed, value))
		return true
	}
	for _, f := range [...]struct {
		name string
		into *string
	}{
		{"node", &l.Node}, {"ev", &l.Ev}, {"peer", &l.Peer}, {"detail", &l.Detail},
		{"digest", &l.Digest}, {"op", &l.Op}, {"key", &l.Key}, {"value", &l.Value},
	} {
		if f.name == name {
			*f.into = string(value)
			return true
		}
	}
	return false
}

// setNumber is like [eventLine.setString], for numeric fields.
func (l *eventLine) setNumber(name string, n uint64) bool {
	for _, f := range [...]struct {
		name string
		into *uint64
	}{
		{"seq", &l.Seq}, {"t", (*uint64)(&l.Time)}, {"term", &l.Term}, {"index", &l.Index},
		{"first", &l.First}, {"session", &l.Session}, {"request", &l.Request},
		{"version", &l.Version}, {"ack", &l.Ack}, {"patience", (*uint64)(&l.ElectionTimeout)},
		{"lease", (*uint64)(&l.Lease)}, {"value_padding", &l.ValuePadding},
		{"old_padding", &l.OldPadding},
	} {
		if f.name == name {
			*f.into = n
			return true
		}
	}
	if name == "delta" {
		l.Delta = int64(n)
	}
	return name == "delta" && l.Delta >= 0
}
