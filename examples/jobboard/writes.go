package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

func (s *state) createQueue(c command) response {
	q := queue{Name: *c.Fields.Name}
	if s.queueNameTaken(q) {
		return conflict("queue name %q is taken", q.Name)
	}
	assign(&q.Capacity, c.Fields.Capacity)
	number := cmp.Or(c.Number, s.Last.Queue+1)
	s.Last.Queue = max(s.Last.Queue, number)
	q.ID = fmt.Sprintf("q-%d", number)
	s.Queues[q.ID] = q
	return created(q)
}

func (s *state) updateQueue(c command) response {
	q, found := s.Queues[c.ID]
	if !found {
		return notFound("queue", c.ID)
	}
	assign(&q.Name, c.Fields.Name)
	assign(&q.Capacity, c.Fields.Capacity)
	assign(&q.Paused, c.Fields.Paused)
	if s.queueNameTaken(q) {
		return conflict("queue name %q is taken", q.Name)
	}
	s.Queues[q.ID] = q
	return ok(q)
}

// queueNameTaken reports whether another queue has the name of q.
func (s *state) queueNameTaken(q queue) bool {
	for _, other := range s.Queues {
		if other.Name == q.Name && other.ID != q.ID {
			return true
		}
	}
	return false
}

func (s *state) deleteQueue(c command) response {
	q, found := s.Queues[c.ID]
	if !found {
		return notFound("queue", c.ID)
	}
	jobs := s.selectJobs(func(j job) bool { return j.Queue == q.ID })
	if !c.Force && slices.ContainsFunc(jobs, func(j job) bool { return j.State == running }) {
		return conflict("queue %s has running jobs; finish them or pass force=true", q.ID)
	}
	for _, j := range jobs {
		s.removeJob(j.ID)
	}
	delete(s.Queues, q.ID)
	return ok(q)
}

func (s *state) submitJob(c command) response {
	q, found := s.Queues[c.ID]
	if !found {
		return notFound("queue", c.ID)
	}
	open := s.selectJobs(func(j job) bool { return j.Queue == q.ID && !j.finished() })
	if q.Capacity > 0 && len(open) >= q.Capacity {
		return conflict("queue %s is full", q.ID)
	}
	s.Last.Job++
	j := job{
		ID: fmt.Sprintf("j-%d", s.Last.Job), Queue: q.ID, Title: *c.Fields.Title, CreatedAt: c.Time,
		Priority: s.policy.DefaultPriority, Labels: mergeLabels(nil, c.Fields.Labels),
	}
	assign(&j.Priority, c.Fields.Priority)
	return created(s.enqueue(j))
}

func (s *state) updateJob(c command) response {
	j, found := s.Jobs[c.ID]
	if !found {
		return notFound("job", c.ID)
	}
	if j.finished() {
		return conflict("job %s is finished", j.ID)
	}
	assign(&j.Title, c.Fields.Title)
	assign(&j.Priority, c.Fields.Priority)
	j.Labels = mergeLabels(j.Labels, c.Fields.Labels)
	s.putJob(j)
	return ok(j)
}

func (s *state) deleteJob(c command) response {
	j, found := s.Jobs[c.ID]
	if !found {
		return notFound("job", c.ID)
	}
	if j.State == running {
		return conflict("job %s is running", j.ID)
	}
	s.removeJob(j.ID)
	return ok(j)
}

func (s *state) claimJob(c command) response {
	if _, found := s.Workers[c.ID]; !found {
		return notFound("worker", c.ID)
	}
	from := c.Fields.Queue
	if _, found := s.Queues[from]; from != "" && !found {
		return notFound("queue", from)
	}
	if len(s.selectJobs(func(j job) bool { return j.Worker == c.ID })) >= s.policy.MaxClaims {
		return conflict("worker %s has too many running jobs", c.ID)
	}
	ready := s.selectJobs(func(j job) bool {
		return j.State == pending && !s.Queues[j.Queue].Paused && (from == "" || j.Queue == from)
	})
	if len(ready) == 0 {
		return conflict("no job is available")
	}
	j := slices.MinFunc(ready, claimOrder)
	j.State, j.Worker = running, c.ID
	j.Attempts++
	s.putJob(j)
	return ok(j)
}

func (s *state) finishJob(c command) response {
	j, found := s.Jobs[c.ID]
	if !found {
		return notFound("job", c.ID)
	}
	if j.State != running {
		return conflict("job %s is not running", j.ID)
	}
	if c.Fields.Error == "" {
		w := s.Workers[j.Worker]
		w.Completed++
		s.Workers[j.Worker] = w
		j.State = done
	} else {
		j.State, j.LastError = failed, c.Fields.Error
	}
	j.Worker = ""
	if j.State == failed && j.Attempts < s.policy.MaxAttempts {
		j = s.enqueue(j)
	} else {
		s.putJob(j)
	}
	s.prune(j.Queue)
	return ok(j)
}

// prune deletes the oldest finished jobs of a queue that has too many.
func (s *state) prune(queueID string) {
	jobs := s.selectJobs(func(j job) bool { return j.Queue == queueID && j.finished() })
	for i := range len(jobs) - s.policy.KeepFinished {
		s.removeJob(jobs[i].ID)
	}
}

func (s *state) createWorker(c command) response {
	for _, w := range s.Workers {
		if w.Name == *c.Fields.Name && !c.Checked {
			return conflict("worker name %q is taken", w.Name)
		}
	}
	s.Last.Worker++
	w := worker{ID: fmt.Sprintf("w-%d", s.Last.Worker), Name: *c.Fields.Name}
	s.Workers[w.ID] = w
	return created(w)
}

func (s *state) deleteWorker(c command) response {
	w, found := s.Workers[c.ID]
	if !found {
		return notFound("worker", c.ID)
	}
	jobs := s.selectJobs(func(j job) bool { return j.Worker == w.ID })
	if bug("map-order") {
		jobs = slices.Collect(maps.Values(s.Jobs))
		jobs = slices.DeleteFunc(jobs, func(j job) bool { return j.Worker != w.ID })
	}
	for _, j := range jobs {
		s.enqueue(j)
	}
	delete(s.Workers, w.ID)
	return ok(w)
}

func (s *state) updateSettings(c command) response {
	assign(&s.Settings.DefaultPriority, c.Fields.DefaultPriority)
	assign(&s.Settings.MaxAttempts, c.Fields.MaxAttempts)
	assign(&s.Settings.MaxClaims, c.Fields.MaxClaims)
	assign(&s.Settings.KeepFinished, c.Fields.KeepFinished)
	s.policy, s.configured = s.Settings, true
	return ok(s.Settings)
}
