package run

import "github.com/raftcheck/raftcheck/internal/attached"

// confined returns the system of a running cluster, or nil if raftcheck starts the nodes.
func (s *Spec) confined() attached.Confined {
	if c, ok := s.System.(attached.Confined); ok && c.Prefix() != "" {
		return c
	}
	return nil
}

// choosePrefix gives a run on a running cluster data of its own, even if earlier runs had the same
// [Spec]. It tells the user, who has to remove that data if raftcheck is killed.
func (r *running) choosePrefix() error {
	if r.confined() == nil {
		return nil
	}
	fresh, err := r.confined().ForRun()
	if err != nil {
		return err
	}
	r.System = fresh
	r.say("this run uses only %s", fresh.OwnData())
	return nil
}
