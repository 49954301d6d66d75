package main

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// query computes the response to a read. The state is locked while it runs.
type query func(*state, *http.Request) response

// local returns an endpoint that runs q on this node's state.
func (n *node) local(q query) endpoint {
	return func(r *http.Request) response {
		n.machine.mu.RLock()
		defer n.machine.mu.RUnlock()
		return q(&n.machine.state, r)
	}
}

// planned returns an endpoint that runs q only if this node still leads and has its [plan].
func (n *node) planned(q query) endpoint {
	return func(r *http.Request) response {
		term, err := n.takeOver()
		if err == nil {
			err = n.raft.VerifyLeader().Error()
		}
		if err != nil {
			return unavailable(err)
		}
		n.machine.mu.RLock()
		defer n.machine.mu.RUnlock()
		if n.machine.state.plan.term != term || n.raft.CurrentTerm() != term {
			return unavailable(raft.ErrLeadershipLost)
		}
		return q(&n.machine.state, r)
	}
}

func (n *node) listQueues(s *state, _ *http.Request) response {
	queues := slices.AppendSeq([]queue{}, maps.Values(s.Queues))
	slices.SortFunc(queues, func(a, b queue) int { return cmp.Compare(a.Name, b.Name) })
	return ok(object{"queues": queues, "served_by": n.id})
}

func getQueue(s *state, r *http.Request) response {
	if q, found := s.Queues[r.PathValue("id")]; found {
		return ok(q)
	}
	return notFound("queue", r.PathValue("id"))
}

func (n *node) listJobs(s *state, r *http.Request) response {
	params := r.URL.Query()
	queueID, want := params.Get("queue"), jobState(params.Get("state"))
	if !slices.Contains([]jobState{"", pending, running, done, failed}, want) {
		return invalid("state must be pending, running, done or failed")
	}
	key, value, _ := strings.Cut(params.Get("label"), ":")
	jobs := s.selectJobs(func(j job) bool {
		label, labeled := j.Labels[key]
		matchesQueue := queueID == "" || j.Queue == queueID
		matchesState := want == "" || j.State == want
		matchesLabel := (key == "" || labeled) && (value == "" || label == value)
		return matchesQueue && matchesState && matchesLabel
	})
	return ok(object{"jobs": jobs, "served_by": n.id})
}

func getJob(s *state, r *http.Request) response {
	if j, found := s.Jobs[r.PathValue("id")]; found {
		return ok(j)
	}
	return notFound("job", r.PathValue("id"))
}

func (n *node) listWorkers(s *state, _ *http.Request) response {
	workers := slices.AppendSeq([]worker{}, maps.Values(s.Workers))
	return ok(object{"workers": workers, "served_by": n.id})
}

func getSettings(s *state, _ *http.Request) response { return ok(s.Settings) }

func (n *node) getBacklog(s *state, r *http.Request) response {
	id := r.PathValue("id")
	if _, found := s.Queues[id]; !found {
		return notFound("queue", id)
	}
	jobs := s.plan.backlogs[id]
	if text := r.URL.Query().Get("limit"); text != "" {
		limit, err := strconv.Atoi(text)
		if err != nil || limit < 1 {
			return invalid("limit must be a positive integer")
		}
		jobs = jobs[:min(limit, len(jobs))]
	}
	ids := []string{}
	for _, j := range jobs {
		ids = append(ids, j.ID)
	}
	return ok(object{"jobs": ids, "served_by": n.id})
}

func (n *node) getLoad(s *state, r *http.Request) response {
	load := maps.Clone(s.plan.load)
	if only := r.URL.Query().Get("worker"); only != "" {
		maps.DeleteFunc(load, func(id string, _ int) bool { return id != only })
	}
	age := time.Since(s.plan.built)
	return ok(object{"running": load, "leader_for_ms": age.Milliseconds(), "served_by": n.id})
}
