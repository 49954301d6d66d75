package trial

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

const (
	// triesPerRound bounds the fillings of one request in a round, and searchedParts its parts.
	// Each round that meets no new refusal halves the former, down to minTries.
	triesPerRound, minTries, searchedParts = 80, 8, 300
	// sourcesPerLeaf bounds the sources that a round tries for a leaf.
	sourcesPerLeaf = 12
	// searchTime bounds a search in one round, since a store may be slow to refuse.
	searchTime = 400 * time.Millisecond
)

// move is a change of a refused filling that may get it accepted.
type move struct {
	from   *outcome
	change apidraft.Change
	score  float64
}

func byScore(a, b move) int { return cmp.Compare(b.score, a.score) }

// search looks for a filling that the store accepts. A refusal with a new text may mean that the
// store has got further with the request, so the search goes on from there too. It tries the most
// promising change first, such as that of a field which the refusal names.
func (t *Trials) search(ctx context.Context, r *request, tries int) {
	r.barren++
	began := time.Now()
	var moves []move
	isSent, isKnown := map[string]bool{}, map[string]bool{}
	// try reports whether the search is over.
	try := func(f apidraft.Filling, m move) bool {
		_, args := t.resolve(sent{request: r, filling: f, round: t.round})
		id := api.Request{Args: args}.ID()
		if isSent[id] {
			return false
		}
		isSent[id], tries = true, tries-1
		o := t.send(ctx, r, f)
		switch gist := gistOf(o); {
		case o.isAccepted:
			t.adopt(r, o)
		case isKnown[gist]:
			r.doubts[m.change]++
		default:
			isKnown[gist] = true
			moves = t.followUp(&o, m, moves)
		}
		isSpent := tries <= 0 || time.Since(began) > searchTime/time.Duration(1+r.barren)
		return o.isAccepted || o.timedOut || isSpent || r.isHarmful || !t.goesOn(ctx)
	}
	for isOver := slices.ContainsFunc(t.starts(r), func(f apidraft.Filling) bool {
		return try(f, move{})
	}); !isOver && len(moves) > 0; {
		m := moves[0]
		moves = moves[1:]
		f, ok := m.from.filling.With(m.change)
		isOver = ok && try(f, m)
	}
}

// followUp returns the moves of a search once the move m has met a new refusal. If that names the
// changed part, the change has probably made things worse. Else that part may be right now.
func (t *Trials) followUp(o *outcome, m move, moves []move) []move {
	r, changed := o.request, m.change.Part
	isWorse := changed != nil && t.blames(o, apidraft.Words(o.response), changed)
	if gist := gistOf(*o); !r.gists[gist] && !isWorse {
		r.gists[gist], r.barren, r.furthest, r.Refusal = true, 0, o.filling, o.response
	}
	for i := range moves {
		if !isWorse && moves[i].from == m.from && moves[i].change.Part == changed {
			moves[i].score -= 4
		}
	}
	for _, next := range t.movesFrom(o) {
		if isWorse && next.change.Part != changed {
			next.score -= 2
		}
		if r.base == nil || next.change.Choice.ID != (apidraft.Source{}) { // else only IDs can be wrong
			moves = append(moves, next)
		}
	}
	slices.SortStableFunc(moves, byScore)
	return moves
}

// starts returns the fillings with which a search begins: with the IDs that have worked in other
// requests, with the guesses, with everything, since a store may not say what is missing, and with
// the result of earlier rounds.
func (t *Trials) starts(r *request) []apidraft.Filling {
	if r.base != nil {
		return []apidraft.Filling{t.withKnownIDs(r.base), r.base}
	}
	full := r.Start()
	for _, c := range r.Variations(full, apidraft.MaxOptional) {
		if f, ok := full.With(c); ok && !full.Has(c.Part) {
			full = f
		}
	}
	all := []apidraft.Filling{t.withKnownIDs(r.Start()), r.Start(), t.withKnownIDs(full)}
	if r.furthest != nil {
		all = slices.Insert(all, t.round%2, r.furthest)
	}
	return all
}

// withKnownIDs gives each leaf of a filling the IDs that have worked at its place.
func (t *Trials) withKnownIDs(f apidraft.Filling) apidraft.Filling {
	f = maps.Clone(f)
	for p := range f {
		if source, isKnown := t.places[p.Place()]; isKnown && p.TakesID() {
			f[p] = apidraft.Choice{ID: source}
		}
	}
	return f
}

var (
	token = regexp.MustCompile(`[\w-]+`)
	// offered matches a word that a refusal may offer as a value: a number, or a word in quotes, in
	// brackets or in a list.
	offered = regexp.MustCompile("(?:[\"'`\\[(|,:] ?|or |of )([\\w-]+)|(-?\\b\\d+)\\b")
)

// gistOf returns a refusal without the arguments that it repeats, and without numbers and IDs.
func gistOf(o outcome) string {
	args := token.FindAllString(strings.ToLower(o.args), -1)
	words := slices.DeleteFunc(token.FindAllString(strings.ToLower(o.response), -1),
		func(w string) bool { return slices.Contains(args, w) || strings.ContainsAny(w, "0123456789") })
	return strings.Join(words, " ") + strconv.Itoa(o.status)
}

