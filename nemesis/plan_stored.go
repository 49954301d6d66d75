package nemesis

import (
	"bytes"
	"encoding/json"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// storedSchedule is a [Schedule] as schedule.json and plan files spell it, in two lists.
type storedSchedule struct {
	Faults []Step       `json:"steps"`
	Client []ClientStep `json:"client_steps,omitempty"`
}

// ClientStep is an element of the list "client_steps" in a file.
type ClientStep struct {
	At time.Duration `json:"at_ns,omitempty"`
	api.Step
}

func (s Schedule) stored() (file storedSchedule) {
	for _, step := range s.Steps {
		if step.IsFault() {
			file.Faults = append(file.Faults, step)
		} else {
			file.Client = append(file.Client, ClientStep{step.At, *step.Client})
		}
	}
	return file
}

// steps merges the two lists by time. Each list keeps its own order.
func (file storedSchedule) steps() (all []Step) {
	faults := file.Faults
	for _, step := range file.Client {
		for len(faults) > 0 && faults[0].At < step.At {
			all, faults = append(all, faults[0]), faults[1:]
		}
		all = append(all, Step{At: step.At, Client: &step.Step})
	}
	return append(all, faults...)
}

// MarshalJSON implements [json.Marshaler].
func (s Schedule) MarshalJSON() ([]byte, error) {
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false) // that is up to the caller's encoder
	err := enc.Encode(s.stored())
	return text.Bytes(), err
}

// UnmarshalJSON implements [json.Unmarshaler].
func (s *Schedule) UnmarshalJSON(raw []byte) error {
	var file storedSchedule
	err := json.Unmarshal(raw, &file)
	s.Steps = file.steps()
	return err
}
