package trial

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// session is the state of one cluster.
type session struct {
	cluster    cluster.Cluster
	clients    harness.Clients
	nodes      []string // the leader first
	firstRound int
	// ids has the latest value from each source, and origins says where each value was new.
	ids     map[apidraft.Source]json.RawMessage
	origins map[string]origin
	// journal has the requests that may have changed something.
	journal []sent
	health
}

// origin is where and when a value was first seen.
type origin struct {
	apidraft.Source
	round int
}

// isFresh reports whether the latest value from a source is recent, as the ID of a new object is.
func (t *Trials) isFresh(source apidraft.Source) bool {
	o := t.origins[string(t.ids[source])]
	isOfWrite := t.byName[o.Request] != nil && !t.byName[o.Request].IsRead
	return isOfWrite && o.round >= t.round-1
}

// sent is a request that was sent.
type sent struct {
	request    *request
	filling    apidraft.Filling
	round      int
	isAccepted bool
	at         time.Time
}

// outcome is the result of sending a request.
type outcome struct {
	sent
	isRefused, timedOut bool
	status              int
	// args has the arguments as text, and response has the status with the body or the error.
	args, response string
	values         map[api.Path][]json.RawMessage // of the body
}

var (
	errorStatus = regexp.MustCompile(`\bstatus (\d+)`)
	timeoutText = regexp.MustCompile(`(?i)deadline exceeded|timed? ?out`)
)

// maxResponseText bounds [outcome.response].
const maxResponseText = 600

// resolve returns a filling as it can be sent now, and its arguments. An ID that no response has
// had yet gives way to a guess.
func (t *Trials) resolve(s sent) (sent, map[string]json.RawMessage) {
	s.filling = maps.Clone(s.filling)
	args := s.request.TrialArgs(s.filling, func(p *apidraft.Part) json.RawMessage {
		if id := t.ids[s.filling[p].ID]; id != nil {
			return id
		}
		if s.filling[p].ID != (apidraft.Source{}) {
			s.filling[p] = cmp.Or(cmp.Or(p.Guesses()...), apidraft.Choice{JSON: "1"})
		}
		return p.Value(s.filling[p], s.round)
	})
	return s, args
}

// exchange sends a request to the leader.
func (t *Trials) exchange(ctx context.Context, s sent) outcome {
	s, args := t.resolve(s)
	s.at = time.Now()
	request := api.Request{Name: s.request.Name, Args: args}
	op := request.CheckpointOp() // which asks for the whole response
	op.Type, op.Node = history.Invoke, t.nodes[0]
	if !s.request.IsRead {
		op.F = api.Write
	}
	done := t.clients.Do(ctx, op).Op
	result, _ := api.ResultOf(&done)
	o := outcome{sent: s, args: request.String(), status: result.Status, isRefused: result.Refused}
	o.isAccepted = done.Type == history.Ok && !result.Refused
	o.response = phrase.Truncate(cmp.Or(done.Error,
		fmt.Sprintf("%d %s", result.Status, api.Text(result.Body))), maxResponseText)
	if m := errorStatus.FindStringSubmatch(done.Error); m != nil {
		o.status, _ = strconv.Atoi(m[1])
	} else {
		o.timedOut = timeoutText.MatchString(done.Error)
	}
	if o.isAccepted {
		o.values = valuesOf(result.Body)
		t.noteIDs(o, t.section.IDs(s.request.Request, result))
	}
	return o
}

// send sends a filling in the current round, and notes whether it has harmed the cluster.
func (t *Trials) send(ctx context.Context, r *request, f apidraft.Filling) outcome {
	o := t.sendWatched(ctx, sent{request: r, filling: f, round: t.round})
	if !o.isAccepted {
		r.lastGist, r.wasRefused = gistOf(o), r.wasRefused || o.isRefused
	}
	if o.timedOut && t.harm == nil {
		t.noteTimeout(r)
	}
	return o
}

// sendWatched is [Trials.exchange] with the journal, and with the checks that the outcome calls
// for. A request with a refusal or its usual error has probably changed nothing, and nor has a
// known read.
func (t *Trials) sendWatched(ctx context.Context, s sent) outcome {
	o := t.exchange(ctx, s)
	isNewError := !o.isAccepted && !o.isRefused && (o.status == 0 || gistOf(o) != s.request.lastGist)
	if isNewError || o.isAccepted && (!s.request.IsRead || s.request.base == nil) {
		t.journal = append(t.journal, o.sent)
		t.check(ctx)
	}
	if o.timedOut || deniesService(o.status) && gistOf(o) != s.request.lastGist {
		t.checkService(ctx)
	}
	return o
}

// maxValues bounds the paths that are taken from a response, and maxIDLength the length of an ID.
const maxValues, maxIDLength = 200, 200

// valuesOf returns the scalars of a body by their paths.
func valuesOf(body []byte) map[api.Path][]json.RawMessage {
	all := map[api.Path][]json.RawMessage{}
	var add func(names []string, v any)
	add = func(names []string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for _, key := range collect.SortedKeys(v) {
				add(append(slices.Clip(names), api.Escape(key)), v[key])
			}
		case []any:
			for _, element := range v {
				add(names, element)
			}
		default:
			path := api.Path(cmp.Or(strings.Join(names, "."), "."))
			if all[path] != nil || len(all) < maxValues {
				raw, _ := json.Marshal(v) // it was decoded from JSON
				all[path] = append(all[path], raw)
			}
		}
	}
	var doc any
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.UseNumber()
	_ = dec.Decode(&doc) // a normalized body is JSON
	add(nil, doc)
	return all
}

// mayBeID matches the JSON of a number, or of a text without spaces.
var mayBeID = regexp.MustCompile(`^(-?\d|"\S+"$)`)

// noteIDs notes the values of an accepted response that other requests may need. captured has those
// that its line has captured. A line of the user's can capture no others.
func (t *Trials) noteIDs(o outcome, captured map[api.Path]json.RawMessage) {
	isShared := map[string]bool{} // other requests have these names and IDs anyway
	for p, c := range o.filling {
		if isShared[string(t.ids[c.ID])] = true; c.Name == apidraft.SharedName {
			isShared[string(p.Value(c, o.round))] = true
		}
	}
	for path, values := range o.values {
		v := values[0]
		if !o.request.IsFixed && len(v) <= maxIDLength && mayBeID.Match(v) && !isShared[string(v)] {
			captured[path] = v
		}
	}
	for _, path := range slices.Sorted(maps.Keys(captured)) {
		source, id := apidraft.Source{Request: o.request.Name, Path: path}, captured[path]
		t.ids[source] = id
		t.origins[string(id)] = cmp.Or(t.origins[string(id)], origin{source, t.round})
	}
}
