package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// survivorsWait is the timeout for quiescence if too few nodes are left to serve. It is short,
// since the remaining nodes can only apply the entries that they already have.
const survivorsWait = time.Second

// idleWait is how long the end of a run waits for a cluster with other clients to become idle.
const idleWait = time.Second

// finalStatus makes the last checkpoint, which records the status of every node. Then it stops the
// watcher and records the watcher's remaining observations.
func (r *run) finalStatus(ctx context.Context, in *interpreter, w *watcher) error {
	r.Stopwatch.Begin("final status")
	began, limit := r.now(), in.finalWaitLimit(r.times().QuiescenceWait())
	if in.tooManyCrashed() {
		limit = survivorsWait
	}
	settled, err := r.settle(ctx, in, w, began, limit, true)
	if err == nil && ctx.Err() == nil {
		err = in.requests.Compare(ctx, began, func() (bool, error) { return settled, nil })
	}
	if err != nil || ctx.Err() != nil { // the nodes did not get their time to catch up
		return err
	}
	if settled && r.system.Membership != nil && r.rights().SoleUser {
		if err := recordFinalMembers(ctx, in, limit); err != nil {
			return err
		}
	}
	if err := in.stopWatching(w); err != nil {
		return err
	}
	return in.beginPhase("done")
}

// settle waits until each group is quiescent (see [agreement]), records the nodes' statuses, and
// reports whether all groups became quiescent. limit counts from the time began. If a group did
// not, it records why.
func (r *run) settle(
	ctx context.Context, in *interpreter, w *watcher, began, limit time.Duration, isLast bool,
) (settled bool, _ error) {
	settled = true
	for _, group := range r.system.Groups.Names() {
		statuses, quiescent, err := r.awaitQuiescence(ctx, in, w, group, began, limit)
		if err != nil || ctx.Err() != nil {
			return false, err
		}
		settled = settled && quiescent
		if !quiescent {
			err = r.recordQuiescenceTimeout(in, w, group, statuses, began)
		}
		for _, n := range w.members() {
			st, responded := statuses[n.ID]
			if !responded || err != nil {
				continue
			}
			switch {
			case isLast:
				err = in.record(replica{n.ID, group}.observation(r.now(), "final_status", st))
			case quiescent: // record the status even if it is unchanged, since it has the digest
				w.updateStatus(replica{n.ID, group}, st)
				err = in.record(replica{n.ID, group}.observation(r.now(), "status", st))
			}
		}
		if err != nil {
			return false, err
		}
	}
	return settled, nil
}

// stopWatching stops the watcher, and records its remaining observations. It does nothing once the
// run is done.
func (in *interpreter) stopWatching(w *watcher) error {
	if in.state.Phase == "done" {
		return nil
	}
	w.stop()
	return in.recordObservations()
}

// awaitQuiescence waits until all members of a group have applied the same entries, and returns the
// last statuses. limit counts from the time began. A member that lacks acknowledged writes extends
// the wait until it has stalled for [timing.StallLimit], at most to [timing.Timing.CatchUpWait].
func (r *run) awaitQuiescence(
	ctx context.Context, in *interpreter, w *watcher, group string, began, limit time.Duration,
) (statuses map[sut.NodeID]sut.Status, quiescent bool, err error) {
	stallLimit := timing.StallLimit(r.times().RecoveryLimit)
	end := began + limit
	bootedAt := cmp.Or(in.healedAt, began) + time.Duration(r.times().Pace)
	// Some nodes report a digest only when idle, so the wait takes two quiescent rounds in a row.
	quietRounds := 0
	statuses, _ = w.await(ctx, group, func(statuses map[sut.NodeID]sut.Status) bool {
		quietRounds++
		expected := in.survivors(r.system.Reachable(in.members))
		agree, quiescent := agreement(statuses, len(expected), &r.system, group)
		if !quiescent && !r.rights().SoleUser && r.now() >= began+idleWait {
			// Other clients keep this cluster busy, so it is enough that each node has applied our
			// writes. In a run without a nemesis, a node may even be down.
			quiescent = r.Nemesis == nil || agree && len(w.applied[group].behind(statuses)) == 0
		}
		if !quiescent {
			quietRounds = 0
		}
		activity := timing.Waiting(limit, "the nodes to agree on their leader and their state")
		var behind []string
		for id, lag := range w.applied[group].behind(statuses) {
			if !in.tooManyCrashed() {
				stuckAt := max(lag.Since, bootedAt) + stallLimit
				end = max(end, min(stuckAt, began+r.times().CatchUpWait()))
				behind = append(behind, string(id))
			}
		}
		slices.Sort(behind)
		if len(behind) > 0 {
			activity = timing.Waiting(r.times().CatchUpWait(), strings.Join(behind, ", ")+" to catch up")
		}
		r.Stopwatch.Doing(activity + topology.InGroup(group))
		err = errors.Join(in.recordObservations(), in.endIfFailed())
		timedOut := quietRounds == 0 && r.now() > end
		return err != nil || quietRounds == 2 || timedOut
	})
	return statuses, quietRounds == 2, err
}

