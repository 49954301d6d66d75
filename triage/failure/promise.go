package failure

import (
	"cmp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// strongestPromise is the value of [Promised] for a store that promises all that raftcheck can
// check.
const strongestPromise = "linearizable"

// Promised returns the consistency that a store promises, as one string. reads and consistency are
// the settings that weaken its reads and its transactions; each is empty if nothing is weakened.
func Promised(reads, consistency string) string {
	return cmp.Or(strings.TrimSpace(reads+" "+consistency), strongestPromise)
}

// WeakerReads returns the setting that weakens the reads of a run, or "".
func WeakerReads(h *history.Header) string {
	if h.Model == "log" { // readers of a log may always lag, so that is no relaxed promise
		return ""
	}
	return h.Reads
}
