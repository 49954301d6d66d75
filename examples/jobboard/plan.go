package main

import (
	"slices"
	"time"
)

// plan is the leader's index of the jobs. The zero value is no plan, and ignores changes.
type plan struct {
	term     uint64 // the Raft term in which it was built, or 0
	built    time.Time
	backlogs map[string][]job // pending jobs by queue ID, in the order of claims
	load     map[string]int   // number of running jobs by worker ID, never 0
}

func (p *plan) add(j job) {
	switch {
	case p.term == 0: // there is no plan
	case j.State == pending:
		i, _ := slices.BinarySearchFunc(p.backlogs[j.Queue], j, claimOrder)
		p.backlogs[j.Queue] = slices.Insert(p.backlogs[j.Queue], i, j)
	case j.State == running:
		p.load[j.Worker]++
	}
}

func (p *plan) remove(j job) {
	switch {
	case p.term == 0: // there is no plan
	case j.State == pending:
		same := func(other job) bool { return other.ID == j.ID }
		p.backlogs[j.Queue] = slices.DeleteFunc(p.backlogs[j.Queue], same)
		if len(p.backlogs[j.Queue]) == 0 {
			delete(p.backlogs, j.Queue)
		}
	case j.State == running:
		p.load[j.Worker]--
		if p.load[j.Worker] == 0 {
			delete(p.load, j.Worker)
		}
	}
}

// buildPlan builds the plan for a term, unless there is one for that term or a later one.
func (m *machine) buildPlan(term uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := &m.state
	if s.plan.term >= term {
		return
	}
	p := plan{term: term, built: time.Now(), backlogs: map[string][]job{}, load: map[string]int{}}
	if bug("old-plan") && s.plan.load != nil {
		p.load = s.plan.load
	}
	for _, j := range s.Jobs {
		if bug("partial-plan") && j.State == pending && s.Queues[j.Queue].Paused {
			continue
		}
		p.add(j)
	}
	s.plan = p
}

func (m *machine) dropPlan() {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := m.state.plan
	m.state.plan = plan{}
	if bug("old-plan") {
		m.state.plan.load = old.load
	}
}

func (m *machine) hasPlan(term uint64) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return term != 0 && m.state.plan.term == term
}

// drained reports whether a queue exists and the plan has no backlog for it.
func (m *machine) drained(queueID string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	_, found := m.state.Queues[queueID]
	return found && len(m.state.plan.backlogs[queueID]) == 0
}
