// Package notice defines what reports list beside their findings.
package notice

import (
	"fmt"
	"time"
)

// Notice is something that a node did, that changes no verdict but may show a bug: an exempt crash,
// or an error that the node kept logging after the faults were healed.
type Notice struct {
	// Exemption names the exemption of a crash. It is empty for an error.
	Exemption string `json:"exemption,omitempty"`
	// Message has # for the words that differ between runs, and Example is its real form.
	Message string `json:"message"`
	Example string `json:"example"`
	// Node and Time are those of the example; Time is 0 if it is not known.
	Node string        `json:"node"`
	Time time.Duration `json:"time_ns,omitempty"`
	// Count is how often the message occurred in the run.
	Count int `json:"count"`
	// Alarm is the setting of a system file that would make an error a failure.
	Alarm string `json:"alarm,omitempty"`
}

// Kind returns "persistent error", or "exempt crash" with the name of the exemption.
func (n Notice) Kind() string {
	if n.Exemption == "" {
		return "persistent error"
	}
	return fmt.Sprintf("exempt crash [%s]", n.Exemption)
}

// Key identifies the notice across runs.
func (n Notice) Key() string { return n.Exemption + ": " + n.Message }

// List has the notices of a run, each key once.
type List []Notice

// Add adds n, or adds its count to the notice with the same key.
func (all *List) Add(n Notice) {
	for i := range *all {
		if earlier := &(*all)[i]; earlier.Key() == n.Key() {
			earlier.Count += n.Count
			return
		}
	}
	*all = append(*all, n)
}

// ExemptCrashes is the Details of the checkers that exempt crashes.
type ExemptCrashes struct {
	Exempt List `json:"exempt"`
}
