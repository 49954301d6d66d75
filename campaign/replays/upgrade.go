package replays

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// oldFile has what earlier releases saved: one rate for any failure of the run, later one for each
// failure, and then all measurements of each failure, the oldest first.
type oldFile struct {
	measurement
	Failures map[cause.ID]measurement   `json:"failures,omitempty"`
	Series   map[cause.ID][]measurement `json:"series,omitempty"`
}

// measurement is how earlier releases saved [Runs].
type measurement struct {
	Invalid int `json:"invalid,omitempty"`
	Valid   int `json:"valid,omitempty"`
	conditions
	Until       time.Duration   `json:"until_ns,omitempty"`
	Optional    []string        `json:"optional_faults,omitempty"`
	Others      []cause.ID      `json:"other_failures,omitempty"`
	OtherSystem bool            `json:"other_system,omitempty"`
	OtherBuild  bool            `json:"other_build,omitempty"`
	Builds      []history.Build `json:"builds,omitempty"`
}

func (m measurement) runs() int { return m.Invalid + m.Valid }

// upgrade returns b with the measurements of earlier releases.
func (p Place) upgrade(b Book, inRun, inCopy oldFile) Book {
	// They copied single rates from the run to the runs directory, so only one of these counts.
	single := []measurement{inRun.Failures[p.Name], inCopy.Failures[p.Name],
		inRun.Failures[p.FormerName], inCopy.Failures[p.FormerName]}
	if p.IsOnlyFailure {
		single = append(single, inRun.measurement, inCopy.measurement)
	}
	longest := slices.MaxFunc(single, func(a, b measurement) int { return a.runs() - b.runs() })
	all := slices.Concat([]measurement{longest}, inRun.Series[p.Name], inCopy.Series[p.Name])
	for _, m := range slices.DeleteFunc(all, func(m measurement) bool { return m.runs() == 0 }) {
		b = b.with(Runs{Target: failure.Target{Others: m.Others},
			Rate: confidence.Rate{Failed: m.Invalid, Runs: m.runs()}, Setup: m.Setup, Runtime: m.Runtime,
			ExactTargets: m.ExactTargets, Story: m.Story, Until: m.Until, OtherSystem: m.OtherSystem,
			OtherBuild: m.OtherBuild, Builds: m.Builds}, m.Optional)
	}
	return b
}
