package confidence

import "github.com/raftcheck/raftcheck/internal/stats"

// Tries counts how often something was tried, and how often that gave evidence: a write was
// accepted, a read was compared, or a checker decided.
type Tries struct {
	Tried    int `json:"tried"`
	Evidence int `json:"evidence"`
	// RunsTried and RunsWithEvidence count the runs in which these numbers were not 0. Only sums of
	// runs have them.
	RunsTried        int `json:"runs_tried,omitempty"`
	RunsWithEvidence int `json:"runs_with_evidence,omitempty"`
}

// AddRun adds the tries of one run.
func (t *Tries) AddRun(run Tries) {
	t.Tried += run.Tried
	t.Evidence += run.Evidence
	t.RunsTried += min(run.Tried, 1)
	t.RunsWithEvidence += min(run.Evidence, 1)
}

// HasLost reports whether t lacks the evidence that before has, and chance is an unlikely reason.
// The tries of one run depend on its faults and its other writes, so the runs must show it too.
func (t Tries) HasLost(before Tries) bool {
	const (
		chanceLimit = 0.001 // low, since every request is tested
		minEvidence = 3
	)
	isTelling := func(tries, hitsBefore, triesBefore int) bool {
		// No two nights try equally often.
		wasCertain := hitsBefore == triesBefore && 2*tries >= triesBefore
		return wasCertain || stats.Fisher(0, tries, hitsBefore, triesBefore) < chanceLimit
	}
	return t.Evidence == 0 && before.Evidence >= minEvidence &&
		isTelling(t.Tried, before.Evidence, before.Tried) &&
		isTelling(t.RunsTried, before.RunsWithEvidence, before.RunsTried)
}
