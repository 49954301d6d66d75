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

// journal is the durable list of the commands that heal a run's faults, so that the faults can be
// healed even if raftcheck is killed. Its file exists only while there is a fault to heal or a
// command runs. The file lock is held from [openJournal] until close.
type journal struct {
	path string
	lock *flock.Flock

	Version int    `json:"version"`
	System  string `json:"system"`
	// OwnData describes the test data that the run writes to the store; see
	// [attachspec.Cluster.OwnData].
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
	// cleanupOnly makes the current run ignore this entry, so that it stays in the journal; see
	// [journal.inject]. The field is not saved, so a later cleanup runs the command.
	cleanupOnly bool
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
		if u.undoKey == key && !u.cleanupOnly {
			return &u
		}
	}
	return nil
}

// inject saves u, the undo of a fault, and then runs the command that injects the fault. A command
// that fails may still have had its effect, so u stays in the journal unless the command did not
// start.
func (j *journal) inject(command []string, u undo) error {
	if err := j.add(u); err != nil {
		_ = j.remove(u) // saving failed, so u is only in memory
		return err
	}
	err := j.run(command)
	if errors.Is(err, errNotStarted) {
		return errors.Join(err, j.remove(u))
	}
	if errors.Is(err, errTimeout) {
		// The command may still be running on a remote host, and inject the fault after this run
		// has healed it. Leave a second copy of u for a later cleanup.
		u.cleanupOnly = true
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
			return other.undoKey == u.undoKey && !other.cleanupOnly
		})
	})
}

// healAll runs every undo, and calls onHealed for each undo that succeeds. Nodes are healed
// concurrently, since a command that starts a node may wait for a quorum. The faults of a node are
// healed in reverse order, so that each command finds the node as the fault left it.
func (j *journal) healAll(onHealed func(undo)) error {
	byNode := map[sut.NodeID][]undo{}
	for _, u := range slices.Backward(j.Undos) {
		if !u.cleanupOnly {
			byNode[u.Node] = append(byNode[u.Node], u)
		}
	}
	var wg sync.WaitGroup
	var mu sync.Mutex // guards healErr and the calls of onHealed
	var healErr error
	for _, undos := range byNode {
		wg.Go(func() {
			for _, u := range undos {
				err := j.heal(u)
				mu.Lock()
				healErr = errors.Join(healErr, err)
				if err == nil {
					onHealed(u)
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if healErr == nil {
		// Only cleanupOnly entries can be left. If there are none, this returns nil.
		return j.unhealedError(
			"a command timed out, and may inject its fault after raftcheck has healed it")
	}
	if len(j.Undos) > 0 {
		return j.unhealedError(fmt.Sprintf("raftcheck tried that, but %v", healErr))
	}
	return healErr
}

// unhealedError returns an [attachspec.UnhealedError] that lists the pending undo commands, or nil
// if there are none.
func (j *journal) unhealedError(reason string) error {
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
