package faultrecord

import (
	"encoding/json"
	"maps"
	"slices"
)

// UnverifiedKey is the key under which evidence says why a fault could not be verified.
const UnverifiedKey = "unverified"

// Unverified returns why the fault, or a part of it, could not be verified although its commands
// succeeded. It returns "" for any other record.
func (r *Record[Harms, Effect]) Unverified() string {
	var evidence any
	_ = json.Unmarshal(r.Evidence, &evidence) // it may be absent
	return UnverifiedIn(evidence)
}

// UnverifiedIn is [Record.Unverified] for decoded evidence. A combined fault nests the evidence of
// its parts.
func UnverifiedIn(evidence any) string {
	parts, _ := evidence.(map[string]any)
	if reason, ok := parts[UnverifiedKey].(string); ok {
		return reason
	}
	for _, key := range slices.Sorted(maps.Keys(parts)) {
		if reason := UnverifiedIn(parts[key]); reason != "" {
			return reason
		}
	}
	return ""
}
