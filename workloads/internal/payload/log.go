package payload

import (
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

// ParseOffset decodes an offset. It may be a string, which is how JSON holds gRPC's large integers.
func ParseOffset(raw json.RawMessage) (int64, error) {
	offset, err := strconv.ParseInt(strings.Trim(string(raw), `"`), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("the offset %.100s is not an integer", raw)
	}
	return offset, nil
}
