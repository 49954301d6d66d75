package api

import (
	"encoding/json"
	"fmt"
)

// Tally says how much evidence a run has for each request, in the order of the system file. As JSON
// it is the details of the result of [RequestsWork].
type Tally struct {
	Writes []WriteTally `json:"writes"`
	Reads  []ReadTally  `json:"reads"`
}

// WriteTally counts the writes of one kind.
type WriteTally struct {
	Name     string `json:"name"`
	Sent     int    `json:"sent"`
	Accepted int    `json:"accepted"`
}

// ReadTally counts the results of one kind of read. There is a result for each combination of
// arguments, each node and each checkpoint.
type ReadTally struct {
	Name      string `json:"name"`
	Same      int    `json:"same"`
	Different int    `json:"different"`
	// Calm counts the responses that were compared with those of a reference run.
	Calm int `json:"calm,omitempty"`
	// NotCompared counts the other results by their reason.
	NotCompared map[string]int `json:"not_compared,omitempty"`
	// Nodes is the largest number of nodes whose responses to one read were set side by side, even if
	// some may have forwarded it. Across says that responses were compared before and after a fault.
	Nodes  int  `json:"nodes"`
	Across bool `json:"across,omitempty"`
	// Fields are those that all nodes have shown, up to the first difference.
	Fields []string `json:"fields,omitempty"`
	// Gap says why the nodes' responses were not compared at some checkpoint after a fault.
	Gap Reason `json:"gap,omitempty"`
	// Accepted says that a checkpoint got a response which was no refusal.
	Accepted bool `json:"accepted,omitempty"`
	// Rules are those under which the responses were compared.
	Rules Rules `json:"rules,omitzero"`
}

// Compared returns the number of the nodes' results that are evidence.
func (r ReadTally) Compared() int { return r.Same + r.Different }

// Tried returns the number of all results.
func (r ReadTally) Tried() int {
	n := r.Compared()
	for _, count := range r.NotCompared {
		n += count
	}
	return n
}

// ParseTally decodes the details of the result of [RequestsWork]. ok is false if there are none.
func ParseTally(details json.RawMessage) (t Tally, ok bool) {
	ok = json.Unmarshal(details, &t) == nil && len(t.Writes) > 0
	return t, ok
}

// String returns a text such as "31 of 37 writes accepted; 15 of 17 reads compared".
func (t Tally) String() string {
	accepted, compared := 0, 0
	for _, w := range t.Writes {
		accepted += min(w.Accepted, 1)
	}
	for _, r := range t.Reads {
		compared += min(r.Compared()+r.Calm, 1)
	}
	return fmt.Sprintf("%d of %d writes accepted; %d of %d reads compared", accepted, len(t.Writes),
		compared, len(t.Reads))
}
