package harness

import (
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
)

// workActivity returns the progress text for the work phase, which lasts until the final heal.
func (in *interpreter) workActivity() string {
	overtime := in.now() > in.workEnds || in.endsEarly
	if in.faultsOver && overtime && in.readOnly.until > in.now() {
		return timing.Waiting(in.readOnly.limit, "reads to succeed as before the faults")
	}
	if in.faultsOver && overtime {
		return "waiting for the last requests to complete or time out"
	}
	if in.faultsOver {
		return timing.Working
	}
	if in.recovery.pausesPlan() {
		return in.recovery.activity()
	}
	if text, planned := in.nemesis.Activity(); overtime || !planned {
		return text
	}
	return timing.Working
}

// recoveryActivity returns the progress text for the wait that follows the final heal.
func (in *interpreter) recoveryActivity(limit time.Duration) string {
	if in.recovery.period.degraded {
		return in.recovery.activity()
	}
	subject := "the cluster"
	unrecovered := slices.DeleteFunc(in.survivors(in.serving), func(node string) bool {
		return in.service.sinceFault.Includes(&in.service.baseline, []string{node})
	})
	if in.works() && len(unrecovered) > 0 {
		subject = strings.Join(unrecovered, ", ")
	}
	return timing.Waiting(limit, subject+" to serve as before the faults")
}

// activity returns the progress text while the watch waits for degraded service to improve.
func (w *recoveryWatch) activity() string {
	return timing.Waiting(w.limit, w.period.awaited)
}
