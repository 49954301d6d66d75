package story

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/internal/observe/api"
)

// Shrinker looks for the smallest part of a story that still fails, by delta debugging with several
// trials at once. It removes faults, comparisons and writes, the largest groups first, and then
// optional arguments.
//
// A failure that needs a snapshot needs a number of writes, whichever they are, and is rare with
// just enough of them. So the first pass removes only large groups. The second pass repeats the
// remaining writes in place of the writes that it removes, and the third pass removes what it still
// can. In these two passes, a story has to fail twice in a row.
type Shrinker struct {
	description *api.Description
	// Best is the smallest story that has failed, or nil.
	Best Story

	base    Story // the story at the beginning of the pass
	pass    int
	edits   []parts // all edits of base
	removed parts   // what Best lacks of base
	// needed are the edits after which the story did not fail, and running the edits on trial.
	needed, running []parts
	toRepeat        []*Trial // the trials that have failed once; their edits are still running
	// promising has the edits that succeeded while another edit made the story smaller.
	promising parts
	begun     int // the number of trials
}

// part is an entry of a story. If detail is set, it is only that argument of the entry, or one of
// the details below.
type part struct {
	entry  int
	detail string
}

// The details that make a write go to a follower, and repeat it. No parameter has such a name.
const toFollower, repetition = "-to", "-times"

type parts map[part]bool

func (p parts) with(other parts) parts {
	all := parts{}
	maps.Copy(all, p)
	maps.Copy(all, other)
	return all
}

// isIn reports whether each of the parts is in a or in b.
func (p parts) isIn(a, b parts) bool {
	for one := range p {
		if !a[one] && !b[one] {
			return false
		}
	}
	return true
}

// Trial is a story to run. Pass its result to [Shrinker.Record].
type Trial struct {
	Story
	edit, removed parts
	hasFailed     bool // this is its second run
}

const (
	// The search gives up if the first maxMisses trials do not fail. firstAtOnce of them run at once.
	maxMisses, firstAtOnce = 7, 3
	// The passes; see [Shrinker].
	coarsePass, paddedPass, lastPass = 0, 1, 2
	// In coarsePass, an edit removes at least 1/coarseDivisor of the writes.
	coarseDivisor = 8
	// fewWrites is the number of writes that need no padding.
	fewWrites = 4
)

// NewShrinker returns a shrinker of s, whose requests d describes.
func NewShrinker(s Story, d *api.Description) *Shrinker {
	sh := &Shrinker{description: d}
	sh.beginPass(coarsePass, s)
	return sh
}

func (sh *Shrinker) beginPass(pass int, base Story) {
	sh.pass, sh.base, sh.removed, sh.needed, sh.promising = pass, base, parts{}, nil, nil
	sh.edits = sh.listEdits()
}

// listEdits returns the edits of sh.base.
func (sh *Shrinker) listEdits() []parts {
	var faults, comparisons, writes, details []part
	byName, refused := map[string]parts{}, parts{}
	for i, e := range sh.base {
		switch {
		case e.Compare && i < len(sh.base)-1:
			comparisons = append(comparisons, part{entry: i})
		case e.Fault != nil && !e.Heals:
			faults = append(faults, part{entry: i})
		case e.IsWrite():
			writes = append(writes, part{entry: i})
			byName[e.Send] = byName[e.Send].with(parts{{entry: i}: true})
			if e.wasRefused {
				refused[part{entry: i}] = true
			}
			t, _ := sh.description.Write(e.Send)
			for _, p := range t.Params {
				if _, isGiven := e.With[p.Name]; isGiven && p.Optional {
					details = append(details, part{i, p.Name})
				}
			}
			if e.To != "" {
				details = append(details, part{i, toFollower})
			}
			if e.Times > 1 {
				details = append(details, part{i, repetition})
			}
		}
	}
	edits := slices.Concat([]parts{refused}, halves(faults), halves(comparisons))
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		edits = append(edits, byName[name])
	}
	return slices.Concat(edits, halves(writes), halves(details))
}

// halves returns all, its halves, their halves and so on. The later half comes first, since earlier
// writes create what later writes need.
func halves(all []part) (edits []parts) {
	for queue := [][]part{all}; len(queue) > 0 && len(all) > 0; queue = queue[1:] {
		edit := parts{}
		for _, p := range queue[0] {
			edit[p] = true
		}
		edits = append(edits, edit)
		if n := len(queue[0]); n > 1 {
			queue = append(queue, queue[0][n/2:], queue[0][:n/2])
		}
	}
	return edits
}

// Next returns the next trial, or nil if there is none until a running trial has ended. The search
// is over when Next returns nil and no trial is running.
func (sh *Shrinker) Next() *Trial {
	if sh.Best == nil {
		return sh.firstTrial()
	}
	if len(sh.toRepeat) > 0 {
		t := sh.toRepeat[0]
		sh.toRepeat = sh.toRepeat[1:]
		return t
	}
	for _, edit := range slices.Concat([]parts{sh.promising}, sh.largestFirst()) {
		if edit.isIn(sh.removed, nil) || sh.isDecided(edit) {
			continue
		}
		removed := sh.removed.with(edit)
		if sh.without(removed).size() < sh.Best.size() {
			return sh.begin(edit)
		}
		sh.removed = removed // these parts have gone with others that they depend on
	}
	if len(sh.running) > 0 {
		return nil
	}
	if sh.Best = sh.Best.merged(); sh.pass == lastPass {
		return nil
	}
	sh.beginPass(sh.pass+1, sh.Best)
	return sh.Next()
}

