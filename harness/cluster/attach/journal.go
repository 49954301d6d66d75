package attach

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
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
	// MayArriveUntil is set unless the command that injects the fault is known to have succeeded.
	// Until then the fault may still arrive, even after Command has run; see [journal.inject].
	MayArriveUntil time.Time `json:"may_arrive_until,omitzero"`
	// cleanupOnly says that Command has run, and that the entry stays only because of
	// MayArriveUntil. The field is not saved, so a later cleanup runs the command again.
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

// inject saves u, the undo of a fault, and then runs the command that injects the fault.
//
// Only success shows that the command is over. If ssh or kubectl fails, times out or outlives
// raftcheck, the remote command may go on, and no exit code tells that from an ordinary error. The
// remote command is given another Timeout, and u stays in the journal for [Heal].
func (j *journal) inject(command []string, u undo) error {
	u.MayArriveUntil = time.Now().Add(2 * j.Timeout)
	if err := j.put(u); err != nil {
		_ = j.remove(u) // saving failed, so u is only in memory
		return err
	}
	err := j.run(command)
	switch {
	case errors.Is(err, errNotStarted):
		return errors.Join(err, j.remove(u))
	case err != nil:
		u.MayArriveUntil = time.Now().Add(j.Timeout)
	default:
		u.MayArriveUntil = time.Time{}
	}
	return errors.Join(err, j.put(u))
}

// heal runs the command of u. If the command succeeds, it removes u, unless the fault may still
// arrive.
func (j *journal) heal(u undo) error {
	if err := j.run(u.Command); err != nil {
		return err
	}
	if u.MayArriveUntil.IsZero() {
		return j.remove(u)
	}
	u.cleanupOnly = true
	return j.put(u)
}

// put adds u, or replaces the undo with the same key.
func (j *journal) put(u undo) error {
	return j.update(func() {
		if i := slices.IndexFunc(j.Undos, u.hasSameKey); i >= 0 {
			j.Undos[i] = u
		} else {
			j.Undos = append(j.Undos, u)
		}
	})
}

func (j *journal) remove(u undo) error {
	return j.update(func() { j.Undos = slices.DeleteFunc(j.Undos, u.hasSameKey) })
}

func (u undo) hasSameKey(other undo) bool { return other.undoKey == u.undoKey }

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
		return j.unhealedError("raftcheck has run these commands, but a command that failed may " +
			"still be running on another host, and inject its fault later")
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
		OwnData: j.OwnData, CommandsRan: true}
	for _, u := range slices.Backward(j.Undos) {
		e.Commands = collect.AppendUnique(e.Commands, quote(u.Command))
		e.CommandsRan = e.CommandsRan && u.cleanupOnly
	}
	return e
}
