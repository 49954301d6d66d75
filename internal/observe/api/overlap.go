package api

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