// recordQuiescenceTimeout records why the wait for quiescence, which started at the time began,
// timed out.
func (r *run) recordQuiescenceTimeout(
	in *interpreter, w *watcher, group string, statuses map[sut.NodeID]sut.Status, began time.Duration,
) error {
	var states []string
	lags := w.applied[group].behind(statuses)
	for _, n := range w.members() {
		if lag, behind := lags[n.ID]; behind {
			op := replica{n.ID, group}.observation(r.now(), timeline.Behind, lag)
			if err := in.record(op); err != nil {
				return err
			}
		}
		if st, responded := statuses[n.ID]; !responded {
			states = append(states, string(n.ID)+" did not respond")
		} else if r.system.Kinds.Of(n.ID).Votes && !r.system.IsOutside(group, n.ID) {
			states = append(states, describeStatus(n.ID, st))
		} else if st.Access != "" {
			states = append(states, string(n.ID)+": "+st.Access)
		}
	}
	keys := "the templates of status"
	if r.system.RolesByAccess {
		keys = ""
	}
	return in.recordTimeout(began, "all nodes to agree on their leader and their state"+
		topology.InGroup(group)+" ("+strings.Join(states, "; ")+")", keys)
}

// describeStatus returns the fields of a status that decide about quiescence.
func describeStatus(id sut.NodeID, st sut.Status) string {
	text := fmt.Sprintf("%s: leader %s", id, cmp.Or(st.Leader, "unknown"))
	for _, field := range []struct {
		name  string
		value uint64
	}{{"term", st.Term}, {"commit", st.Commit}, {"applied", st.Applied}} {
		if field.value != 0 {
			text += fmt.Sprintf(", %s %d", field.name, field.value)
		}
	}
	if st.Digest != "" {
		text += ", digest " + st.Digest
	}
	if st.Unparsed != "" {
		text += ", cannot parse " + st.Unparsed
	}
	return text
}

// recordObservations writes the queued observations to the history.
func (in *interpreter) recordObservations() error {
	for range len(in.observations) {
		if err := in.record(<-in.observations); err != nil {
			return err
		}
	}
	return nil
}

// recordFinalMembers records the list of voters that each member reports. It waits up to limit for
// each list to match the actual members.
func recordFinalMembers(ctx context.Context, in *interpreter, limit time.Duration) error {
	waitCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	want := expectedVoters(waitCtx, in)
	for _, node := range slices.Sorted(slices.Values(in.voterNames())) {
		var have []string
		var err error
		began := in.now()
		in.stopwatch.Doing(timing.Waiting(limit, node+" to list the current members"))
		_ = wait.Until(waitCtx, wait.Interval, func() bool { // a checker examines the last response
			have, err = fetchVoters(ctx, in.clients, node)
			return err != nil || slices.Equal(have, want)
		})
		switch {
		case ctx.Err() != nil: // an interrupt has cut the wait short
			return nil
		case errors.Is(err, errors.ErrUnsupported):
			continue
		case err != nil:
			err = in.recordTimeout(began, fmt.Sprintf("%s to list the members (%.200s)", node, err),
				"members.list")
		default:
			err = in.observe(history.FinalMembers, node, map[string][]string{"members": have})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// expectedVoters returns the voters that each member should list, sorted. It includes a node whose
// membership is uncertain (see [possibleMembers]) only if all members list that node.
func expectedVoters(ctx context.Context, in *interpreter) []string {
	possible := namesOf(in.possibleNodes())
	for _, node := range in.voterNames() {
		if len(possible) > 0 {
			have, _ := fetchVoters(ctx, in.clients, node) // the caller asks again, and reports errors
			possible = slices.DeleteFunc(possible, func(n string) bool { return !slices.Contains(have, n) })
		}
	}
	return slices.Sorted(slices.Values(append(possible, in.voterNames()...)))
}

// fetchVoters asks a node for the voting members, and returns them in sorted order.
func fetchVoters(ctx context.Context, clients Clients, node string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, timing.StatusTimeout)
	defer cancel()
	ids, err := clients.Members(ctx, sut.NodeID(node))
	var names []string
	for _, id := range ids {
		names = append(names, string(id))
	}
	slices.Sort(names)
	return names, err
}
