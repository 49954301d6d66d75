package trace

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// keyState is one version of a key. The log entry at index from wrote it, and the entry at index to
// replaced it. to is 0 for the current version.
type keyState struct {
	Text
	exists   bool // false if the key is absent, as opposed to empty
	from, to uint64
	previous int32 // the position of the key's previous state in [replay.states]
	outcomeCounts
}

// outcomeCounts counts the client operations that requested a change, by outcome.
type outcomeCounts struct{ succeeded, unknown, failed int32 }

// replay is a model of the store that executes the log and keeps every state.
type replay struct {
	states  []keyState       // states[0] stands for a key that was never written
	current map[string]int32 // by key, the position of its current state in states
	// changes maps each change to the positions of the states that it produced, in order. Changes of
	// the kinds Added and Took are indexed on first use, which sets hasPartialChanges.
	changes           map[Change][]int32
	hasPartialChanges bool
	// sessions are the open sessions, by the index of the entry that opened them.
	sessions map[uint64]*session
	staged   []stagedKey // the keys that the current entry uses
}

// stagedKey is a working copy of a key. It is stored only if all steps of the entry succeed.
type stagedKey struct {
	key, text string
	exists    bool
	changed   bool
}

// session is the store's record of a client that may repeat requests.
type session struct {
	floor uint64 // requests below it are not executed any more
	done  map[uint64]bool
}

// errModelLimit says that the log has reached [limit.Sessions] or [limit.Answers].
var errModelLimit = errors.New("more sessions, or open requests of a session, than are modelled")

// txn is a transaction as it appears in a trace.
type txn struct {
	Compare []condition `json:"compare"`
	Then    []step      `json:"then"`
	Else    []step      `json:"else"`
}

type condition struct {
	Key     string  `json:"key"`
	Value   *string `json:"value"`
	Version *uint64 `json:"version"` // the index of the entry that last changed the key
	Exists  *bool   `json:"exists"`
}

type step struct {
	Op    string `json:"op"`
	Key   string `json:"key"`
	Value string `json:"value"`
	Delta int64  `json:"delta"`
}

// execute executes the log.
func execute(all *appliedLog) (*replay, error) {
	r := &replay{
		states: make([]keyState, 1, len(all.entries)+1), current: map[string]int32{},
		changes: make(map[Change][]int32, len(all.entries)), sessions: map[uint64]*session{},
	}
	for i, index := range all.indices() {
		if want := uint64(i + 1); index != want {
			return nil, fmt.Errorf("no trace shows that index %d was applied", want)
		}
		e := all.entries[index]
		if reason := r.applyEntry(e); reason != "" {
			return nil, fmt.Errorf("the log entry at index %d is %s", index, reason)
		}
		if s := r.sessions[e.Session]; len(r.sessions) > limit.Sessions.Value() ||
			s != nil && len(s.done) > limit.Answers.Value() {
			return nil, modelLimitError(index)
		}
	}
	for i := range r.states[1:] {
		r.indexChange(i+1, r.states[i+1].Text.Text, Wrote)
	}
	return r, nil
}

// applyEntry executes an entry of the log. If the model cannot execute the entry, reason says why.
func (r *replay) applyEntry(e *appliedEntry) (reason string) {
	switch e.Op {
	case "none", "get":
		return ""
	case "open_session":
		r.sessions[e.Index] = &session{done: map[uint64]bool{}}
		return ""
	case "close_session":
		delete(r.sessions, e.Session)
		return ""
	}
	if e.Session > 0 {
		s := r.sessions[e.Session]
		if s == nil || !s.admit(e) {
			return ""
		}
	}
	if !e.hasDetails() {
		return "a command that raftcheck cannot replay: " + e.Op
	}
	single := []step{{e.Op, e.Key, e.Value, e.Delta}}
	switch e.Op {
	case "keep_session":
		return ""
	case "put", "delete", "append", "increment":
		return r.applySteps(e.Index, single)
	case "cas":
		old := r.stage(e.Key)
		if old.exists != (e.Old != nil) || old.exists && old.text != *e.Old {
			return ""
		}
		single[0].Op = "put"
		return r.applySteps(e.Index, single)
	}
	var t txn
	if json.Unmarshal(e.Txn, &t) != nil {
		return "a transaction that the trace does not show in full"
	}
	steps := t.Then
	if !r.allHold(t.Compare) {
		steps = t.Else
	}
	return r.applySteps(e.Index, steps)
}

// admit records a request of the session and reports whether to execute it. A duplicate is not
// executed.
func (s *session) admit(e *appliedEntry) bool {
	if e.Ack > s.floor {
		s.floor = e.Ack
		for request := range s.done {
			if request < s.floor {
				delete(s.done, request)
			}
		}
	}
	if e.Op == "keep_session" || e.Request < s.floor || s.done[e.Request] {
		return false
	}
	s.done[e.Request] = true
	return true
}

