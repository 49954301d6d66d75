package docker

// podState says whether the node's container and volumes in a pod of a [Pool] can serve another
// run. The isolation between runs depends on it.
//
// When a container has started, the agent records its files. That record is the baseline, to which
// the agent restores the container after a run. A pod is tainted if it has no baseline that is free
// of the current run. The transitions are:
//
//	                   ── processStarted ──▶
//	          podClean                       podUsed
//	             │ ▲   ◀── filesRestored ───    │
//	baselineLost │ │ baselineRecorded           │ baselineLost
//	             ▼ │                            ▼
//	        podTainted ── processStarted ──▶ podUsedTainted
//
// In addition, containerDiscarded leads from every state to podClean. At the end of a run each pod
// is restored or has its container discarded, so all idle pods are clean.
type podState int

const (
	// podClean means that no process of the node has run since the container was created or restored.
	// A new pod, which has no container yet, is clean too.
	podClean podState = iota
	// podUsed means that a process of the node has run, and that the agent can try to undo its
	// changes.
	podUsed
	// podTainted means that the container must be discarded before another run. No process of the
	// node has run, so there is no data to keep until then.
	podTainted
	// podUsedTainted means that the container must be discarded before another run, and that the
	// volumes hold data that the node needs until then.
	podUsedTainted
)

// podEvent is an event that may change a [podState].
type podEvent int

const (
	// processStarted means that the launcher was asked to start the node's program.
	processStarted podEvent = iota
	// baselineLost means that the container has changed in a way that the agent cannot undo, or that
	// its state is unknown after an error.
	baselineLost
	// baselineRecorded means that the agent has recorded the files of a new container. A used pod
	// stays tainted, since the record includes the node's data.
	baselineRecorded
	// filesRestored means that the agent has restored the baseline.
	filesRestored
	// containerDiscarded means that the container was removed, with all that only its node has
	// written.
	containerDiscarded
)

// apply makes the transition for an event. If there is none, the state stays as it is.
func (s *podState) apply(e podEvent) {
	switch {
	case e == processStarted && *s == podClean:
		*s = podUsed
	case e == baselineLost && *s == podClean:
		*s = podTainted
	case e == processStarted && *s == podTainted,
		e == baselineLost && *s == podUsed:
		*s = podUsedTainted
	case e == filesRestored && *s == podUsed,
		e == baselineRecorded && *s == podTainted,
		e == containerDiscarded:
		*s = podClean
	}
}

// isUsed reports whether the volumes may hold data that the node has written in this run.
func (s *podState) isUsed() bool { return *s == podUsed || *s == podUsedTainted }

// isTainted reports whether the container must be discarded before another run.
func (s *podState) isTainted() bool { return *s == podTainted || *s == podUsedTainted }
