package sysfile

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// logSpec holds the keys of a system file with patterns for the nodes' logs. Alarms match lines
// that report a bug, and Events match lines that report Raft events.
type logSpec struct {
	Alarms sut.Alarms    `json:"alarms"`
	Events sut.LogEvents `json:"events"`
}

// validateLogs checks the patterns. It checks each entry alone, so that an error has the line of
// the entry.
func (s *Spec) validateLogs(errs *Errors) {
	s.validateAlarms(errs)
	at := s.From.At("events")
	_, err := raftevent.Compile(s.Events.Library, nil)
	errs.AddIf(err != nil, at.At("library"), "%w", err)
	for _, event := range slices.Sorted(maps.Keys(s.Events.Patterns)) {
		_, err := raftevent.Compile("", map[string]string{event: s.Events.Patterns[event]})
		errs.AddIf(err != nil, at.At("patterns").At(event), "%w", err)
	}
}

func (s *Spec) validateAlarms(errs *Errors) {
	at, errorsBefore := s.From.At("alarms"), len(*errs)
	check := func(key string, i int, entry sut.Alarms) {
		_, err := logalarm.New(entry)
		errs.AddIf(err != nil, at.At(key).List()[i], "%w", err)
	}
	for i := range s.Alarms.Patterns {
		check("patterns", i, sut.Alarms{Patterns: s.Alarms.Patterns[i : i+1]})
	}
	for i := range s.Alarms.Off {
		check("off", i, sut.Alarms{Off: s.Alarms.Off[i : i+1]})
	}
	for i := range s.Alarms.Ignore {
		check("ignore", i, sut.Alarms{Ignore: s.Alarms.Ignore[i : i+1]})
	}
	// If each entry is valid by itself, check the entries together.
	if len(*errs) == errorsBefore {
		_, err := logalarm.New(s.Alarms)
		errs.AddIf(err != nil, at, "%w", err)
	}
}
