package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/raftcheck/raftcheck/internal/text/jsonscan"
)

// appendOp appends op's line. It does not use encoding/json, since a run may record hundreds of
// thousands of lines per second; a test compares the results.
func appendOp(b []byte, op *Op) ([]byte, error) {
	if op.Type < Invoke || op.Type > Info {
		return b, fmt.Errorf("it has no type")
	}
	if op.Process < Observer {
		return b, fmt.Errorf("there is no process %d", int64(op.Process))
	}
	if op.Time < 0 || op.Start < 0 {
		return b, fmt.Errorf("its time is negative")
	}
	b = append(b, `{"index":`...)
	b = strconv.AppendInt(b, op.Index, 10)
	b = append(b, `,"process":`...)
	if op.Process.IsClient() {
		b = strconv.AppendInt(b, int64(op.Process), 10)
	} else {
		b = appendString(b, op.Process.String())
	}
	b = append(b, `,"type":"`...)
	b = append(b, typeNames[op.Type]...)
	b = append(b, `","f":`...)
	b = appendString(b, op.F)
	b = appendField(b, `,"key":`, op.Key)
	if len(op.Value) > 0 {
		b = append(b, `,"value":`...)
		var err error
		if b, err = appendRaw(b, op.Value); err != nil {
			return b, fmt.Errorf("its value: %w", err)
		}
	}
	if op.Version != 0 {
		b = append(b, `,"version":`...)
		b = strconv.AppendUint(b, op.Version, 10)
	}
	b = append(b, `,"time_ns":`...)
	b = strconv.AppendInt(b, int64(op.Time), 10)
	if op.Start != 0 {
		b = append(b, `,"start_ns":`...)
		b = strconv.AppendInt(b, int64(op.Start), 10)
	}
	b = appendField(b, `,"node":`, op.Node)
	b = appendField(b, `,"raft_group":`, op.Group)
	b = appendField(b, `,"served_by":`, op.ServedBy)
	if len(op.Redirects) > 0 {
		raw, err := json.Marshal(op.Redirects)
		if err != nil {
			return b, fmt.Errorf("its redirects: %w", err)
		}
		b = append(append(b, `,"redirects":`...), raw...)
	}
	if op.FromRead {
		b = append(b, `,"from_read":true`...)
	}
	if op.SilentEnd {
		b = append(b, `,"silent_end":true`...)
	}
	b = appendField(b, `,"error":`, op.Error)
	if len(op.Extra) > 0 {
		var err error
		if b, err = appendExtra(b, op.Extra, isOpField); err != nil {
			return b, err
		}
	}
	b = append(b, "}\n"...)
	if len(b) > MaxLine {
		return b, fmt.Errorf("a line of %d bytes is too long", len(b))
	}
	return b, nil
}

// appendField appends prefix, which holds a comma and the field's name, and then s as a JSON
// string. It appends nothing if s is empty.
func appendField(b []byte, prefix, s string) []byte {
	if s == "" {
		return b
	}
	return appendString(append(b, prefix...), s)
}

// isOpField reports whether name is a field that the format defines for operations. It asks the
// decoder, which puts all other fields into Op.Extra.
func isOpField(name string) bool {
	var op Op
	err := new(decoder).decodeField(&op, name, []byte("null"))
	return err != nil || op.Extra == nil
}

// appendExtra appends fields that this version does not know, in order of their names.
func appendExtra(
	b []byte, extra map[string]json.RawMessage, isReserved func(string) bool,
) ([]byte, error) {
	for _, name := range slices.Sorted(maps.Keys(extra)) {
		if isReserved(name) {
			return b, fmt.Errorf("its extra field %q is reserved by the format", name)
		}
		b = appendString(append(b, ','), name)
		var err error
		if b, err = appendRaw(append(b, ':'), extra[name]); err != nil {
			return b, fmt.Errorf("its field %q: %w", name, err)
		}
	}
	return b, nil
}

// appendRaw appends a JSON value on one line.
func appendRaw(b []byte, raw json.RawMessage) ([]byte, error) {
	if jsonscan.IsCommon(raw) {
		return append(b, raw...), nil
	}
	if !json.Valid(raw) || !utf8.Valid(raw) {
		return b, fmt.Errorf("%.40q is not JSON", raw)
	}
	if bytes.ContainsAny(raw, "\n\r\t ") {
		var buf bytes.Buffer
		if err := json.Compact(&buf, raw); err != nil {
			return b, err
		}
		raw = buf.Bytes()
	}
	return append(b, raw...), nil
}

const hex = "0123456789abcdef"

// appendString appends s as a JSON string. Bytes that are not UTF-8 become U+FFFD, so that all
// programs can read the file.
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	if jsonscan.IsPlain(s) {
		b = append(b, s...)
		return append(b, '"')
	}
	for _, c := range s {
		switch {
		case c == '"' || c == '\\':
			b = append(b, '\\', byte(c))
		case c == '\n':
			b = append(b, `\n`...)
		case c < ' ' || c == 0x7f:
			b = append(b, `\u00`...)
			b = append(b, hex[c>>4], hex[c&15])
		default:
			b = utf8.AppendRune(b, c)
		}
	}
	return append(b, '"')
}
