package run

import (
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/attached"
)

// attachedHeader returns [history.Header.Attached].
func (s *Spec) attachedHeader() *history.Attached {
	c := attached.Of(s.System)
	if c == nil {
		return nil
	}
	h := &history.Attached{Endpoints: map[string]string{}, Logs: c.Can(attached.Log)}
	h.Passive, h.BootLimit = len(s.Plan.Steps) == 0 && !s.external(), s.Config.BootLimit
	h.LoadBalancer = string(c.Balancer.ID)
	for _, n := range c.WithBalancer() {
		h.Endpoints[string(n.ID)] = n.Endpoint
	}
	if own := s.confined(); own != nil {
		h.Prefix = own.Prefix()
	}
	return h
}
