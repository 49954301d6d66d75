package api

import "slices"

// MatchesField reports whether p names a field of a finding. Unlike a rule, p does not cover the
// paths below it: a list that lacks members is another bug than a member with a wrong value.
func (p Path) MatchesField(field string) bool {
	return slices.EqualFunc(p.names(), Path(field).names(), func(pattern, name string) bool {
		return pattern == name || pattern == "*" && field != StatusField
	})
}

// Overlaps reports whether p may select a field of a finding, a part of it, or something that
// contains it. It assumes that any status which p names applies.
func (p Path) Overlaps(field string) bool {
	a, b := p.names(), Path(field).names()
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] && a[i] != "*" && b[i] != "*" {
			return false
		}
	}
	return true
}
