package night

// Faults says which faults the runs of a night could have, by system and by the name of the fault.
// The value is "" for an enabled fault, and otherwise says why no run could have the fault. A fault
// that only the settings leave out is missing.
type Faults map[string]map[string]string

// Add records why some runs of a system could not have a fault, or with "" that they could. A fault
// is enabled if any run could have it.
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