// firstTrial returns a trial of the whole story, or nil. The second trial leaves out all faults,
// since they take the most time.
func (sh *Shrinker) firstTrial() *Trial {
	if len(sh.running) == firstAtOnce || sh.begun == maxMisses {
		return nil
	}
	edit := parts{}
	for i, e := range sh.base {
		if sh.begun == 1 && e.Fault != nil && !e.Heals {
			edit[part{entry: i}] = true
		}
	}
	return sh.begin(edit)
}

// largestFirst returns the edits of this pass, sorted by how much they would speed up later trials.
func (sh *Shrinker) largestFirst() (sorted []parts) {
	const writeGain = 100 // in units of an optional argument
	otherGain := writeGain * max(sh.Best.Writes()/4, 2)
	gains := make([]int, len(sh.edits))
	order := make([]int, len(sh.edits))
	for i, edit := range sh.edits {
		order[i] = i
		for p := range edit {
			switch {
			case sh.removed[p], sh.removed[part{entry: p.entry}]:
			case p.detail != "":
				gains[i]++
			case sh.base[p.entry].IsWrite():
				gains[i] += writeGain
			default:
				gains[i] += otherGain
			}
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return gains[b] - gains[a] })
	for _, i := range order {
		if sh.pass != coarsePass || gains[i]*coarseDivisor >= writeGain*sh.Best.Writes() {
			sorted = append(sorted, sh.edits[i])
		}
	}
	return sorted
}

// isDecided reports whether an edit removes something that is needed, or equals an edit on trial.
func (sh *Shrinker) isDecided(edit parts) bool {
	return slices.ContainsFunc(sh.needed, func(needed parts) bool {
		// An edit that later succeeded as a part of another edit was not needed after all.
		return needed.isIn(sh.removed, edit) && !needed.isIn(sh.removed, nil)
	}) || slices.ContainsFunc(sh.running, func(running parts) bool {
		return running.isIn(sh.removed, edit) && edit.isIn(sh.removed, running)
	})
}

func (sh *Shrinker) begin(edit parts) *Trial {
	sh.running, sh.begun = append(sh.running, edit), sh.begun+1
	removed := sh.removed.with(edit)
	return &Trial{Story: sh.without(removed), edit: edit, removed: removed}
}

// Record records whether a trial has shown the failure.
func (sh *Shrinker) Record(t *Trial, failed bool) {
	if failed && !t.hasFailed && sh.pass != coarsePass && t.size() < sh.Best.size() {
		t.hasFailed, sh.toRepeat = true, append(sh.toRepeat, t)
		return
	}
	i := slices.IndexFunc(sh.running, func(edit parts) bool { return maps.Equal(edit, t.edit) })
	sh.running = slices.Delete(sh.running, i, i+1)
	switch {
	case !failed:
		sh.needed = append(sh.needed, t.edit)
		if t.edit.isIn(sh.promising, nil) {
			sh.promising = nil
		}
	case sh.Best == nil || t.size() < sh.Best.size():
		sh.promising = sh.promising.with(sh.removed)
		sh.Best, sh.removed = t.Story, t.removed
	default:
		sh.promising = sh.promising.with(t.edit)
	}
}

// without returns sh.base without some of its parts.
func (sh *Shrinker) without(removed parts) (s Story) {
	pads := sh.pass == paddedPass && sh.base.Writes() > fewWrites
	missing := 0 // the removed writes that the next or the previous write has to replace
	for i, e := range sh.base {
		isKept := !removed[part{entry: i}]
		if e.Heals {
			isKept = slices.ContainsFunc(s, func(kept Entry) bool { return kept.Fault == e.Fault })
		}
		switch {
		case isKept && e.IsWrite():
			e.With = maps.Clone(e.With)
			maps.DeleteFunc(e.With,
				func(param string, _ json.RawMessage) bool { return removed[part{i, param}] })
			if removed[part{i, toFollower}] {
				e.To = ""
			}
			if removed[part{i, repetition}] {
				e.Times = 0
			}
			s = append(s, e)
		case isKept:
			s, missing = append(s, e), 0
		case e.IsWrite() && pads:
			missing += max(e.Times, 1)
		}
		if last := len(s) - 1; missing > 0 && last >= 0 && s[last].IsWrite() {
			s[last].Times, missing = max(s[last].Times, 1)+missing, 0
		}
	}
	return s.repaired()
}

// merged returns the same story with one entry for each series of equal writes.
func (s Story) merged() (all Story) {
	idOf := func(e Entry) string { return e.To + api.Request{Name: e.Send, Args: e.With}.ID() }
	for _, e := range s {
		last := len(all) - 1
		if last < 0 || !e.IsWrite() || len(e.As) > 0 || idOf(e) != idOf(all[last]) {
			all = append(all, e)
			continue
		}
		all[last].Times = max(all[last].Times, 1) + max(e.Times, 1)
	}
	return all
}

// size says how hard a story is to follow.
func (s Story) size() (size int) {
	const entrySize, faultSize = 100, 1000
	for _, e := range s {
		if e.Heals {
			size += faultSize
		}
		size += entrySize + len(e.With) + min(e.Times, 1)
		if e.To != "" {
			size++
		}
	}
	return size
}
