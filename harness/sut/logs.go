package sut

// Alarming is a System that says which lines of its nodes' logs report a bug. Without Alarming,
// raftcheck looks for its built-in patterns, which docs/reference/PROMISES.md lists.
type Alarming interface {
	// Alarms returns the changes to the built-in patterns; the zero value changes nothing.
	Alarms() Alarms
}

// Alarms changes which lines of a node's log are findings. The history records the changes, so that
// a saved run is checked in the same way. Expressions have the syntax of package regexp, and are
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
	// Excusable exempts the line if the node's disk was broken, if the node was short of memory, or
	// if it was asked to shut down, since a correct node may print it then. If Excusable is false,
	// the line is a finding under every fault.
	Excusable bool `json:"excusable,omitempty"`
}

// Logging is a System whose nodes report Raft events in their ordinary logs, so that faults can
// wait for these events without a trace. Checkers never use them. Without Logging or [Traced],
// faults can wait only for events that are visible from outside.
type Logging interface {
	// LogEvents describes the messages; the zero value describes none.
	LogEvents() LogEvents
}

// LogEvents describes the lines of a node's log that report events.
type LogEvents struct {
	// Library selects built-in patterns: "go.etcd.io/raft", "hashicorp/raft", or "" for none.
	Library string `json:"library,omitempty"`
	// Patterns has regular expressions by the name of an event, such as "truncate";
	// docs/reference/FAULTS.md lists the events. A pattern replaces the library's pattern for the same
	// event.
	Patterns map[string]string `json:"patterns,omitempty"`
}

// IsZero reports whether e describes no messages.
func (e LogEvents) IsZero() bool { return e.Library == "" && len(e.Patterns) == 0 }
