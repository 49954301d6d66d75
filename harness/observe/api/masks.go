package api

import (
	"slices"
	"strings"
)

// Masks has places that are not compared, with the reasons.
type Masks map[Place]Reason

// The reasons for masks.
const (
	Varies          Reason = "it differs between reference runs"
	VariesElsewhere Reason = "it often differs by chance in another write"
	UnknownID       Reason = "it has an ID that cannot be mapped"
	OtherBody       Reason = "it belongs to a body with other IDs, times or order"
	HasSecret       Reason = "it has a secret"
)

// removes reports whether the shape at a path, or above it, is masked.
func (m Masks) removes(path string) bool {
	names := Path(path).names()
	for n := range len(names) + 1 {
		if m[Place{strings.Join(names[:n], "."), Shape}] != "" {
			return true
		}
	}
	return false
}

// Fields returns the reasons for the masks by their [Place.Field], without the fields that are part
// of another.
func (m Masks) Fields() map[string]Reason {
	fields := map[string]Reason{}
	for at, why := range m {
		names := Path(at.Path).names()
		if len(names) == 0 || !m.removes(strings.Join(names[:len(names)-1], ".")) {
			fields[at.Field()] = max(fields[at.Field()], why)
		}
	}
	return fields
}

// HideAll returns the reason for a mask if only the status is left to compare, and otherwise "".
func (m Masks) HideAll(left []Place) (why Reason) {
	for _, reason := range m {
		why = max(why, reason)
	}
	if slices.ContainsFunc(left, func(at Place) bool { return at.Part != Status }) {
		return ""
	}
	return why
}

// Hides reports whether a mask is on a field of a finding, or on something that contains it.
func (m Masks) Hides(field string) bool {
	for at := range m {
		mask := Path(at.Field())
		if (mask == StatusField) == (field == StatusField) && mask.Overlaps(field) &&
			len(mask.names()) <= len(Path(field).names()) {
			return true
		}
	}
	return false
}
