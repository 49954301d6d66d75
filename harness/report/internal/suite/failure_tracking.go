package suite

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/harness/stats"
)

// sighting is what one night tells of a failure.
type sighting struct {
	// shown counts the runs in which the failure occurred, ran those that can tell. Those in which
	// its signs may be effects of another failure cannot, unless it had begun by then. with is the
	// number of these, hidden counts them by the other failure.
	shown, ran, with int
	hidden           map[string]int
	link             string
	builds           []history.Build
}

// there reports whether the failure occurred, or may have occurred in each run.
func (n *sighting) there() bool { return n.shown > 0 || n.with > 0 && n.ran == 0 }

// isSign reports whether a problem, by the failure that it names, is a sign of this one.
func (f *Failure) isSign(o render.Outcome, name string) bool {
	return o == f.Outcome && slices.Contains(f.names, name)
}

// failures returns the failures of all nights, tonight first.
func failures(nights []Night) (kept []*Failure) {
	var all []*Failure
	for i := range nights {
		for _, g := range nights[i].Groups {
			for _, p := range g.Problems {
				if p.Failure == "" || p.alone() == 0 || slices.ContainsFunc(all, func(f *Failure) bool {
					return f.System == g.System && f.Outcome == p.Outcome && f.Title == p.Failure
				}) {
					continue
				}
				f := &Failure{System: g.System, Outcome: p.Outcome, Title: p.Failure,
					names: []string{p.Failure}}
				f.look(nights, false)
				all = append(all, f)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *Failure) int {
		return cmp.Or(cmp.Compare(b.count(), a.count()),
			cmp.Compare(runreport.Distance(a.Title), runreport.Distance(b.Title)))
	})
	for _, f := range all {
		if of := f.effectOf(kept); of != nil {
			of.names = append(of.names, f.names...)
			of.look(nights, false)
		} else {
			kept = append(kept, f)
		}
	}
	for _, f := range kept {
		f.look(nights, true)
		began := len(f.nights) - 1
		for began >= 0 && f.nights[began].shown == 0 {
			began--
		}
		for i := range f.nights[:began+1] {
			n := &f.nights[i]
			n.shown, n.ran, n.with = n.shown+n.with, n.ran+n.with, 0
		}
	}
	return kept
}

// count returns the number of runs of all nights in which the failure occurred.
func (f *Failure) count() (n int) {
	for i := range f.nights {
		n += f.nights[i].shown
	}
	return n
}

// look sets what each night tells of the failure. Only combinations count in which it ever showed a
// sign, or if alone is set, one that was no effect of another failure.
func (f *Failure) look(nights []Night, alone bool) {
	f.nights, f.planned, f.groups = make([]sighting, len(nights)), false, map[string]bool{}
	for i := range nights {
		for _, g := range nights[i].Groups {
			if g.System == f.System && slices.ContainsFunc(g.Problems, func(p NightProblem) bool {
				return f.isSign(p.Outcome, p.Failure) && (!alone || p.alone() > 0)
			}) {
				f.groups[g.Group] = true
			}
		}
	}
	for i := range nights {
		for _, g := range nights[i].Groups {
			if f.groups[g.Group] {
				f.planned = f.planned || i == 0
				f.nights[i].add(f, &g)
			}
		}
	}
}

// add counts the runs of a combination.
func (n *sighting) add(f *Failure, g *NightGroup) {
	shown, hidden := 0, 0
	for _, p := range g.Problems {
		// Suites of the first version do not say what failed: it may have been this.
		if !f.isSign(p.Outcome, p.Failure) && (p.Failure != "" || p.Outcome != f.Outcome) {
			continue
		}
		alone, others := p.alone(), 0
		for by, runs := range p.under() {
			if !slices.Contains(f.names, by) {
				others += runs
				if n.hidden == nil {
					n.hidden = map[string]int{}
				}
				n.hidden[by] += runs
			}
		}
		shown, hidden = shown+alone, max(hidden, others)
		if n.link == "" || p.Failure == f.Title {
			n.link = p.Link
		}
	}
	decided := max(g.decided(f.Outcome), shown)
	hidden = min(hidden, decided-shown)
	n.shown, n.with, n.ran = n.shown+shown, n.with+hidden, n.ran+decided-hidden
	if len(g.Builds) > 0 {
		n.builds = g.Builds
	}
}

// missedLimit is the least number of runs with both an effect and its cause for each run in which
// only the effect was found.
const missedLimit = 4

// effectOf returns the failure of which this one is only a later effect, or nil: it nearly always
// occurs in the same runs, and no night had more of the others than chance allows.
func (f *Failure) effectOf(causes []*Failure) (of *Failure) {
	most := 0
	for _, c := range causes {
		if c.System != f.System || c.Outcome != f.Outcome {
			continue
		}
		together := 0
		for i := range f.nights {
			for _, name := range c.names {
				together += f.nights[i].hidden[name]
			}
		}
		if together > most {
			of, most = c, together
		}
	}
	if of == nil {
		return nil
	}
	alone, all := f.count(), f.count()+of.count()
	if alone*missedLimit > most {
		return nil
	}
	for i := range f.nights {
		here, of := f.nights[i].shown, f.nights[i].shown+of.nights[i].shown
		if stats.Fisher(alone-here, all-of, here, of) < chanceLimit/float64(len(f.nights)) {
			return nil
		}
	}
	return of
}
