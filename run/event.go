package run

import (
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// Event is news from a run in progress. Most fields are zero. It can be sent as JSON.
type Event struct {
	// Message is a sentence about the progress, such as the start of a phase.
	Message string `json:",omitempty"`
	// Notice is like Message, but is shown even by commands that make many runs.
	Notice string `json:",omitempty"`
	// Log is text for the user, with its line ends: a log message at [Options.LogLevel] or above.
	Log string `json:",omitempty"`
	// Activity is what the run does or waits for, in words that follow "the run is".
	Activity string `json:",omitempty"`
	// Progress is the state of the clients' work. It comes several times a second.
	Progress *harness.Progress `json:",omitempty"`
	// Anomaly is the first violation that is found during the run.
	Anomaly *check.Finding `json:",omitempty"`
	// Dir is the directory of the run, once that exists. It comes again with Failing, which is
	// [Result.EndedBy] before the run is healed.
	Dir     string   `json:",omitempty"`
	Failing cause.ID `json:",omitzero"`
	// RemoteCPUs is the number of CPUs of the engine, if that runs on another machine.
	RemoteCPUs int `json:",omitempty"`

	// The remaining fields are for [Prepared.Receive], and never reach [Request.Watch].

	// LogRecord is a line for the log in the run's directory.
	LogRecord string `json:",omitempty"`
	// Secret is a secret that the store has issued, such as a token. It must not be saved.
	Secret string `json:",omitempty"`
	// Ending comes once, when the directory is ready for [Judge].
	Ending *Ending `json:",omitempty"`
}

// Watch receives the events of a run. Calls may overlap, and must not block. The methods of a nil
// Watch discard all events.
type Watch func(Event)

// And returns a Watch that passes each event to w, and then to next.
func (w Watch) And(next Watch) Watch {
	return func(e Event) {
		w.send(e)
		next.send(e)
	}
}

// Write sends text as an [Event.Log].
func (w Watch) Write(text []byte) (int, error) {
	w.send(Event{Log: string(text)})
	return len(text), nil
}

func (w Watch) send(e Event) {
	if w != nil {
		w(e)
	}
}
