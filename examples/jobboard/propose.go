package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// notes is what a node remembers outside the state machine. Only bugs use it.
type notes struct {
	proposals   atomic.Uint64 // made by this process
	unsettled   sync.Map      // IDs of objects with a proposal whose outcome is unknown
	claiming    sync.Mutex    // held until the last claim is applied or has failed
	workerNames sync.Map      // that the leader believes to be taken

	mu        sync.Mutex // guards lastQueue
	lastQueue *int       // the number of the last queue, or nil until it is loaded
}

// submit decides a command on the leader.
func (n *node) submit(c command) response {
	if bug("old-ticket") {
		c.Key = fmt.Sprintf("%s/%d %s", n.id, n.notes.proposals.Add(1), c.Route)
	}
	if _, found := n.notes.unsettled.Load(c.ID); found {
		return conflict("another change to %s is in progress", c.ID)
	}
	switch {
	case bug("quick-word") && c.Route == "POST /workers/{id}/claim":
		return n.answerFirst(c)
	case bug("own-tally") && c.Route == "POST /queues":
		return n.numberQueue(c)
	case bug("cold-start") && c.Route == "POST /workers":
		return n.checkWorkerName(c)
	}
	res := n.propose(c)
	if w, deleted := res.body.(worker); bug("cold-start") && deleted {
		n.notes.workerNames.Delete(w.Name)
	}
	if bug("long-memory") && c.ID != "" && res.status == http.StatusServiceUnavailable {
		n.notes.unsettled.Store(c.ID, true)
	}
	return res
}

// propose sends a command through the log and waits for its response.
func (n *node) propose(c command) response {
	entry, err := json.Marshal(c)
	if err != nil {
		return unavailable(err)
	}
	future := n.raft.Apply(entry, time.Second)
	if err := future.Error(); err != nil {
		return unavailable(err)
	}
	return future.Response().(response)
}

// predict returns the response that a command would get from this node's state.
func (n *node) predict(c command) response {
	s := n.machine.copyState()
	return operations[c.Route].apply(&s, c)
}

// answerFirst hands a claim to Raft and responds without waiting for a majority.
func (n *node) answerFirst(c command) response {
	entry, err := json.Marshal(c)
	if err == nil {
		_, err = n.takeOver()
	}
	if err != nil {
		return unavailable(err)
	}
	n.notes.claiming.Lock()
	if n.raft.State() != raft.Leader {
		n.notes.claiming.Unlock()
		return unavailable(raft.ErrNotLeader)
	}
	res := n.predict(c)
	future := n.raft.Apply(entry, time.Second)
	go func() {
		defer n.notes.claiming.Unlock()
		_ = future.Error() // the client has its response already
	}()
	return res
}

// numberQueue numbers a new queue from a counter that this process loads only once.
func (n *node) numberQueue(c command) response {
	if _, err := n.takeOver(); err != nil {
		return unavailable(err)
	}
	n.notes.mu.Lock()
	defer n.notes.mu.Unlock()
	if n.notes.lastQueue == nil {
		last := n.machine.copyState().Last.Queue
		n.notes.lastQueue = &last
	}
	c.Number = *n.notes.lastQueue + 1
	res := n.propose(c)
	if res.status == http.StatusCreated {
		*n.notes.lastQueue++
	}
	return res
}

// loadWorkerNames notes the names of the workers that this node has applied so far.
func (n *node) loadWorkerNames() {
	n.notes.workerNames.Clear()
	for _, w := range n.machine.copyState().Workers {
		n.notes.workerNames.Store(w.Name, true)
	}
}

// checkWorkerName creates a worker unless the leader's notes have its name.
func (n *node) checkWorkerName(c command) response {
	if _, taken := n.notes.workerNames.LoadOrStore(*c.Fields.Name, true); taken {
		return conflict("worker name %q is taken", *c.Fields.Name)
	}
	c.Checked = true
	return n.propose(c)
}

// seedSettings stores the default settings if it seems that none were ever stored.
func (n *node) seedSettings() {
	if n.machine.copyState().configured {
		return
	}
	d := newMachine().state.Settings
	res := n.propose(command{Route: "PATCH /settings", Fields: fields{
		DefaultPriority: &d.DefaultPriority, MaxAttempts: &d.MaxAttempts,
		MaxClaims: &d.MaxClaims, KeepFinished: &d.KeepFinished,
	}})
	if res.status != http.StatusOK {
		log.Printf("seed settings: %v", res.body)
	}
}
