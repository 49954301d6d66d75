// Package raftevent recognizes events of Raft in the ordinary log of a node. Messages may be late,
// repeated or missing, so these events are used only to trigger faults and in reports. Checkers
// never use them.
package raftevent

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// SnapshotSent is the event that a leader sends a snapshot. No trace has this event.
const SnapshotSent = "snapshot_sent"

// Names returns the events for which a log can have a pattern.
func Names() []string {
	return []string{"become_leader", "stepped_down", "become_candidate", "vote_granted",
		"first_commit", "commit", "truncate", "config", "joint", "installing", "snapshot",
		SnapshotSent, "transfer"}
}

// libraries returns the expressions for the messages of Raft libraries, by library and event. They
// match only the message, since each store has its own format for the rest of the line.
func libraries() map[string]map[string]string {
	return map[string]map[string]string{
		"go.etcd.io/raft": {
			"become_leader":    ` became leader at term \d`,
			"become_candidate": ` became candidate at term \d`,
			"truncate":         `found conflict at index \d`,
			"config":           ` switched to configuration voters=`,
			"installing":       ` starts to restore snapshot \[index: `,
			SnapshotSent:       ` sent snapshot\[index: `,
		},
		"hashicorp/raft": {
			"become_leader":    `entering leader state`,
			"become_candidate": `entering candidate state`,
			"truncate":         `clearing log suffix`,
			"config":           `updating configuration`,
			"installing":       `copied to local snapshot`,
			"snapshot":         `snapshot complete up to|Installed remote snapshot`,
			SnapshotSent:       `installing snapshot on`,
		},
	}
}

// Patterns has the expression for each event that a log reports.
type Patterns map[string]*regexp.Regexp

// Compile returns the patterns of a library, which may be "", together with a system's own
// expressions by event, which replace those of the library. The error lists all invalid events and
// expressions.
func Compile(library string, overrides map[string]string) (Patterns, error) {
	texts, known := libraries()[library]
	if !known && library != "" {
		return nil, fmt.Errorf("%q is not a known library: want %s", library,
			strings.Join(slices.Sorted(maps.Keys(libraries())), " or "))
	}
	all := map[string]string{}
	maps.Copy(all, texts)
	maps.Copy(all, overrides)
	patterns := Patterns{}
	var errs []error
	for _, event := range slices.Sorted(maps.Keys(all)) {
		expr, err := regexp.Compile(all[event])
		switch {
		case !slices.Contains(Names(), event):
			err = fmt.Errorf("%q is not a known log event: want one of %s", event,
				strings.Join(Names(), ", "))
		case err == nil && expr.MatchString(""):
			err = fmt.Errorf("%q matches even an empty line: want some text of the message", all[event])
		}
		patterns[event], errs = expr, append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return patterns, nil
}

// Reports reports whether a library or a system's own expressions have a pattern for an event.
func Reports(library string, overrides map[string]string, event string) bool {
	return overrides[event] != "" || libraries()[library][event] != ""
}

// Match returns the events that a line reports, in no particular order.
func (p Patterns) Match(line []byte) (events []string) {
	for event, expr := range p {
		if expr.Match(line) {
			events = append(events, event)
		}
	}
	return events
}

// TracePrefix begins each line of a trace in the log of a node.
const TracePrefix = `{"seq":`
