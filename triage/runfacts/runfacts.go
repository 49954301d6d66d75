// Package runfacts defines the facts that a suite stores about each run. An [Input] identifies a
// build or file that the run tested, so that its result never counts for another build. [Tested]
// summarizes what the run exercised.
package runfacts

import (
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Kind is a kind of [Input], as messages name it.
type Kind string

// The kinds of input. Each service of a Compose file that has its own image is a further kind.
const (
	Build   Kind = "build"
	Upgrade Kind = "build of the upgrade"
	// SystemFile includes the .proto files and certificates that it names.
	SystemFile Kind = "system file"
	Client     Kind = "client program"
	// Setup is the options, the services of a Compose file with the files that they get, and scripts.
	Setup Kind = "setup of the nodes"
)

// Input identifies one artifact that a run tested, such as the build, by the digest of its content.
type Input struct {
	Kind Kind `json:"kind"`
	// Group names the first combination (system, workload and faults) of the suite that uses this
	// input. It is the key by which shards compare their inputs, since paths differ between machines.
	Group  string `json:"group"`
	Digest string `json:"digest"`
	// Sources is the digest of the files from which raftcheck built an image, or else of the layers
	// and the configuration of the image; empty for other inputs. Building an image again may give it
	// another Digest.
	Sources string `json:"sources,omitempty"`
}

// Describe describes the tested builds in one line; "" if nothing is known of them.
func Describe(builds []history.Build) string {
	var all []string
	for _, b := range builds {
		if s := b.String(); s != "" {
			all = append(all, s)
		}
	}
	return strings.Join(all, "; upgraded to ")
}

// Tested says what happened in a run, and which promises were relaxed. It is small, since a night
// keeps it after the run is deleted.
type Tested struct {
	// Counts has a lower bound on the number of events of each kind. Kinds that could not be observed
	// in the run are absent.
	Counts  map[string]int `json:"counts"`
	Service Service        `json:"service,omitzero"`
	// These fields are those of [history.Header].
	Traced      bool     `json:"traced,omitempty"`
	Reads       string   `json:"reads,omitempty"`
	Consistency string   `json:"consistency,omitempty"`
	Waived      []string `json:"waived,omitempty"`
	Sharded     bool     `json:"sharded,omitempty"`
	// Groups is the number of Raft groups, if each was checked by itself.
	Groups int `json:"groups,omitempty"`
	// NeedsStandby says that only a synchronous standby can replace the leader.
	NeedsStandby bool `json:"needs_standby,omitempty"`
	// UnreadLogs says that the logs were empty or not fully read, so alarms may have been missed.
	UnreadLogs bool `json:"unread_logs,omitempty"`
}

// Service summarizes the availability checks of a run, including observations that did not become
// findings.
type Service struct {
	// Worked is how long clients worked, and Checked for how much of it availability was checked.
	Worked  time.Duration `json:"worked_ns"`
	Checked time.Duration `json:"checked_ns"`
	// Exemptions counts the cluster's outages above the limit by the name of their exemption.
	Exemptions map[string]int `json:"exemptions,omitempty"`
	// Suspicion is the first note about degraded service, elections or resources; "" for none.
	Suspicion string `json:"suspicion,omitempty"`
}
