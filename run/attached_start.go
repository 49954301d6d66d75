package run

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// attachedHeader describes the running cluster for the header of the history. It returns nil if
// raftcheck starts the nodes itself.
func (s *Spec) attachedHeader() *history.Attached {
	c := attachspec.Of(s.System)
	if c == nil {
		return nil
	}
	h := &history.Attached{Endpoints: map[string]string{}, Logs: c.Can(attachspec.Log)}
	h.Passive = len(s.Schedule.FaultSteps()) == 0 && !s.HasExternalFaults()
	h.BootLimit = s.Config.BootLimit
	h.LoadBalancer, h.Prefix = string(c.Balancer.ID), c.Prefix
	for _, n := range c.WithBalancer() {
		h.Endpoints[string(n.ID)] = n.Endpoint
	}
	return h
}

// announceNoFaults tells the user if a run on a running cluster will inject no faults, because the
// system file has no commands for the requested groups of faults. It must be called before the plan
// is generated.
func (s *Spec) announceNoFaults(n narrator) {
	if !s.Rights().CreatesNodes && s.Schedule == nil && len(s.Faults) == 0 &&
		!slices.Contains(s.Config.Faults, "none") {
		n.say("this run injects no faults, since the system file has no commands for the group %s, "+
			"such as attach.kill and attach.start", strings.Join(s.Config.Faults, " or "))
	}
}

// connectLimit is how long a cluster that is already running may take to be healthy at the start,
// unless the user sets --boot-limit. It suffices for an election, or for a client program to start.
const connectLimit = 30 * time.Second

// startLimit returns how long the run waits for the cluster to serve at the start.
func (s *Spec) startLimit() time.Duration {
	if !s.Rights().CreatesNodes && s.Config.BootLimit == config.Default().BootLimit {
		return connectLimit
	}
	return s.Config.BootLimit
}

// explainUnhealthy turns the [harness.BootError] of a cluster that was already running into a plain
// error with advice. The cluster was unhealthy before the test, so the error must never become a
// finding. Other errors are returned unchanged.
func explainUnhealthy(err error, h *history.Header) error {
	boot, ok := errors.AsType[*harness.BootError](err)
	if !ok || h.Attached == nil {
		return err
	}
	where := ""
	if endpoint := h.Attached.Endpoints[string(boot.Node)]; endpoint != "" {
		where = fmt.Sprintf(" (%s is %s)", boot.Node, endpoint)
	}
	return exit.WithHint(fmt.Errorf("the cluster is not ready for a test%s: %s", where, boot.Error()),
		"no fault was injected; check that every node is healthy and reachable from this machine, and "+
			`check the endpoints, the credentials and "serves" in the system file; --boot-limit sets `+
			"how long raftcheck waits")
}
