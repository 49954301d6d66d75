package render

// Reason is a reason with the names of everything that it applies to.
type Reason struct {
	Why   string
	Names []string
}

// ByReason adds a name to those with the same reason.
func ByReason(all []Reason, why, name string) []Reason {
	r := Entry(&all, Reason{Why: why}, func(r Reason) bool { return r.Why == why })
	r.Names = append(r.Names, name)
	return all
}
