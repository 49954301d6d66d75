package api

import "slices"

// MatchesField reports whether p names a field of a finding. Unlike a rule, p does not cover the
// paths below it: a list that lacks members is another bug than a member with a wrong value.
func (p Path) MatchesField(field string) bool {
	return slices.EqualFunc(p.names(), Path(field).names(), func(pattern, name string) bool {
		return pattern == name || pattern == "*" && field != "(status)"
	})
}
