package main

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// state is the result of applying the log. Its exported fields make up a snapshot.
type state struct {
	Index    uint64 // of the last command
	Last     struct{ Queue, Job, Worker, Position int }
	Settings settings
	Queues   map[string]queue
	Jobs     map[string]job // changed only by putJob and removeJob
	Workers  map[string]worker
	Replies  map[string]reply `json:",omitempty"` // by key; replaced, never changed

	configured bool // settings were stored; only clean-slate reads it

	policy settings // the settings in effect; differs from Settings only with idle-settings
	plan   plan     // not replicated; commands update it but never read it
}

type settings struct {
	DefaultPriority int `json:"default_priority"`
	MaxAttempts     int `json:"max_attempts"`
	MaxClaims       int `json:"max_claims"`
	KeepFinished    int `json:"keep_finished"`
}

type queue struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Capacity int    `json:"capacity"`
	Paused   bool   `json:"paused"`
}

type worker struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Completed int    `json:"completed"`
}

type job struct {
	ID        string            `json:"id"`
	Queue     string            `json:"queue"`
	Title     string            `json:"title"`
	Priority  int               `json:"priority"`
	Labels    map[string]string `json:"labels"` // replaced, never changed: responses share it
	State     jobState          `json:"state"`
	Position  int               `json:"position"` // unique among all jobs
	Attempts  int               `json:"attempts"`
	Worker    string            `json:"worker"`
	LastError string            `json:"last_error"`
	CreatedAt time.Time         `json:"created_at"`
}

type jobState string

const (
	pending jobState = "pending"
	running jobState = "running"
	done    jobState = "done"
	failed  jobState = "failed"
)

func (j job) finished() bool { return j.State == done || j.State == failed }

// claimOrder compares jobs in the order in which workers get them.
func claimOrder(a, b job) int {
	return cmp.Or(cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Position, b.Position))
}

// selectJobs returns the jobs that match, by position.
func (s *state) selectJobs(match func(job) bool) []job {
	jobs := []job{}
	for _, j := range s.Jobs {
		if match(j) {
			jobs = append(jobs, j)
		}
	}
	slices.SortFunc(jobs, func(a, b job) int { return cmp.Compare(a.Position, b.Position) })
	return jobs
}

// putJob adds or replaces a job.
func (s *state) putJob(j job) {
	s.removeJob(j.ID)
	s.Jobs[j.ID] = j
	s.plan.add(j)
}

func (s *state) removeJob(id string) {
	if j, found := s.Jobs[id]; found {
		delete(s.Jobs, id)
		s.plan.remove(j)
	}
}

// enqueue stores a job as pending, behind all other jobs of its priority, and returns it.
func (s *state) enqueue(j job) job {
	s.Last.Position++
	j.State, j.Worker, j.Position = pending, "", s.Last.Position
	s.putJob(j)
	return j
}

// mergeLabels returns a new map with the changes applied. An empty value removes a label.
func mergeLabels(labels, changes map[string]string) map[string]string {
	merged := map[string]string{}
	maps.Copy(merged, labels)
	maps.Copy(merged, changes)
	maps.DeleteFunc(merged, func(_, value string) bool { return value == "" })
	return merged
}
