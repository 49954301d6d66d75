package trial

import (
	"context"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
)

const (
	// variedOptions bounds the optional parts that are tried for a request.
	variedOptions = 3 * apidraft.MaxOptional
	// A change that was in a refused filling is tried alone from soloDoubts on.
	soloDoubts = 2
	// In a round, a write is accepted at most writesPerRound times, and a read readsPerRound times.
	writesPerRound, readsPerRound = 3, 40
)

// simplifications returns the changes that undo what a search may have tried in vain, the outermost
// first. So a value from a response counts as an ID only if the store refuses the guess.
func simplifications(r *request, f apidraft.Filling) (all []apidraft.Change) {
	clear(r.doubts)
	for _, p := range r.Parts(searchedParts) {
		if f.Has(p) && !p.IsRequired() && !p.IsLifetime() {
			all = append(all, apidraft.Change{Part: p, Removes: true})
		}
		isGuess := f[p] == p.First() || f[p].Name != 0 || f[p].ID != apidraft.Source{} && p.Place() != ""
		if f.Has(p) && p.IsLeaf() && !isGuess && !p.IsFixed {
			all = append(all, apidraft.Change{Part: p, Choice: p.Guesses()[0]})
		}
	}
	return all
}

// accept notes that the store has accepted a filling.
func (r *request) accept(f apidraft.Filling) {
	if !slices.ContainsFunc(r.Accepted, func(g apidraft.Filling) bool { return maps.Equal(f, g) }) {
		r.Accepted = append(r.Accepted, f)
	}
	r.pending = slices.DeleteFunc(r.pending, f.Includes)
}

// vary tries changes of a request's base, and reports whether the store has accepted the request.
func (t *Trials) vary(ctx context.Context, r *request) (isAccepted bool) {
	limit := writesPerRound
	if r.IsRead {
		limit = readsPerRound
	}
	if r.isMinimal && len(r.pending) == 0 { // other requests may need one of the options
		f := r.Accepted[t.rng.IntN(len(r.Accepted))]
		if t.round%2 == 1 && t.send(ctx, r, f).isAccepted {
			return true
		}
	}
	for range limit {
		if !r.isMinimal && len(r.pending) == 0 {
			clear(r.doubts)
			r.isMinimal, r.Accepted = true, []apidraft.Filling{r.base}
			r.pending = slices.DeleteFunc(r.Variations(r.base, variedOptions), r.base.Includes)
		}
		if !t.tryGroup(ctx, r, t.nextGroup(r)) {
			break
		}
		if isAccepted = true; r.isMinimal && len(r.pending) == 0 {
			break
		}
		t.lastNews = t.round
	}
	return isAccepted
}

// nextGroup returns pending changes of different parts, those with the fewest doubts first. A
// read uses up nothing, and several filters at once would match nothing, so it gets a single one.
func (t *Trials) nextGroup(r *request) (group []apidraft.Change) {
	slices.SortStableFunc(r.pending,
		func(a, b apidraft.Change) int { return r.doubts[a] - r.doubts[b] })
	for _, c := range r.pending {
		isApart := !slices.ContainsFunc(group,
			func(g apidraft.Change) bool { return g.Part.Meets(c.Part) })
		hasRoom := !r.IsRead && len(group) < apidraft.MaxOptional
		if group == nil || isApart && hasRoom && r.doubts[c] < soloDoubts {
			group = append(group, c)
		}
	}
	return group
}

// tryGroup sends the base with a group of changes, and then with fewer until the store accepts it.
// An accepted write may use up an object, so it confirms as many changes at once as it can. If not
// even the base is accepted, nothing is learned, and tryGroup returns false.
func (t *Trials) tryGroup(ctx context.Context, r *request, group []apidraft.Change) bool {
	all := slices.Clone(group)
	var dropped []apidraft.Change // after the latest refusal
	var refusal outcome
	for t.goesOn(ctx) && !r.isHarmful {
		f := r.base
		for _, c := range group {
			if changed, ok := f.With(c); ok {
				f = changed
			}
		}
		o := t.send(ctx, r, f)
		if o.isAccepted {
			if r.accept(o.filling); !r.isMinimal {
				r.base = f
				r.pending = slices.DeleteFunc(r.pending,
					func(c apidraft.Change) bool { return !f.Has(c.Part) })
			}
			t.doubt(r, all, dropped, refusal)
			return true
		}
		if len(group) == 0 {
			break
		}
		words := apidraft.Words(o.response)
		i := slices.IndexFunc(group, func(c apidraft.Change) bool { return t.blames(&o, words, c.Part) })
		if refusal, dropped = o, group[len(group)/2:]; i >= 0 {
			dropped = group[i : i+1]
		}
		group = slices.DeleteFunc(slices.Clone(group),
			func(c apidraft.Change) bool { return slices.Contains(dropped, c) })
	}
	return false
}

// doubt notes that a filling was accepted once the dropped changes had left its group. If that was
// a single change, the store refuses it. A leaf that has taken no guess then gets further ones.
func (t *Trials) doubt(r *request, group, dropped []apidraft.Change, refusal outcome) {
	for _, c := range group {
		r.doubts[c]++
	}
	// An ID gets further tries, since its object may just have been removed.
	if len(dropped) == 1 &&
		(dropped[0].Choice.ID == apidraft.Source{} || r.doubts[dropped[0]] > soloDoubts) {
		c := dropped[0]
		r.doubts[c] += soloDoubts
		if refusal.isRefused && c.Choice.JSON != "" {
			r.Refused = append(r.Refused, c)
		}
		isUntaken := !slices.ContainsFunc(r.Accepted, func(f apidraft.Filling) bool {
			return f[c.Part].ID != apidraft.Source{} || slices.Contains(c.Part.Guesses(), f[c.Part])
		})
		isLast := !slices.ContainsFunc(r.pending,
			func(other apidraft.Change) bool { return other.Part == c.Part && other != c })
		if isUntaken && isLast && c.Part.IsLeaf() && r.isMinimal {
			t.searchOption(r, c.Part, refusal)
		}
	}
	r.pending = slices.DeleteFunc(r.pending,
		func(c apidraft.Change) bool { return r.doubts[c] > soloDoubts })
}

// optionTries bounds the further values for a leaf.
const optionTries = 5

// searchOption adds the best moves for a leaf to the pending changes, once.
func (t *Trials) searchOption(r *request, p *apidraft.Part, refusal outcome) {
	if r.doubts[apidraft.Change{Part: p}]++; r.doubts[apidraft.Change{Part: p}] > 1 {
		return
	}
	moves := slices.DeleteFunc(t.movesFrom(&refusal), func(m move) bool {
		return m.change.Part != p || m.change.Removes || r.doubts[m.change] > 0
	})
	slices.SortStableFunc(moves, byScore)
	for _, m := range moves[:min(len(moves), optionTries)] {
		r.pending = append(r.pending, m.change)
	}
}
