package main

import (
	"fmt"
	"strings"
)

// bugs describes the bugs that BUGS can switch on.
var bugs = map[string]string{
	// The state machine and its snapshots.
	"bad-setting":   "A negative keep_finished is committed, and the next finish panics every node.",
	"idle-settings": "Settings from a snapshot are reported but do not take effect.",
	"late-snapshot": "A snapshot is encoded when it is written, so it can include later entries.",
	"lost-counter":  "A restore derives the job counter from the jobs that still exist.",
	"map-order":     "The jobs of a deleted worker get their new positions in map order.",
	"merge-restore": "A restore keeps workers that are in memory but not in the snapshot.",
	"thin-snapshot": "A snapshot omits the last error of each job.",

	// Forwarding.
	"early-check": "Followers check a claim from one queue against a plan that only the leader has.",
	"lost-query":  "Followers drop the query string of the application requests that they forward.",
	"no-forward":  "Followers do not forward changes to a job.",

	// The leader's memory.
	"old-plan":     "A node that leads again adds to the counts of running jobs from its last term.",
	"partial-plan": "A new leader leaves the jobs of paused queues out of the backlogs.",

	// All replicas agree, but clients get what no single server would give.
	"clean-slate": "A leader that was restored from a snapshot stores the default settings again.",
	"cold-start":  "A new leader lists the taken worker names before it has applied its whole log.",
	"extra-mile":  "A node repeats a write whose outcome is unknown, so it can be applied twice.",
	"long-memory": "After a failed proposal, a node refuses writes to that object when it leads.",
	"old-ticket":  "Proposal keys repeat after a restart, so new writes are dropped as duplicates.",
	"own-tally":   "A node that leads again numbers queues from where it stopped in its last term.",
	"quick-word":  "The leader responds to a claim before a majority has stored it.",
	"short-cut":   "Followers confirm the deletion of a job and do not forward it.",
}

// enabled is the set of bugs that are on. It does not change once the node runs.
var enabled = map[string]bool{}

// enableBugs switches on the bugs in a comma-separated list.
func enableBugs(list string) error {
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		if bugs[name] == "" {
			return fmt.Errorf("BUGS: unknown bug %q; bugs.go lists the names", name)
		}
		enabled[name] = true
	}
	return nil
}

// bug reports whether the named bug is on.
func bug(name string) bool { return enabled[name] }
