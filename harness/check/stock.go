package check

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

// Stock returns the checkers for every run, whatever its workload, in the order of reports.
func Stock() []Checker {
	return []Checker{
		Coverage{}, OneLeader{}, ReplicasAgree{}, NodeHealth{}, Availability{}, Recovery{},
		Changes{}, Rest{}, SlowMinority{}, RoundTrips{},
	}
}

// unknown returns a result without a decision.
func unknown(property, format string, args ...any) Result {
	return Result{Property: property, Reason: fmt.Sprintf(format, args...)}
}

// notObservable returns a result about something that the run does not show.
func notObservable(property, reason string) Result {
	return Result{Property: property, Validity: NotObservable, Reason: reason}
}

// judged returns the result for a promise that was tested, with what was found against it.
func judged(property, summary string, found []Finding) Result {
	r := Result{Property: property, Validity: Valid, Summary: summary, Findings: found}
	if len(found) > 0 {
		r.Validity, r.Reason = Invalid, found[0].Text
	}
	return r
}

// observation is something that raftcheck observed itself, not through a client.
type observation = timeline.Observation

// details encodes figures as JSON.
func details(v any) json.RawMessage {
	raw, err := json.Marshal(v)
	if err != nil {
		panic("check: encode details as JSON: " + err.Error())
	}
	return raw
}

// at formats a time of the run.
func at(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// count formats a number of things: "1 node", "3 nodes", "12345 entries". Digits are not
// grouped, like those of the indices and values in the same sentences.
func count(n int, one string) string {
	s := fmt.Sprint(n)
	if n == 1 {
		return s + " " + one
	}
	if stem, entry := strings.CutSuffix(one, "entry"); entry {
		return s + " " + stem + "entries"
	}
	return s + " " + one + "s"
}

// list joins names: "a, b and c".
func list(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// busyMachine ends a sentence about a store that was too slow.
const busyMachine = "but for %.3f s of them a node or its clients had no processor, since the " +
	"machine was busy"

// busyDisk is busyMachine for a run in which raftcheck's own disk was slow, too.
const busyDisk = "but for %.3f s of them a node waited for a processor or for the file system " +
	"with which raftcheck injects disk faults"
