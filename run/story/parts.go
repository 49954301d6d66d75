package story

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/nemesis"
)

// part is something that shrinking can remove: an entry of the original story, or only a detail of
// that entry. A detail is an optional argument, or one of the constants below.
type part struct {
	entry  int
	detail string
}

// These details cannot be confused with arguments, since no parameter has such a name.
const (
	toFollower = "-to"      // the write goes to a follower
	repetition = "-times"   // the write is repeated
	padding    = "-padding" // padding follows the write; padding+repetition: it is repeated
)

// of returns a detail of the write p.
func (p part) of(detail string) part { return part{p.entry, p.detail + detail} }

func (p part) isPadding() bool { return strings.HasPrefix(p.detail, padding) }

type parts map[part]bool

func (p parts) add(all []part) {
	for _, added := range all {
		p[added] = true
	}
}

func (p parts) with(other parts) parts {
	all := parts{}
	maps.Copy(all, p)
	maps.Copy(all, other)
	return all
}

func (p parts) sorted() []part {
	return slices.SortedFunc(maps.Keys(p), func(a, b part) int {
		return cmp.Or(cmp.Compare(a.entry, b.entry), cmp.Compare(a.detail, b.detail))
	})
}

// original is the story from which trials remove parts.
type original struct {
	entries     Story
	description *api.Description
	// paddings are the writes that may serve as padding.
	paddings []api.Step
}

func newOriginal(s Story, d *api.Description) *original {
	o := &original{entries: s.Merged(), description: d}
	injections := map[*nemesis.Step]part{}
	for i := range o.entries {
		e := &o.entries[i]
		e.origin = part{entry: i}
		if e.Heals {
			e.origin = injections[e.Fault]
		} else if e.Fault != nil {
			injections[e.Fault] = e.origin
		}
	}
	o.findPaddings()
	return o
}

func (o *original) optionalArguments(e Entry) (names []string) {
	t, _ := o.description.Write(e.Send)
	for _, p := range t.Params {
		if _, isGiven := e.With[p.Name]; isGiven && p.Optional {
			names = append(names, p.Name)
		}
	}
	return names
}

// partsOf returns the parts of the original, or of a result of [original.without].
func (o *original) partsOf(s Story) (all []part) {
	for _, e := range s[:len(s)-1] { // the last comparison stays
		if e.Heals {
			continue
		}
		all = append(all, e.origin)
		details := o.optionalArguments(e)
		if e.To != "" {
			details = append(details, toFollower)
		}
		if e.Times > 1 {
			details = append(details, repetition)
		}
		for _, detail := range details {
			all = append(all, e.origin.of(detail))
		}
	}
	return all
}

// dependents lists for each write the later writes that use an ID which it returned.
type dependents map[part][]part

func (s Story) dependents() dependents {
	all, namedBy := dependents{}, map[string]part{}
	for _, e := range s {
		for _, name := range e.references() {
			all[namedBy[name]] = append(all[namedBy[name]], e.origin)
		}
		for _, name := range e.As {
			namedBy[name] = e.origin
		}
	}
	return all
}

// closure returns p and the writes that cannot be sent without it, directly or indirectly. It
// leaves out parts that are already removed.
func (d dependents) closure(p part, removed parts) []part {
	goneWithEntry := !p.isPadding() && removed[part{entry: p.entry}]
	if removed[p] || goneWithEntry {
		return nil
	}
	all := []part{p}
	for i := 0; i < len(all); i++ {
		for _, dependent := range d[all[i]] {
			if !removed[dependent] && !slices.Contains(all, dependent) {
				all = append(all, dependent)
			}
		}
	}
	return all
}

func (o *original) entriesThat(match func(Entry) bool) parts {
	all := parts{}
	for _, e := range o.entries {
		if match(e) {
			all[e.origin] = true
		}
	}
	return all
}

func isFault(e Entry) bool { return e.Fault != nil }

func wasRefused(e Entry) bool { return e.wasRefused }

// size measures how hard a story is to follow, as the sum of the [original.gain] of its parts.
func (o *original) size(s Story) (size float64) {
	for _, p := range o.partsOf(s) {
		size += o.gain(p, fewWrites)
	}
	return size
}

// without returns the story without some of its parts. pad may be nil.
func (o *original) without(removed parts, pad *paddingPlan) (s Story) {
	add := func(e Entry) {
		s = append(s, e.withoutDetails(func(detail string) bool { return removed[e.origin.of(detail)] }))
	}
	for i, e := range o.entries {
		if !removed[e.origin] {
			add(e)
		}
		isNeeded := func(fault part) bool { return !removed[fault] }
		if pad != nil && !removed[part{i, padding}] && slices.ContainsFunc(pad.faults[i], isNeeded) {
			add(Entry{Step: pad.write, origin: part{i, padding}})
		}
	}
	return s.repaired()
}

func (e Entry) withoutDetails(isRemoved func(detail string) bool) Entry {
	e.With = maps.Clone(e.With)
	maps.DeleteFunc(e.With, func(param string, _ json.RawMessage) bool { return isRemoved(param) })
	if isRemoved(toFollower) {
		e.To = ""
	}
	if isRemoved(repetition) {
		e.Times = 0
	}
	return e
}

// Merged returns the same story with one entry for each series of equal writes.
func (s Story) Merged() (all Story) {
	idOf := func(e Entry) string { return e.To + api.Request{Name: e.Send, Args: e.With}.ID() }
	for _, e := range s {
		last := len(all) - 1
		repeatsLast := last >= 0 && e.IsWrite() && len(e.As) == 0 && idOf(e) == idOf(all[last])
		if !repeatsLast {
			all = append(all, e)
			continue
		}
		all[last].Times = max(all[last].Times, 1) + max(e.Times, 1)
		all[last].Accepted = new(all[last].TimesAccepted() + e.TimesAccepted())
	}
	return all
}
