package timing

import (
	"strings"
	"time"
)

// Working is the activity of a run that follows its plan within its time limit.
const Working = "running the workload"

// Waiting returns the activity of a run that waits for something, such as "waiting up to 2m for n1
// to serve". The limit is that of the whole wait, so the text stays the same while the wait lasts.
func Waiting(limit time.Duration, what string) string {
	return "waiting up to " + RoundUp(limit) + " for " + what
}

// OrIdle adds to a result of [Waiting] that the wait also ends when the nodes are idle for a time,
// unless the activity says so already.
func OrIdle(activity string, idle time.Duration) string {
	const clause = ", or until all nodes are idle for "
	if !strings.HasPrefix(activity, "waiting") || strings.Contains(activity, clause) {
		return activity
	}
	return activity + clause + RoundUp(idle)
}

// RoundUp formats d as a round duration that is not shorter, so that runs whose nodes booted at
// slightly different speeds print the same text.
func RoundUp(d time.Duration) string {
	unit := time.Second
	switch {
	case d > 2*time.Minute:
		unit = 30 * time.Second
	case d > 10*time.Second:
		unit = 5 * time.Second
	}
	return strings.Replace((d + unit - 1).Truncate(unit).String(), "m0s", "m", 1)
}

// CheckKeys returns the advice that follows a timeout, for the author of a system file.
func CheckKeys(keys string) string {
	return "unless the store has a bug, check " + keys + " in the system file"
}

// RestartKeys is the argument of [CheckKeys] for a node that does not come back.
const RestartKeys = "election_timeout and init.repeat_if"
