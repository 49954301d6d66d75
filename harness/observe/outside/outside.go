// Package outside describes what a cluster tries to reach beyond its closed network. The agent
// beside each container refuses these attempts, and remembers them.
package outside

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// The operations of an agent.
const (
	// OpClose makes the agent refuse all packets that leave a [Network].
	OpClose = "close-network"
	// OpRefused returns the hosts that were tried since then.
	OpRefused = "refused-hosts"
)

// Observation is the name of the observation in a history whose value is [Attempts].
const Observation = "refused_hosts"

// Remedy says how to open the network.
const Remedy = `if the store needs a host outside the run, set "network: open" in the system file`

// Network is the network of a run.
type Network struct {
	Subnet  netip.Prefix `json:"subnet"`
	Gateway netip.Addr   `json:"gateway"`
}

// Attempts says what a cluster has tried to reach.
type Attempts struct {
	// Hosts has names and addresses.
	Hosts []string `json:"hosts"`
}

// Sentence returns a sentence with the first few hosts.
func (a Attempts) Sentence() string {
	const shown = 5
	var hosts []string
	for _, host := range a.Hosts[:min(len(a.Hosts), shown)] {
		hosts = append(hosts, strconv.Quote(host))
	}
	if len(a.Hosts) > shown {
		hosts = append(hosts, fmt.Sprintf("and %d more", len(a.Hosts)-shown))
	}
	return "the closed network refused attempts to reach " + strings.Join(hosts, ", ")
}

// Error is the error of a cluster that did not start, and may need the hosts that it tried.
type Error struct {
	Attempts
	Err error
}

// Explain returns err as an [Error], unless there were no attempts.
func (a Attempts) Explain(err error) error {
	if len(a.Hosts) == 0 {
		return err
	}
	return &Error{a, err}
}

func (e *Error) Error() string { return e.Sentence() + "\n" + e.Err.Error() }

// Unwrap returns Err.
func (e *Error) Unwrap() error { return e.Err }

// Hint returns [Remedy], and the advice of Err.
func (e *Error) Hint() string {
	if next, ok := errors.AsType[interface {
		error
		Hint() string
	}](e.Err); ok {
		return Remedy + "; otherwise " + next.Hint()
	}
	return Remedy
}
