package harness

import (
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/timing"
)

// activityReporter is a [Nemesis] that can say what its plan is waiting for, and whether that is
// only the planned time of its next action.
type activityReporter interface {
	Activity() (text string, planned bool)
}

// workActivity says what the run is doing until the final heal.
func (in *interpreter) workActivity() string {
	overtime := in.now() > in.workEnds || in.endsEarly
	if in.faultsOver && overtime {
		return "waiting for the last requests to complete or time out"
	}
	if in.faultsOver {
		return timing.Working
	}
	if in.watch.pausesPlan() {
		return in.watch.activity()
	}
	if n, ok := in.nemesis.(activityReporter); ok {
		if text, planned := n.Activity(); overtime || !planned {
			return text
		}
	}
	return timing.Working
}

// recoveryActivity says what the run is waiting for after the final heal.
func (in *interpreter) recoveryActivity(limit time.Duration) string {
	if in.watch.period.suspicious {
		return in.watch.activity()
	}
	who := "the cluster"
	late := slices.DeleteFunc(in.survivors(in.serving), func(node string) bool {
		return in.service.sinceFault.Includes(&in.service.baseline, []string{node})
	})
	if in.works() && len(late) > 0 {
		who = strings.Join(late, ", ")
	}
	return timing.Waiting(limit, who+" to serve as before the faults")
}

// activity says why a suspicious period is prolonged.
func (w *recoveryWatch) activity() string {
	return timing.Waiting(w.limit, w.period.awaited)
}
