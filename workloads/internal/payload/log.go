package payload

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// LogAppended is the response to an append to a log, if the store returns the offset.
type LogAppended struct {
	Offset *int64 `json:"offset"`
}

// LogRead is the argument of a read of a log. From is nil if it is not known where the reader was.
// A read without any argument returns the whole log.
type LogRead struct {
	From *int64 `json:"from"`
}

// LogEntry is a message that a read of a log returned. In JSON it is the list [offset, message].
type LogEntry struct {
	Offset  int64
	Message json.RawMessage
}

// MarshalJSON implements [json.Marshaler].
func (e LogEntry) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, "[%d,%s]", e.Offset, e.Message), nil
}

// ParseLogEntries decodes the response to a read of a log.
func ParseLogEntries(raw json.RawMessage) ([]LogEntry, error) {
	if entries, ok := parseIntegerEntries(raw); ok {
		return entries, nil
	}
	var pairs [][2]json.RawMessage
	if json.Unmarshal(raw, &pairs) != nil {
		return nil, fmt.Errorf("the response %.100s is not a list of [offset, message]", raw)
	}
	entries := make([]LogEntry, len(pairs))
	for i, pair := range pairs {
		offset, err := ParseOffset(pair[0])
		if err != nil {
			return nil, err
		}
		if pair[1] == nil {
			return nil, fmt.Errorf("the response has no message at offset %d", offset)
		}
		entries[i] = LogEntry{offset, pair[1]}
	}
	return entries, nil
}

// parseIntegerEntries is a fast path for the usual response, such as [[4,17],[6,18]]. Without it,
// decoding takes most of the time of a check.
func parseIntegerEntries(raw []byte) (entries []LogEntry, ok bool) {
	pairs, hasStart := bytes.CutPrefix(raw, []byte("[["))
	pairs, hasEnd := bytes.CutSuffix(pairs, []byte("]]"))
	if !hasStart || !hasEnd {
		return nil, false
	}
	entries = make([]LogEntry, 0, bytes.Count(pairs, []byte("["))+1)
	for pair := range bytes.SplitSeq(pairs, []byte("],[")) {
		text, message, _ := bytes.Cut(pair, []byte(","))
		offset, err := strconv.ParseInt(string(text), 10, 64)
		isInteger := len(message) > 0 && len(bytes.TrimLeft(message, "0123456789")) == 0
		if err != nil || !isInteger {
			return nil, false
		}
		entries = append(entries, LogEntry{offset, message})
	}
	return entries, true
}

// ParseOffset decodes an offset. It may be a string, which is how JSON holds gRPC's large integers.
func ParseOffset(raw json.RawMessage) (int64, error) {
	offset, err := strconv.ParseInt(strings.Trim(string(raw), `"`), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("the offset %.100s is not an integer", raw)
	}
	return offset, nil
}
