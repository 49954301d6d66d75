package night

// Faults records which faults a night could inject, by system and then by fault name. The value is
// "" for an enabled fault, and otherwise the reason why it was unavailable. Faults that are
// available but not selected by the settings have no entry.
type Faults map[string]map[string]string

// Add records that a fault was unavailable in some runs of a system, or that it was enabled if
// whyNot is empty. Once a fault is recorded as enabled, it stays enabled.
func (f *Faults) Add(system, fault, whyNot string) {
	if *f == nil {
		*f = Faults{}
	}
	if (*f)[system] == nil {
		(*f)[system] = map[string]string{}
	}
	if old, ok := (*f)[system][fault]; !ok || old != "" {
		(*f)[system][fault] = whyNot
	}
}

// Merge adds the faults of other runs.
func (f *Faults) Merge(other Faults) {
	for system, faults := range other {
		for fault, whyNot := range faults {
			f.Add(system, fault, whyNot)
		}
	}
}
