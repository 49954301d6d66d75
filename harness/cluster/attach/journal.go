package attach

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// journal lists what a run must undo in a cluster. Its file exists only while there is something to
// undo or a command runs. The process that has a journal holds its lock.
type journal struct {
	path string
	lock *flock.Flock

	Version int    `json:"version"`
	System  string `json:"system"`
	// OwnData is [attachspec.Cluster.OwnData].
	OwnData string `json:"own_data"`
	// Dir is the working directory of the commands, and Timeout is their time limit.
	Dir     string        `json:"dir"`
	Timeout time.Duration `json:"timeout_ns"`

	mu        sync.Mutex        // guards the file and the fields below
	Undos     []undo            `json:"undos"`
	Processes []*runningCommand `json:"processes"`
}

// undo is the command that heals a fault that may be active.
type undo struct {
	undoKey
	Command []string `json:"command"`
	// forCleanup says that the run must leave this undo in the journal; see [journal.inject].
	forCleanup bool
}

// undoKey identifies an [undo] in its journal.
type undoKey struct {
	Action attachspec.Action `json:"action"`
	Node   sut.NodeID        `json:"node"`
	Peer   sut.NodeID        `json:"peer,omitempty"`
}

// find returns the undo with a key, or nil.
func (j *journal) find(key undoKey) *undo {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, u := range j.Undos {
		if u.undoKey == key && !u.forCleanup {
			return &u
		}
	}
	return nil
}

// inject saves u, and then runs the command whose fault u heals. A command that fails may still
// have had its effect, so u stays unless the command did not start. After a timeout, a
// remote host may inject the fault even after the run has healed it, so a copy of u outlasts the
// run.
func (j *journal) inject(command []string, u undo) error {
	if err := j.add(u); err != nil {
		_ = j.remove(u) // the file does not have u
		return err
	}
	err := j.run(command)
	if errors.Is(err, errNotStarted) {
		return errors.Join(err, j.remove(u))
	}
	if u.forCleanup = errors.Is(err, errTimeout); u.forCleanup {
		return errors.Join(err, j.add(u))
	}
	return err
}

// heal runs the command of u, and removes u if the command succeeds.
func (j *journal) heal(u undo) error {
	if err := j.run(u.Command); err != nil {
		return err
	}
	return j.remove(u)
}

func (j *journal) add(u undo) error { return j.update(func() { j.Undos = append(j.Undos, u) }) }

func (j *journal) remove(u undo) error {
	return j.update(func() {
		j.Undos = slices.DeleteFunc(j.Undos, func(other undo) bool {
			return other.undoKey == u.undoKey && !other.forCleanup
		})
	})
}

// healAll tries every undo, and calls healed for each that succeeds. Nodes are healed concurrently,
// since a command that starts a node may wait for a quorum. The faults of a node are healed in
// reverse order, so that each command finds the node as the fault left it.
func (j *journal) healAll(healed func(undo)) error {
	byNode := map[sut.NodeID][]undo{}
	for _, u := range slices.Backward(j.Undos) {
		if !u.forCleanup {
			byNode[u.Node] = append(byNode[u.Node], u)
		}
	}
	var all sync.WaitGroup
	var mu sync.Mutex // guards failed and the calls of healed
	var failed error
	for _, undos := range byNode {
		all.Go(func() {
			for _, u := range undos {
				err := j.heal(u)
				mu.Lock()
				if failed = errors.Join(failed, err); err == nil {
					healed(u)
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()
	if failed == nil {
		return j.unhealed("a command timed out, and may inject its fault after raftcheck has healed it")
	}
	if len(j.Undos) > 0 {
		return j.unhealed(fmt.Sprintf("raftcheck tried that, but %v", failed))
	}
	return failed
}

// unhealed returns an [attachspec.UnhealedError] with the undos, or nil if there is none.
func (j *journal) unhealed(reason string) error {
	if len(j.Undos) == 0 {
		return nil
	}
	e := &attachspec.UnhealedError{System: j.System, Dir: j.Dir, Journal: j.path, Reason: reason,
		OwnData: j.OwnData}
	for _, u := range slices.Backward(j.Undos) {
		e.Commands = collect.AppendUnique(e.Commands, quote(u.Command))
	}
	return e
}
