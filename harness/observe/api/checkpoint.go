package api

import (
	"maps"
	"slices"
	"time"
)

// The functions of the observations that record a checkpoint. One observation with a [Reading]
// for each read comes first, and then the observation with the [Checkpoint].
const (
	ReadingObservation    = "checkpoint_read"
	CheckpointObservation = "checkpoint"
)

// EmptyObservation is the function of an observation with a [Reading] from before the first write.
const EmptyObservation = "empty_read"

// AloneObservation is the function of an observation with an [Alone].
const AloneObservation = "read_alone"

// Alone says what a follower did with a read while it was cut off from the leader. Only then is its
// response known to come from its own state.
type Alone struct {
	Name     string `json:"request"`
	Answered bool   `json:"answered"`
	// Latency is that of the first read that it accepted.
	Latency time.Duration `json:"latency_ns,omitempty"`
	// If no write came between a checkpoint and the partition, Same has the reads that got the
	// response of that checkpoint again, and Differs says that one did not.
	Same    []Request `json:"same,omitempty"`
	Differs bool      `json:"differs,omitempty"`
}

// The names of the checkers of the store's own requests.
const (
	SameResponses   = "same-responses"
	StateSurvives   = "state-survives"
	RequestsWork    = "requests-work"
	SameAsReference = "same-as-reference"
	StatedPromises  = "stated-promises"
)

// NotTwoStates is the reason of [SameResponses] if no row compares two nodes. It is also the code
// of an undecided run that had no means to find out whether followers forward.
const NotTwoStates = "no read was seen to come from the states of two nodes"

// When says which checkpoints belong to a step of a plan.
type When string

const (
	// After asks for a checkpoint when the step and all other faults are healed.
	After When = "after"
	// Around also asks for a checkpoint before the step, and lets no client write between the two.
	Around When = "around"
)

// Checkpoint is a time at which clients had stopped, and the reads were sent to the nodes.
type Checkpoint struct {
	Began time.Duration `json:"began_ns"`
	// NoWrites says that no write was sent since the previous checkpoint, so its readings still hold.
	NoWrites bool   `json:"no_writes,omitempty"`
	Leader   string `json:"leader,omitempty"`
	// Unsettled says that nothing was read, since the nodes had not applied the same entries.
	Unsettled bool `json:"unsettled,omitempty"`
	// Settle is how long after the last write the reads began at the earliest, if the next checkpoint
	// has NoWrites.
	Settle time.Duration `json:"settle_ns,omitempty"`
	// Installed lists the nodes that had logged a snapshot from another node.
	Installed []string `json:"installed,omitempty"`
}

// Reading has the last responses of the nodes to one read at a checkpoint.
type Reading struct {
	Request
	Sent    string  `json:"sent,omitempty"` // see [Result.Sent]
	HTTP    *HTTP   `json:"http,omitempty"`
	Replies []Reply `json:"replies"`
	Rules   Rules   `json:"rules,omitzero"` // see [Template.Rules]
	// MustBeAnswered is the result of [Generator.MustBeAnswered].
	MustBeAnswered bool `json:"must_be_answered,omitempty"`
	// Unchanged is how long repeated reads had returned these replies. Changed names the field that
	// changed before that, if any.
	Unchanged time.Duration `json:"unchanged_ns"`
	Changed   string        `json:"changed,omitempty"`
	// IsRepeat says that an earlier run has proved the difference of these replies to last, and that
	// they were unchanged for as long as [Proofs.Wait] asks.
	IsRepeat bool `json:"repeat,omitempty"`
	// Drift is set if the response changed by itself after all nodes had agreed on it, as when an
	// object expires. It is the time from the last write to the last such change.
	Drift time.Duration `json:"drift_ns,omitempty"`
	// Waited is how long the checkpoint repeated the read, and Varied has the fields that differed
	// meanwhile. Both are set only after a noticeable wait, and no verdict depends on them.
	Waited time.Duration `json:"waited_ns,omitempty"`
	Varied Variation     `json:"varied,omitempty"`
}

// Reply is a response, or an error, with the nodes that gave it.
type Reply struct {
	Nodes []string `json:"nodes"`
	// Upgraded says that the nodes ran the build of an upgrade.
	Upgraded bool `json:"upgraded,omitempty"`
	Response
	// Error is set if there was no ordinary response.
	Error string `json:"error,omitempty"`
}

// Add adds the reply of one node.
func (r *Reading) Add(reply Reply) {
	for i, other := range r.Replies {
		if other.Upgraded == reply.Upgraded && other.Unread == reply.Unread && other.equals(reply) {
			if !slices.Contains(other.Nodes, reply.Nodes[0]) {
				r.Replies[i].Nodes = append(other.Nodes, reply.Nodes[0])
			}
			return
		}
	}
	r.Replies = append(r.Replies, reply)
}

// equals reports whether both replies are errors, or the same response.
func (r Reply) equals(other Reply) bool {
	if r.Error != "" || other.Error != "" {
		return r.Error != "" && other.Error != ""
	}
	_, differ := Diff(r.Response, other.Response)
	return !differ
}

// OtherResponders is the change of a reading in which other nodes respond.
const OtherResponders = "the nodes that respond"

// ChangeSince returns what is different from an earlier round of the same read, or "".
func (r *Reading) ChangeSince(earlier *Reading) string {
	now, before := r.byNode(), earlier.byNode()
	for _, node := range slices.Sorted(maps.Keys(now)) {
		old, responded := before[node]
		if field, differ := Diff(old, now[node]); responded && differ {
			return field.String()
		} else if responded && (old.Unread == "") != (now[node].Unread == "") {
			return OtherResponders // to the later pages
		}
	}
	if !slices.Equal(slices.Sorted(maps.Keys(now)), slices.Sorted(maps.Keys(before))) {
		return OtherResponders
	}
	return ""
}

// byNode returns the response of each node that has responded.
func (r *Reading) byNode() map[string]Response {
	all := map[string]Response{}
	for _, reply := range r.Responses() {
		for _, node := range reply.Nodes {
			all[node] = reply.Response
		}
	}
	return all
}

// Responses returns the replies that are not errors.
func (r *Reading) Responses() []Reply {
	return slices.DeleteFunc(slices.Clone(r.Replies), func(r Reply) bool { return r.Error != "" })
}