// allHold reports whether all conditions hold.
func (r *replay) allHold(conditions []condition) bool {
	for _, c := range conditions {
		at := r.current[c.Key]
		s := &r.states[at]
		if c.Exists != nil && s.exists != *c.Exists ||
			c.Value != nil && (!s.exists || s.Text.Text != *c.Value) ||
			c.Version != nil && (!s.exists || s.from != *c.Version) {
			return false
		}
	}
	return true
}

// stage returns a working copy of a key.
func (r *replay) stage(key string) stagedKey {
	s := &r.states[r.current[key]]
	return stagedKey{key: key, text: s.Text.Text, exists: s.exists}
}

// applySteps executes all steps, or none if a step fails. reason is set only if the model does not
// support a step.
func (r *replay) applySteps(index uint64, steps []step) (reason string) {
	r.staged = r.staged[:0]
	for _, s := range steps {
		i := slices.IndexFunc(r.staged, func(staged stagedKey) bool { return staged.key == s.Key })
		if i < 0 {
			i = len(r.staged)
			r.staged = append(r.staged, r.stage(s.Key))
		}
		staged := &r.staged[i]
		switch s.Op {
		case "get":
		case "put":
			staged.text, staged.exists, staged.changed = s.Value, true, true
		case "append":
			staged.text, staged.exists, staged.changed = staged.text+s.Value, true, true
		case "delete":
			staged.changed = staged.changed || staged.exists
			staged.text, staged.exists = "", false
		case "increment":
			if s.Delta == 0 { // older builds do not print the amount
				return "an increment whose amount is missing from the trace"
			}
			n, err := strconv.ParseInt(staged.text, 10, 64)
			if staged.exists && err != nil {
				return ""
			}
			staged.text, staged.exists, staged.changed = strconv.FormatInt(n+s.Delta, 10), true, true
		default:
			return "a transaction step that raftcheck cannot replay: " + s.Op
		}
	}
	for i := range r.staged {
		if staged := &r.staged[i]; staged.changed {
			r.set(index, staged)
		}
	}
	return ""
}

// set changes a key.
func (r *replay) set(index uint64, staged *stagedKey) {
	before := r.current[staged.key]
	if before == 0 { // the key was absent before
		before = int32(len(r.states))
		r.states = append(r.states, keyState{Text: Text{Key: staged.key}})
	}
	r.states[before].to = index
	r.current[staged.key] = int32(len(r.states))
	r.states = append(r.states, keyState{
		Text: Text{staged.key, staged.text}, exists: staged.exists, from: index, previous: before,
	})
}

// findState returns the first state with the key and value of t that is current at index or later.
// If all such states were replaced by then, it returns the last of them. known is false if the key
// never had that value.
func (r *replay) findState(t Text, index uint64) (s *keyState, known bool) {
	all := r.changes[Change{Text: t}]
	if len(all) == 0 {
		// A key that the log never changed was always absent.
		return &r.states[0], t.Text == "" && r.current[t.Key] == 0
	}
	i := sort.Search(len(all)-1, func(i int) bool { return !r.states[all[i]].replacedBy(index) })
	return &r.states[all[i]], true
}

// replacedBy reports whether the state had been replaced at or before index.
func (s *keyState) replacedBy(index uint64) bool { return s.to > 0 && s.to <= index }

// findChange returns the first state that c produced, and how often the log made c. If the log
// never made c, it returns states[0] and 0.
func (r *replay) findChange(c Change) (first *keyState, times int32) {
	if c.How == Counted {
		c.How = Wrote
	}
	if c.How != Wrote && !r.hasPartialChanges {
		r.indexPartialChanges()
	}
	all := r.changes[c]
	if c.Text.Text == "" || len(all) == 0 {
		return &r.states[0], 0
	}
	return &r.states[all[0]], int32(len(all))
}

// indexChange records in r.changes that the change given by text and how produced state i.
func (r *replay) indexChange(i int, text string, how How) {
	c := Change{Text{r.states[i].Key, text}, how}
	r.changes[c] = append(r.changes[c], int32(i))
}

// indexPartialChanges adds to r.changes all changes that appended to a value or removed its
// beginning.
func (r *replay) indexPartialChanges() {
	r.hasPartialChanges = true
	for i := range r.states {
		s := &r.states[i]
		if s.from == 0 {
			continue
		}
		old := r.states[s.previous].Text.Text
		if suffix, ok := strings.CutPrefix(s.Text.Text, old); ok && suffix != "" {
			r.indexChange(i, suffix, Added)
		}
		if prefix, ok := strings.CutSuffix(old, s.Text.Text); ok && prefix != "" {
			r.indexChange(i, prefix, Took)
		}
	}
}
