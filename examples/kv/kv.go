// Package kv is what the small stores of examples have in common: a map that a log of commands
// makes, and the HTTP routes by which raftcheck asks for it. What keeps the log is a library of
// others.
package kv

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"net/http"
	"sync"
)

// Command is what goes through the log: a "get", a "put", or a "cas" from Old to Value.
type Command struct {
	Op, Key, Value, Old string
}

// Result is what came of it.
type Result struct {
	Value          string
	Found, Swapped bool
}

// ErrNotProposed is in the error of a command that never was in any log.
var ErrNotProposed = errors.New("not proposed")

// Store answers as one node of the cluster.
type Store interface {
	// Get reads a key. What mode means is the store's business.
	Get(key, mode string) (Result, error)
	Apply(c Command) (Result, error)
	// Transfer hands leadership over to the node with the given name.
	Transfer(to string) error
	Status() map[string]any
}

// Handler serves a store.
func Handler(s Store) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		res, err := s.Get(r.PathValue("key"), r.FormValue("read"))
		tell(w, res, err)
	})
	mux.HandleFunc("PUT /kv/{key}", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		res, err := s.Apply(Command{Op: "put", Key: r.PathValue("key"), Value: string(body)})
		tell(w, res, err)
	})
	mux.HandleFunc("POST /cas/{key}", func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Old, New string }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		res, err := s.Apply(Command{"cas", r.PathValue("key"), body.New, body.Old})
		if err == nil && !res.Swapped {
			http.Error(w, "another value", http.StatusConflict)
			return
		}
		tell(w, res, err)
	})
	mux.HandleFunc("POST /transfer", func(w http.ResponseWriter, r *http.Request) {
		tell(w, Result{Found: true}, s.Transfer(r.FormValue("to")))
	})
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(s.Status())
	})
	return mux
}

// tell answers. What is not found is so only for reads. An error is a 421 if nothing was proposed,
// and a 503 if nobody can know.
func tell(w http.ResponseWriter, r Result, err error) {
	switch {
	case errors.Is(err, ErrNotProposed):
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case !r.Found:
		http.Error(w, "absent", http.StatusNotFound)
	default:
		_, _ = io.WriteString(w, r.Value)
	}
}

// Machine is the state: keys and values, and the index of the last command in them.
type Machine struct {
	mu    sync.Mutex // guards state
	state state
}

type state struct {
	Index  uint64
	Values map[string]string
}

// Get looks a key up.
func (m *Machine) Get(key string) Result {
	m.mu.Lock()
	defer m.mu.Unlock()
	v, found := m.state.Values[key]
	return Result{Value: v, Found: found}
}

// Apply carries out the command at an index of the log.
func (m *Machine) Apply(index uint64, command []byte) Result {
	var c Command
	if err := json.Unmarshal(command, &c); err != nil {
		panic(err) // we wrote it
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Index = index
	v, found := m.state.Values[c.Key]
	swapped := c.Op == "cas" && found && v == c.Old
	if c.Op == "put" || swapped {
		if m.state.Values == nil {
			m.state.Values = map[string]string{}
		}
		m.state.Values[c.Key] = c.Value
		v, found = c.Value, true
	}
	return Result{v, found, swapped}
}

// Snapshot is the state as JSON.
func (m *Machine) Snapshot() ([]byte, error) {
	m.mu.Lock()
	copied := state{m.state.Index, maps.Clone(m.state.Values)}
	m.mu.Unlock()
	return json.Marshal(copied)
}

// Restore takes over what Snapshot wrote.
func (m *Machine) Restore(r io.Reader) error {
	var read state
	if err := json.NewDecoder(r).Decode(&read); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = read
	return nil
}

// Applied returns the index of the last command in the state.
func (m *Machine) Applied() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Index
}

// Digest sums the state up, and says of which index it is.
func (m *Machine) Digest() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	sum := fnv.New32a()
	_ = json.NewEncoder(sum).Encode(m.state.Values) // a map is written in the order of its keys
	return fmt.Sprintf("%08x at index %d", sum.Sum32(), m.state.Index)
}
