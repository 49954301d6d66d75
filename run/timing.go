package run

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/run/settings"
)

// Working is the [Event.Activity] of a run whose clients and faults proceed as planned.
const Working = timing.Working

// setTiming computes the times of the run once the cluster serves, and returns h with these times.
// If a slow store gets more time, setTiming saves the new settings, so that another run can repeat
// them.
func (r *activeRun) setTiming(h history.Header, store timing.Store) (_ history.Header, err error) {
	store.Election = r.Capabilities.ElectionTimeout
	store.Commands = attachspec.Of(r.System).StepTime()
	requested := timing.Settings{
		Work: r.Config.TimeLimit, Nodes: r.NodeCount(),
		Planned:    len(r.Schedule.Steps) > 0,
		Adjustable: r.Config.Paced && !r.Plan().IsStory(), Fitted: r.slowElections, Search: r.InSearch,
	}
	requested.Recovery, requested.Availability = settings.Limits(&r.Config)
	if a := h.Attached; a != nil {
		store.Start, store.Boot = 0, 0 // the time to connect says nothing about a boot
		requested.Passive, requested.Boot = a.Passive, a.BootLimit
		requested.Steps = len(r.Schedule.FaultSteps())
	}
	r.timing = timing.New(requested, store)
	if scale := r.timing.Stretch; scale != 1 {
		r.say("the nodes took %v to start serving, so the workload and faults last %v times as long",
			store.Boot.Round(time.Second/10), scale)
		r.Schedule = new(r.Schedule.Stretch(scale))
		r.Config.Stretch(scale)
		h, err = r.saveConfigAndPlan()
	}
	r.correctEstimate(store.Boot)
	h.RecoveryLimit, h.AvailabilityLimit = r.timing.RecoveryLimit, r.timing.AvailabilityLimit
	if requested.Passive {
		h.RecoveryLimit = requested.Recovery.Explicit()
		h.AvailabilityLimit = requested.Availability.Explicit()
	}
	return h, err
}

// saveTiming saves the times of the run, and how long its phases took. judging has the last phase.
func (p *Prepared) saveTiming(judging []timing.Phase) {
	saved := timing.Saved{Timing: p.ending.Times.Timing, Phases: slices.Concat(p.phases, judging)}
	if err := p.dir.WriteJSON(timing.File, saved); err != nil {
		p.log.Warn("could not save the timings of the run", "error", err)
	}
}
