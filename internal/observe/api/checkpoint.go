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

// The names of the checkers of the store's own requests.
const (
	SameResponses = "same-responses"
	StateSurvives = "state-survives"
	RequestsWork  = "requests-work"
)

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
	// Unsettled says that nothing was read, since the nodes did not come to apply the same entries.
	Unsettled bool `json:"unsettled,omitempty"`
}

// Reading has the last responses of the nodes to one read at a checkpoint.
type Reading struct {
	Request
	Sent    string  `json:"sent,omitempty"` // see [Result.Sent]
	HTTP    *HTTP   `json:"http,omitempty"`
	Replies []Reply `json:"replies"`
	// MustBeAnswered is the result of [Generator.MustBeAnswered].
	MustBeAnswered bool `json:"must_be_answered,omitempty"`
	// Unchanged is how long repeated reads had returned these replies. Changed names the field that
	// changed before that, if any.
	Unchanged time.Duration `json:"unchanged_ns"`
	Changed   string        `json:"changed,omitempty"`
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
		if other.Upgraded == reply.Upgraded && other.equals(reply) {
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
	_, differ := Diff(r.Response, other.Response, false)
	return !differ
}

// OtherResponders is the change of a reading in which other nodes respond.
const OtherResponders = "the nodes that respond"

// ChangeSince returns what is different from an earlier round of the same read, or "".
func (r *Reading) ChangeSince(earlier *Reading) string {
	now, before := r.byNode(), earlier.byNode()
	for _, node := range slices.Sorted(maps.Keys(now)) {
		old, responded := before[node]
		if field, differ := Diff(old, now[node], false); responded && differ {
			return field.String()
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

// diff is [Diff] for replies instead of responses. If only one reply comes from an upgraded node,
// diff passes it to Diff as the later build, which may have more fields.
func diff(a, b Reply) (_ Field, differ bool) {
	if a.Upgraded && !b.Upgraded {
		a, b = b, a
	}
	return Diff(a.Response, b.Response, a.Upgraded != b.Upgraded)
}

// Kind is a way in which a reading can be wrong.
type Kind int

const (
	// Agrees means that nothing is wrong.
	Agrees Kind = iota
	// Differs means that two nodes gave different responses.
	Differs
	// Changed means that the response has changed since the previous checkpoint, without a write.
	Changed
	// Fails means that a node gives an error in place of a response.
	Fails
)

// Comparer compares the readings of successive checkpoints. The run uses it to decide which reads
// to repeat, and the checkers use it again on the history. The zero value is ready for use.
type Comparer struct {
	// previous has the readings of the previous checkpoint by their IDs, unless writes have followed.
	previous map[string]*Reading
	current  map[string]*Reading
	// worked has the names of the reads that got a response at an earlier checkpoint. failed has the
	// names of the reads that got only errors there. A read is in both if its result varied with the
	// checkpoint or with its arguments.
	worked, failed map[string]bool
	// oldAccepts has the names of the reads that a node has accepted before it was upgraded.
	oldAccepts map[string]bool
}

// Begin begins a checkpoint.
func (c *Comparer) Begin(noWrites bool) {
	if c.worked == nil {
		c.worked, c.failed, c.oldAccepts = map[string]bool{}, map[string]bool{}, map[string]bool{}
	}
	for _, r := range c.current {
		if len(r.Responses()) > 0 {
			c.worked[r.Name] = true
		} else {
			c.failed[r.Name] = true
		}
	}
	c.previous, c.current = c.current, map[string]*Reading{}
	if !noWrites {
		c.previous = nil
	}
}

// Previous returns the reading that r has to equal, or nil.
func (c *Comparer) Previous(r *Reading) *Reading { return c.previous[r.ID()] }

// Record makes r the current reading of its read.
func (c *Comparer) Record(r *Reading) {
	c.current[r.ID()] = r
	if slices.ContainsFunc(r.Responses(), func(r Reply) bool { return !r.Upgraded && !r.Refused }) {
		c.oldAccepts[r.Name] = true
	}
}

// IsNew reports whether upgraded nodes have answered a read that the old build has always refused.
// The old build probably lacks that read, so the two builds are not compared.
func (c *Comparer) IsNew(r *Reading) bool {
	return !c.oldAccepts[r.Name] &&
		slices.ContainsFunc(r.Responses(), func(r Reply) bool { return r.Upgraded })
}

// toCompare returns the responses that have to agree. isNew is the result of [Comparer.IsNew].
func (r *Reading) toCompare(isNew bool) []Reply {
	return slices.DeleteFunc(r.Responses(), func(r Reply) bool { return isNew && !r.Upgraded })
}

// Compare says what is wrong with a reading of the current checkpoint, and in which field.
func (c *Comparer) Compare(r *Reading) (Kind, Field) {
	responses := r.toCompare(c.IsNew(r))
	for i, a := range responses {
		for _, b := range responses[:i] {
			if field, differ := diff(b, a); differ {
				return Differs, field
			}
		}
	}
	var earlier []Reply
	if previous := c.Previous(r); previous != nil {
		earlier = previous.toCompare(c.IsNew(r))
	}
	switch {
	case len(responses) == 0:
		needsResponse := r.MustBeAnswered || len(earlier) > 0 || c.failsEverywhere(r.Name)
		if needsResponse {
			return Fails, nil
		}
	case len(r.Responses()) < len(r.Replies): // some nodes gave an error
		return Fails, nil
	case len(earlier) > 0:
		if field, differ := diff(earlier[0], responses[0]); differ {
			return Changed, field
		}
	}
	return Agrees, nil
}

// failsEverywhere reports whether a kind of read that always worked now fails with all arguments.
// Errors for only some arguments prove nothing: some stores respond to a missing object with 500.
func (c *Comparer) failsEverywhere(name string) bool {
	for _, r := range c.current {
		if r.Name == name && len(r.Responses()) > 0 {
			return false
		}
	}
	return c.worked[name] && !c.failed[name]
}
