package sut

// Alarming is a System that says which lines of its nodes' logs report a bug. Without Alarming,
// raftcheck looks for its built-in patterns, which docs/REPORTS.md lists.
type Alarming interface {
	// Alarms returns the changes to the built-in patterns; the zero value changes nothing.
	Alarms() Alarms
}

// Alarms changes which lines of a node's log are findings. The history records the changes, so that
// a saved run is judged in the same way. Expressions have the syntax of package regexp, and are
// matched against each line.
type Alarms struct {
	// Patterns are the system's own patterns.
	Patterns []AlarmPattern `json:"patterns,omitempty"`
	// Off lists the names of built-in patterns that do not apply, such as "java-exception".
	Off []string `json:"off,omitempty"`
	// Ignore lists expressions for lines that are never findings.
	Ignore []string `json:"ignore,omitempty"`
}

// IsZero reports whether a changes nothing.
func (a Alarms) IsZero() bool { return len(a.Patterns)+len(a.Off)+len(a.Ignore) == 0 }

// AlarmPattern describes lines of a log that report a bug.
type AlarmPattern struct {
	// Name names the failure in reports.
	Name string `json:"name"`
	// Match is the expression for the lines.
	Match string `json:"match"`
	// Excusable says that a correct node may print such a line if its disk was broken, if it is short
	// of memory, or if it was asked to shut down. Otherwise no fault excuses the line.
	Excusable bool `json:"excusable,omitempty"`
}
