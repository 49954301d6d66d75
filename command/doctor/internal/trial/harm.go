package trial

import (
	"context"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Harm is something that has happened to a cluster after a request.
type Harm struct {
	// What is a clause such as "a node exits".
	What string
	// IsFailure says that no store does this by design. Other harms only make a request unfit for
	// tests.
	IsFailure bool
	// IsCrash says that a node has exited with an error.
	IsCrash bool
	// Cause is nil if the harm did not recur when its requests were sent again.
	Cause *apidraft.Request

	// suspects are the latest requests before the harm. The first innocent of them have been sent
	// again without harm. hasRecurred says that all of them have caused it once more.
	suspects    []sent
	innocent    int
	hasRecurred bool
	last        sent // before the harm was first seen
}

// maxUnexplained is the number of harms without a cause after which the trials give up.
const maxUnexplained = 3

// suspect begins to look for the cause of the harm to the current cluster. The suspects are the
// latest requests, with the round before them. It returns false if such searches keep failing.
func (t *Trials) suspect() bool {
	t.open = t.harm
	t.round++
	unexplained := slices.DeleteFunc(slices.Clone(t.Harms),
		func(h *Harm) bool { return h.Cause != nil })
	t.Harms = append(t.Harms, t.harm)
	if len(t.journal) > 0 {
		t.open.last = t.journal[len(t.journal)-1]
		i := slices.IndexFunc(t.journal, func(s sent) bool { return t.open.last.at.Sub(s.at) <= delay })
		t.open.suspects = t.journal[slices.IndexFunc(t.journal,
			func(s sent) bool { return s.round >= t.journal[i].round-1 }):]
	}
	return len(unexplained)+1 < maxUnexplained
}

// findCause sends the suspects of the open harm again, with pauses, and reports whether the cluster
// is still well. The last suspect is the likeliest; if it is innocent, the others are narrowed
// down.
func (t *Trials) findCause(ctx context.Context) (isWell bool) {
	h, next := t.open, 0
	for ctx.Err() == nil && h.innocent < len(h.suspects) {
		left := len(h.suspects) - h.innocent
		end := h.innocent + max(left-1, 1)
		if h.hasRecurred {
			end = h.innocent + (left+3)/4 // a pause costs less than a new cluster
		}
		for ; next < end && t.harm == nil; next++ {
			if s := h.suspects[next]; !s.request.isHarmful {
				t.sendWatched(ctx, s)
			}
		}
		if t.checkAfterDelay(ctx); t.harm == nil {
			h.innocent = end
			continue
		}
		h.What, h.IsFailure, h.IsCrash = t.harm.What, t.harm.IsFailure, t.harm.IsCrash
		h.hasRecurred = true
		if h.suspects = h.suspects[:next]; next > h.innocent+1 {
			return false
		}
		if t.open = nil; next > h.innocent {
			t.blame(h, h.suspects[next-1])
		}
		return false
	}
	t.open = nil
	t.blameRepeated(h)
	return true
}

// blameRepeated blames a harm that did not recur if an earlier one has followed the same request.
// Its effect may depend on which node leads.
func (t *Trials) blameRepeated(h *Harm) {
	i := slices.IndexFunc(t.Harms, func(other *Harm) bool {
		return other != h && other.Cause == nil && other.What == h.What && other.last.request != nil &&
			other.last.request == h.last.request
	})
	if i >= 0 {
		t.blame(h, h.last)
		t.Harms = slices.Delete(t.Harms, i, i+1)
	}
}

// blame ends the trials of the request that has caused a harm. If the store has failed, the request
// stays in the file, with the filling that shows the failure, and with guesses for its options.
// Else it becomes a comment.
func (t *Trials) blame(h *Harm, s sent) {
	r := s.request
	h.Cause, r.isHarmful, t.lastNews = r.Request, true, t.round
	if h.IsFailure {
		r.Accepted = slices.Concat(r.Guess(s.filling), r.Accepted)
	} else if !r.IsFixed {
		r.WhyNot = "after it, " + h.What
	}
}

// maxTimeouts is how often a request that was never accepted may go without a response.
const maxTimeouts = 2

// noteTimeout notes that a healthy store has not responded to a request.
func (t *Trials) noteTimeout(r *request) {
	if r.timeouts++; r.timeouts >= maxTimeouts && r.base == nil {
		t.Harms = append(t.Harms, &Harm{What: "the response does not end"})
		t.blame(t.Harms[len(t.Harms)-1], sent{request: r})
	}
}

// Story returns the writes that have led to a harm, for the lines in [apidraft.Section.Text].
func (t *Trials) Story(h *Harm) (steps []api.Step) {
	ids := map[string]string{}
	for i, s := range h.suspects {
		r := s.request
		if r.IsRead || r.WhyNot != "" || r.isHarmful && r.Request != h.Cause {
			continue
		}
		step := r.Step(s.filling, s.round, ids)
		for pool := range t.section.Captures(r.Request) {
			if s.isAccepted {
				ids[pool] = pool + strconv.Itoa(i)
				step.As = append(step.As, ids[pool])
			}
		}
		slices.Sort(step.As)
		steps = append(steps, step)
	}
	return steps
}
