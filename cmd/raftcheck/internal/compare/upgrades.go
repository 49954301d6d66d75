package compare

import (
	"maps"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
)

// upgrades are the runs in which the nodes are upgraded from OLD to NEW under faults.
type upgrades struct {
	runCount
	// Skipped says why there are no such runs.
	Skipped string `json:"skipped,omitempty"`

	begun, drawn int
}

// whyNoUpgrade returns why nodes cannot be upgraded from one build to another, or "".
func whyNoUpgrade(from, to build) string {
	switch {
	case from.cfg.System != to.cfg.System ||
		!maps.Equal(from.cfg.SystemOptions, to.cfg.SystemOptions):
		return "OLD and NEW differ in their system or its options, which an upgrade cannot change"
	case from.program() == "" || to.program() == "":
		return "OLD and NEW must each name an executable or an image"
	}
	return ""
}

const (
	// upgradePeriod is the number of runs of the search for each upgrade.
	upgradePeriod = 10
	// maxRedraws bounds how many drawn settings in a row may have no room for an upgrade.
	maxRedraws = 100
)

// nextUpgrade returns a run with an upgrade if one is due, or else nil.
func (g *gate) nextUpgrade() *campaign.Job {
	u, space := &g.upgrades, g.search.Space
	if !g.isFixed("time-limit") {
		space.Base.TimeLimit *= 2 // for faults before, between and after the two steps of an upgrade
	}
	if u.Skipped != "" || g.drawn < u.begun*upgradePeriod+2 ||
		!g.search.Campaign.Fits(space.Base.TimeLimit) {
		return nil
	}
	space.Base.Seed = ^space.Base.Seed
	space.Base.Binary, space.Base.Image = g.sides[0].cfg.Binary, g.sides[0].cfg.Image
	space.Base.UpgradeTo = g.sides[1].program()
	space.Fixed = func(setting string) bool { // OLD may not know all options of NEW
		return setting == "time-limit" || setting == "system-option" || g.search.Space.Fixed(setting)
	}
	var err error
	for range maxRedraws {
		u.drawn++
		var q run.Request
		if q, err = g.search.Request(space.Draw(u.drawn), nil); err == nil {
			u.begun++
			return &campaign.Job{Request: q, Interrupted: g.cut, Ended: func(res run.Result) {
				u.add(res)
				g.ended(plan{cfg: q.Config}, res, namesOf(g.row(res)))
			}}
		}
	}
	u.Skipped = err.Error()
	return nil
}
