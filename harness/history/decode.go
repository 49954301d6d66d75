package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"time"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/internal/files/textfile"
	"github.com/raftcheck/raftcheck/internal/text/jsonscan"
)

const (
	// internMax bounds the number of strings that a decoder interns, and internLen their length.
	// Functions, keys and nodes repeat all the time.
	internMax, internLen = 1 << 16, 64
	// arenaSize is the size of the blocks that hold the values of many operations.
	arenaSize = 1 << 16
)

// decoder turns lines into operations.
type decoder struct {
	strings map[string]string  // the interned strings
	recent  [cacheSlots]string // a faster cache in front of strings, indexed by [cacheSlot]
	arena   []byte             // the block into which values are being copied
	noCopy  bool               // values point into the line instead of being copied
}

// decode decodes a line without its newline. The result shares no memory with line, unless d.noCopy
// is set.
func (d *decoder) decode(line []byte) (op Op, err error) {
	if op, ok := d.decodeFast(line); ok {
		return op, nil
	}
	return d.decodeGeneral(line)
}

// decodeGeneral decodes any valid line. It is the fallback for lines that [decoder.decodeFast] does
// not support.
func (d *decoder) decodeGeneral(line []byte) (op Op, err error) {
	if !utf8.Valid(line) {
		return op, textfile.ErrNotUTF8
	}
	in := json.NewDecoder(bytes.NewReader(line))
	if t, err := in.Token(); err != nil || t != json.Delim('{') {
		return op, errors.New("it is not a JSON object")
	}
	seenFields := map[string]bool{}
	for in.More() {
		t, err := in.Token()
		name, _ := t.(string)
		var raw json.RawMessage
		if err == nil {
			err = in.Decode(&raw)
		}
		if err != nil {
			return op, fmt.Errorf("it is not JSON: %w", err)
		}
		if seenFields[name] {
			return op, fmt.Errorf("it has the field %q twice", name)
		}
		seenFields[name] = true
		if err := d.decodeField(&op, name, raw); err != nil {
			return op, fmt.Errorf("field %q: %w", name, err)
		}
	}
	if _, err := in.Token(); err != nil {
		return op, errors.New("the JSON object is not closed")
	}
	if _, err := in.Token(); !errors.Is(err, io.EOF) {
		return op, errors.New("there is data after the JSON object")
	}
	for _, name := range []string{"index", "process", "type", "f", "time_ns"} {
		if !seenFields[name] {
			return op, errors.New("it lacks one of the fields index, process, type, f and time_ns")
		}
	}
	return op, nil
}

// decodeField reads a field into op.
func (d *decoder) decodeField(op *Op, name string, raw []byte) error {
	setDuration := func(to *time.Duration) error {
		n, err := parseNonNegative(raw)
		*to = time.Duration(n)
		return err
	}
	switch name {
	case "index":
		n, err := parseNonNegative(raw)
		op.Index = n
		return err
	case "time_ns":
		return setDuration(&op.Time)
	case "start_ns":
		return setDuration(&op.Start)
	case "process":
		return json.Unmarshal(raw, &op.Process)
	case "type":
		return json.Unmarshal(raw, &op.Type)
	case "version":
		return json.Unmarshal(raw, &op.Version)
	case "raft_group":
		return json.Unmarshal(raw, &op.Group)
	case "served_by":
		return json.Unmarshal(raw, &op.ServedBy)
	case "redirects":
		return json.Unmarshal(raw, &op.Redirects)
	case "from_read":
		return json.Unmarshal(raw, &op.FromRead)
	case "silent_end":
		return json.Unmarshal(raw, &op.SilentEnd)
	case "value":
		op.Value = d.copyValue(raw)
	case "f", "key", "node", "error":
		var text *string
		if err := json.Unmarshal(raw, &text); err != nil || text == nil {
			return errors.New("want a string")
		}
		fields := map[string]*string{"f": &op.F, "key": &op.Key, "node": &op.Node, "error": &op.Error}
		*fields[name] = d.intern([]byte(*text))
	default:
		if op.Extra == nil {
			op.Extra = map[string]json.RawMessage{}
		}
		op.Extra[name] = raw
	}
	return nil
}

// typeOf returns the Type with the given name, or 0 if there is none.
func typeOf(name []byte) Type {
	switch string(name) {
	case "invoke":
		return Invoke
	case "ok":
		return Ok
	case "fail":
		return Fail
	case "info":
		return Info
	}
	return 0
}

// intern returns b as a string, reusing an earlier equal string where possible.
func (d *decoder) intern(b []byte) string {
	if len(b) == 0 {
		return ""
	}
	recent := &d.recent[cacheSlot(b)]
	if *recent == string(b) {
		return *recent
	}
	s, ok := d.strings[string(b)]
	if ok {
		*recent = s
		return s
	}
	s = string(b)
	if len(b) <= internLen && len(d.strings) < internMax {
		if d.strings == nil {
			d.strings = map[string]string{}
		}
		d.strings[s] = s
	}
	return s
}

// copyValue returns a copy of raw that outlives the line, or raw itself if d.noCopy is set.
func (d *decoder) copyValue(raw []byte) []byte {
	if d.noCopy {
		return raw
	}
	if len(raw) > arenaSize/4 {
		return bytes.Clone(raw)
	}
	if len(d.arena)+len(raw) > cap(d.arena) {
		d.arena = make([]byte, 0, arenaSize)
	}
	n := len(d.arena)
	d.arena = append(d.arena, raw...)
	return d.arena[n:len(d.arena):len(d.arena)]
}

// parseNonNegative reads a JSON integer from 0 to the largest int64.
func parseNonNegative(raw []byte) (int64, error) {
	n, rest, ok := jsonscan.Number(raw)
	if !ok || len(rest) > 0 || n > math.MaxInt64 {
		return 0, fmt.Errorf("%.40s: want an integer from 0 to %d", raw, math.MaxInt64)
	}
	return int64(n), nil
}
