package runreport

import (
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// shownFailure is an independent failure as all formats show it.
type shownFailure struct {
	finding
	// Known names its known issue, and Replay is the command that follows it. Either may be empty.
	Known, Replay string
	// effects has a finding of each failure that follows from it.
	effects []finding
}

// shownFailures returns the independent failures of the run, the headline first.
func (r *Report) shownFailures() (all []shownFailure) {
	effects := map[cause.ID][]finding{}
	for _, f := range r.findings() {
		switch {
		case f.IsIndependent():
			all = append(all, shownFailure{finding: f, Known: f.leads.Known, Replay: r.Run.Replay})
		case f.leads != nil:
			effects[f.leads.FollowsFrom] = append(effects[f.leads.FollowsFrom], f)
		}
	}
	for i := range all {
		f := &all[i]
		if f.effects = effects[f.leads.Name]; len(all) > 1 && f.Replay != "" {
			f.Replay += " " + failure.Flag(f.leads.Name)
		}
	}
	return all
}

// IsIndependent reports whether the finding stands for a failure that follows from no other.
func (f finding) IsIndependent() bool { return f.leads != nil && f.leads.FollowsFrom.IsZero() }

// Effects lists the titles of the failure's effects.
func (f shownFailure) Effects() string {
	var titles []string
	for _, e := range f.effects {
		if e.Request != "" {
			e.Title += ": " + e.Request
		}
		titles = append(titles, e.Title)
	}
	return strings.Join(titles, "; ")
}

// facts returns what reports say below the headline of a failure, except for its evidence.
func (f shownFailure) facts() []render.Fact {
	return render.OmitEmpty([]render.Fact{{"effects", f.Effects()}, {"known", f.Known}})
}

// lines describes the failure without its evidence.
func (f shownFailure) lines() []string {
	lines := []string{f.titledSummary()}
	for _, fact := range render.OmitEmpty(append(f.facts(), render.Fact{"replay", f.Replay})) {
		lines = append(lines, "  "+fact.Name+": "+fact.Value)
	}
	return lines
}

// replayCommand returns the command that replays the run for its headline, or "".
func (r *Report) replayCommand() string {
	if all := r.shownFailures(); len(all) > 0 {
		return all[0].Replay
	}
	return r.Run.Replay
}
