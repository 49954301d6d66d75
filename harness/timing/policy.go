package timing

// The names of the scenarios that have a [Policy] of their own.
const (
	// Ending is the last scenario in each plan of a search, which tests liveness.
	Ending = "ending"
	// Focused is a scenario that repeats a few faults many times.
	Focused = "focused"
)

// Policy says how a step of a plan is scheduled. It belongs to the plan and not to the command, so
// that a replay behaves like the original run. The zero value is for a step that begins at its
// time, whatever the other steps do.
type Policy struct {
	// KeepsOrder makes the injections and heals of all such steps wait for the earlier ones.
	KeepsOrder bool
	// NeedsScenario says that the step may rely on what the other steps of its scenario set up.
	NeedsScenario bool
	// TestsLiveness makes the step wait for all earlier steps, and for the cluster. Only a search adds
	// such steps, so a plan that has one does not need its faults to take effect.
	TestsLiveness bool
	// StopsIfDown ends the whole plan if the cluster does not recover.
	StopsIfDown bool
}

// PolicyOf decodes the name of a step's scenario, which is all that files and histories store of
// its policy.
func PolicyOf(scenario string) Policy {
	switch scenario {
	case "":
		return Policy{}
	case Ending:
		return Policy{KeepsOrder: true, TestsLiveness: true, StopsIfDown: true}
	case Focused: // each round would wait for a stuck node again
		return Policy{KeepsOrder: true, StopsIfDown: true}
	}
	return Policy{KeepsOrder: true, NeedsScenario: true}
}
