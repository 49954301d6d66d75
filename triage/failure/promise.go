package failure

import (
	"cmp"
	"strings"
)

// strongestPromise is the value of [Promised] for a store that promises all that raftcheck can
// check.
const strongestPromise = "linearizable"

// Promised returns the consistency that a store promises, as one string. reads and consistency are
// the settings that weaken its reads and its transactions; each is empty if nothing is weakened.
func Promised(reads, consistency string) string {
	return cmp.Or(strings.TrimSpace(reads+" "+consistency), strongestPromise)
}
