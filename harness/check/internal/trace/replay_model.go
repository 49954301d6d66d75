package trace

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/internal/finding/limit"
)

// state is the text that a key held from the entry at index from until the entry at index to
// changed it; to is 0 for the last state.
type state struct {
	Text
	found    bool // the key exists, perhaps with an empty text
	from, to uint64
	before   int32 // the state before it
	tally
}

// tally counts the operations that made a change, may have made it, or did not.
type tally struct{ made, maybe, failed int32 }

// replay is a model of the store that executes the log and keeps every state.
type replay struct {
	states []state          // states[0] is a placeholder
	now    map[string]int32 // the state of each key
	// changes has the states that each change led to, in order. Changes that added or removed a part
	// of a text are included only if hasParts is set.
	changes  map[Change][]int32
	hasParts bool
	// sessions are the open sessions, by the index of the entry that opened them.
	sessions map[uint64]*session
	draft    []item // what an entry is changing
}

// item is a key that an entry uses.
type item struct {
	key, text string
	found     bool
	changed   bool
}

// session is the store's record of a client that may repeat requests.
type session struct {
	floor uint64 // requests below it are not executed any more
	done  map[uint64]bool
}

// errBeyondModel says that the log has reached [limit.Sessions] or [limit.Answers].
var errBeyondModel = errors.New("more sessions, or open requests of a session, than are modelled")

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
		states: make([]state, 1, len(all.entries)+1), now: map[string]int32{},
		changes: make(map[Change][]int32, len(all.entries)), sessions: map[uint64]*session{},
	}
	for i, index := range all.indices() {
		if want := uint64(i + 1); index != want {
			return nil, fmt.Errorf("the log cannot be replayed: no trace shows that index %d was applied",
				want)
		}
		e := all.entries[index]
		if reason := r.entry(e); reason != "" {
			return nil, fmt.Errorf("the log entry at index %d is %s", index, reason)
		}
		if s := r.sessions[e.Session]; len(r.sessions) > limit.Sessions.Value() ||
			s != nil && len(s.done) > limit.Answers.Value() {
			return nil, beyondModel(index)
		}
	}
	for i := range r.states[1:] {
		r.note(i+1, r.states[i+1].Text.Text, Wrote)
	}
	return r, nil
}

// entry executes an entry of the log. If the model cannot execute the entry, reason says why.
func (r *replay) entry(e *appliedEntry) (reason string) {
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
		if s == nil || !s.isNew(e) {
			return ""
		}
	}
	if !e.hasDetails() {
		return "a command that raftcheck cannot replay: " + e.Op
	}
	one := []step{{e.Op, e.Key, e.Value, e.Delta}}
	switch e.Op {
	case "keep_session":
		return ""
	case "put", "delete", "append", "increment":
		return r.steps(e.Index, one)
	case "cas":
		old := r.item(e.Key)
		if old.found != (e.Old != nil) || old.found && old.text != *e.Old {
			return ""
		}
		one[0].Op = "put"
		return r.steps(e.Index, one)
	}
	var t txn
	if json.Unmarshal(e.Txn, &t) != nil {
		return "a transaction that the trace does not show in full"
	}
	steps := t.Then
	if !r.allHold(t.Compare) {
		steps = t.Else
	}
	return r.steps(e.Index, steps)
}

// isNew records a request of the session and reports whether it must be executed.
func (s *session) isNew(e *appliedEntry) bool {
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
		at := r.now[c.Key]
		s := &r.states[at]
		if c.Exists != nil && s.found != *c.Exists ||
			c.Value != nil && (!s.found || s.Text.Text != *c.Value) ||
			c.Version != nil && (!s.found || s.from != *c.Version) {
			return false
		}
	}
	return true
}

// item returns the current state of a key.
func (r *replay) item(key string) item {
	s := &r.states[r.now[key]]
	return item{key: key, text: s.Text.Text, found: s.found}
}

// steps executes all steps, or none if one fails.
func (r *replay) steps(index uint64, steps []step) (reason string) {
	r.draft = r.draft[:0]
	for _, s := range steps {
		i := slices.IndexFunc(r.draft, func(it item) bool { return it.key == s.Key })
		if i < 0 {
			i = len(r.draft)
			r.draft = append(r.draft, r.item(s.Key))
		}
		it := &r.draft[i]
		switch s.Op {
		case "get":
		case "put":
			it.text, it.found, it.changed = s.Value, true, true
		case "append":
			it.text, it.found, it.changed = it.text+s.Value, true, true
		case "delete":
			it.changed = it.changed || it.found
			it.text, it.found = "", false
		case "increment":
			if s.Delta == 0 { // as older builds print it
				return "an increment whose amount is missing from the trace"
			}
			n, err := strconv.ParseInt(it.text, 10, 64)
			if it.found && err != nil {
				return ""
			}
			it.text, it.found, it.changed = strconv.FormatInt(n+s.Delta, 10), true, true
		default:
			return "a transaction step that raftcheck cannot replay: " + s.Op
		}
	}
	for i := range r.draft {
		if it := &r.draft[i]; it.changed {
			r.set(index, it)
		}
	}
	return ""
}

// set changes a key.
func (r *replay) set(index uint64, it *item) {
	before := r.now[it.key]
	if before == 0 { // the key was absent before
		before = int32(len(r.states))
		r.states = append(r.states, state{Text: Text{Key: it.key}})
	}
	r.states[before].to = index
	r.now[it.key] = int32(len(r.states))
	r.states = append(r.states, state{
		Text: Text{it.key, it.text}, found: it.found, from: index, before: before,
	})
}

// findState finds the first state at or after index at in which a key had a text, or else the last
// such state before that index.
func (r *replay) findState(t Text, at uint64) (s *state, known bool) {
	all := r.changes[Change{Text: t}]
	if len(all) == 0 {
		// A key that the log never changed was always absent.
		return &r.states[0], t.Text == "" && r.now[t.Key] == 0
	}
	i := sort.Search(len(all)-1, func(i int) bool { return !r.states[all[i]].ended(at) })
	return &r.states[all[i]], true
}

// ended reports whether the state had been replaced at index at.
func (s *state) ended(at uint64) bool { return s.to > 0 && s.to <= at }

// change returns the first state after a change, and how often it was made. For a change that was
// never made it returns the empty state.
func (r *replay) change(c Change) (first *state, times int32) {
	if c.How == Counted {
		c.How = Wrote
	}
	if c.How != Wrote && !r.hasParts {
		r.addParts()
	}
	all := r.changes[c]
	if c.Text.Text == "" || len(all) == 0 {
		return &r.states[0], 0
	}
	return &r.states[all[0]], int32(len(all))
}

// note records that a change of a key with this text led to state i.
func (r *replay) note(i int, text string, how How) {
	c := Change{Text{r.states[i].Key, text}, how}
	r.changes[c] = append(r.changes[c], int32(i))
}

// addParts records all changes that added or removed a part of a text.
func (r *replay) addParts() {
	r.hasParts = true
	for i := range r.states {
		s := &r.states[i]
		if s.from == 0 {
			continue
		}
		old := r.states[s.before].Text.Text
		if more, ok := strings.CutPrefix(s.Text.Text, old); ok && more != "" {
			r.note(i, more, Added)
		}
		if less, ok := strings.CutSuffix(old, s.Text.Text); ok && less != "" {
			r.note(i, less, Took)
		}
	}
}