// blames reports whether a refusal names a part, or the value of a leaf. words are those of its
// text.
func (t *Trials) blames(o *outcome, words map[string]bool, p *apidraft.Part) bool {
	key := apidraft.Words(p.Key())
	isNamed := len(key) > 0 && overlap(key, words) == len(key)
	value := t.ids[o.filling[p].ID]
	if value == nil {
		value = p.Value(o.filling[p], o.round)
	}
	text := strings.ToLower(api.Text(value))
	return isNamed || len(text) > 1 && strings.Contains(strings.ToLower(o.response), text)
}

func overlap(a, b map[string]bool) (n int) {
	for word := range a {
		if b[word] {
			n++
		}
	}
	return n
}

// movesFrom returns the changes of a refused filling, with their scores. Chance, and a penalty for
// changes that were of no use, let later rounds try others.
func (t *Trials) movesFrom(o *outcome) (all []move) {
	r, words := o.request, apidraft.Words(o.response)
	for i, p := range r.Parts(searchedParts) {
		score, isBlamed := -float64(i)/50, t.blames(o, words, p)
		if isBlamed {
			score += 6
		}
		add := func(bonus float64, c apidraft.Change) {
			c.Part = p
			all = append(all, move{o, c, score + bonus + t.rng.Float64() - float64(r.doubts[c])})
		}
		switch {
		case !o.filling.Has(p):
			add(3, apidraft.Change{Choice: p.First()})
		case !p.IsRequired():
			add(2, apidraft.Change{Removes: true})
		}
		if !p.IsLeaf() || !o.filling.Has(p) && !isBlamed {
			continue
		}
		for _, c := range p.Guesses() {
			add(2.5, apidraft.Change{Choice: c})
		}
		if o.filling[p].Name == apidraft.SharedName { // another request may have taken it
			add(4, apidraft.Change{Choice: apidraft.Choice{Name: apidraft.OwnName}})
		}
		for _, c := range p.Fallbacks() {
			add(1, apidraft.Change{Choice: c})
		}
		for _, id := range t.sourcesFor(r, p) {
			add(id.score, id.change)
		}
		for _, m := range offered.FindAllStringSubmatch(o.response, sourcesPerLeaf*2) {
			if c, ok := p.Parse(m[1] + m[2]); ok && isBlamed && !p.IsInPath() {
				isQuoted := strings.ContainsAny(m[0][:1], "\"'`[")
				add(map[bool]float64{true: 3}[isQuoted], apidraft.Change{Choice: c})
			}
		}
	}
	return all
}

// sourcesFor returns the likeliest sources of IDs for a leaf. Names only order them: a value is an
// ID if the store accepts it. A leaf that has taken a name of the client's choice needs no ID.
func (t *Trials) sourcesFor(r *request, p *apidraft.Part) (all []move) {
	tookName := slices.ContainsFunc(r.Accepted, func(f apidraft.Filling) bool { return f[p].Name > 0 })
	if !p.TakesID() || tookName {
		return nil
	}
	words := apidraft.Words(p.Title())
	for source, id := range t.ids {
		if source.Request == r.Name || !p.Fits(id) {
			continue
		}
		supplier := t.byName[source.Request]
		if t.sourceWords[source] == nil {
			t.sourceWords[source] = apidraft.Words(supplier.Title() + " " + string(source.Path))
		}
		m := move{change: apidraft.Change{Part: p, Choice: apidraft.Choice{ID: source}},
			score: 2 * float64(min(overlap(words, t.sourceWords[source]), 3))}
		if t.origins[string(id)].Source == source {
			m.score++
		}
		if !t.isFresh(source) {
			m.score -= 1.5
		}
		if supplier.IsRead || supplier.Removes() { // a story has no reads to take an ID from
			m.score--
		}
		all = append(all, m)
	}
	slices.SortFunc(all, func(a, b move) int {
		x, y := a.change.Choice.ID, b.change.Choice.ID
		return cmp.Or(
			cmp.Compare(b.score-float64(r.doubts[b.change]), a.score-float64(r.doubts[a.change])),
			len(x.Path)-len(y.Path), cmp.Compare(x.Request, y.Request), cmp.Compare(x.Path, y.Path))
	})
	return all[:min(len(all), sourcesPerLeaf)]
}

// adopt makes an accepted filling the base of a request. Other requests then try its IDs for their
// leaves at the same place, since they may accept an ID that does not exist.
func (t *Trials) adopt(r *request, o outcome) {
	f := o.filling
	if r.base == nil {
		t.lastNews, r.first = t.round, readingOf(o)
		r.pending = simplifications(r, f)
	}
	r.base = f
	r.accept(f)
	for _, p := range r.Parts(searchedParts) {
		if _, isKnown := t.places[p.Place()]; isKnown || p.Place() == "" || !t.isFresh(f[p].ID) {
			continue
		}
		t.places[p.Place()] = f[p].ID
		for _, other := range t.requests {
			for _, same := range other.Parts(searchedParts) {
				if same.Place() == p.Place() && same.TakesID() && other.base[same].Name == apidraft.SharedName {
					other.pending = append(other.pending, apidraft.Change{Part: same, Choice: f[p]})
				}
			}
		}
	}
}
