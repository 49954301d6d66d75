package survey

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// form is a trait of a read on which the fields of its response may depend: its status, and with
// that status an optional argument, or its absence.
type form struct {
	name   string
	status int
	param  string // "" for the status alone
	isSent bool
	mode   string // the argument, if it may select who answers
}

// forms is a set of forms.
type forms map[form]bool

// addForms adds the forms of a read that gets a status, and reports whether one of them is new.
func (s *surveyor) addForms(seen forms, read api.Request, status int) bool {
	known := len(seen)
	seen[form{name: read.Name, status: status}] = true
	for _, p := range s.generator.ParamsOf(read.Name) {
		arg := read.Args[p.Name]
		f := form{name: read.Name, status: status, param: p.Name, isSent: arg != nil}
		isArg := func(value json.RawMessage) bool { return slices.Equal(value, arg) }
		if slices.ContainsFunc(s.modesOf(p), isArg) {
			f.mode = string(arg)
		}
		seen[f] = true
	}
	return len(seen) > known
}

// modesOf returns the values of a parameter that may select who answers a read.
func (s *surveyor) modesOf(p api.Param) []json.RawMessage {
	return slices.DeleteFunc(slices.Clone(s.generator.Pools[p.Pool]),
		func(value json.RawMessage) bool { return !s.mayBeMode(p, value) })
}

// withOtherForms returns a read, and the same read without any optional argument and with each.
func (s *surveyor) withOtherForms(read api.Request) []api.Request {
	params := s.generator.ParamsOf(read.Name)
	plain := api.Request{Name: read.Name, Args: map[string]json.RawMessage{}}
	for _, p := range params {
		if !p.Optional {
			plain.Args[p.Name] = read.Args[p.Name]
		}
	}
	all := []api.Request{read, plain}
	for _, p := range params {
		values := s.modesOf(p)
		if listed := s.generator.Pools[p.Pool]; len(values) == 0 && p.Optional {
			values = listed[:min(len(listed), 1)]
		}
		for _, value := range values {
			variant := api.Request{Name: read.Name, Args: maps.Clone(plain.Args)}
			variant.Args[p.Name] = value
			all = append(all, variant)
		}
	}
	return distinct(all)
}

func distinct(reads []api.Request) []api.Request {
	seen := map[string]bool{}
	return slices.DeleteFunc(reads, func(r api.Request) bool {
		isRepeat := seen[r.ID()]
		seen[r.ID()] = true
		return isRepeat
	})
}

// emptyReads returns the reads for the empty cluster. One that needs an ID gets a made-up one,
// since even a refusal shows which fields describe the node.
func (s *surveyor) emptyReads() (reads []api.Request) {
	sample := s.generator.CheckpointReads()
	for _, t := range s.generator.Reads {
		ofKind := named(t.Name, sample)
		if len(ofKind) == 0 {
			ofKind = []api.Request{{Name: t.Name, Args: map[string]json.RawMessage{}}}
			for _, p := range t.Params {
				listed := append(slices.Clip(s.generator.Pools[p.Pool]), json.RawMessage("1"))
				ofKind[0].Args[p.Name] = listed[0]
			}
		}
		reads = slices.Concat(reads, s.withOtherForms(ofKind[0]), ofKind)
	}
	return distinct(reads)
}

func named(name string, reads []api.Request) []api.Request {
	return slices.DeleteFunc(slices.Clone(reads), func(r api.Request) bool { return r.Name != name })
}

// chooseReads returns reads of each kind in each form, and a few more for each status, since a rule
// covers only what showed it. The first of a kind has no optional argument.
func (s *surveyor) chooseReads(ctx context.Context) (some []api.Request) {
	sample, seen := s.generator.CheckpointReads(), forms{}
	for _, t := range s.generator.Reads {
		pending := named(t.Name, sample)
		for range readDraws { // most of these have IDs that exist, and some have IDs that do not
			if r, ok := s.generator.Fill(&t); ok {
				pending = slices.Insert(pending, min(1, len(pending)), r)
			}
		}
		pending = distinct(pending)
		byStatus := map[int]int{}
		for i := 0; i < len(pending); i++ {
			read := pending[i]
			r, _ := s.ask(ctx, read, s.nodes[0]) // an error counts as the status 0
			s.statuses[read.ID()] = r.Status
			if byStatus[r.Status]++; byStatus[r.Status] == 1 {
				pending = distinct(append(pending, s.withOtherForms(read)...))
			}
			if s.addForms(seen, read, r.Status) || byStatus[r.Status] <= readsPerStatus {
				some = append(some, read)
			}
		}
	}
	return some
}

// glimpse is a look at one read between two writes. Its status may be gone once the writes have
// ended, as when the object has been deleted, or has expired.
type glimpse struct {
	look
	status int
	// restless has the fields that changed each time that the leader was asked again.
	restless []api.Path
}

const (
	// In each round of writes, a read that has never been accepted is tried glimpseDraws times.
	glimpseDraws = 4
	// glimpsePause is long enough for a clock with milliseconds, and short for a lifetime.
	glimpsePause = 10 * time.Millisecond
)

// seekSuccess tries a read with random arguments while the store has never accepted it.
func (s *surveyor) seekSuccess(ctx context.Context, t *api.Template) {
	began := time.Now()
	for range glimpseDraws {
		read, ok := s.generator.Fill(t)
		if !ok || s.rows[t.Name].Succeeded > 0 || time.Since(began) > slowKind/glimpseDraws {
			return
		}
		if r, ok := s.ask(ctx, read, s.nodes[0]); ok {
			s.takeGlimpse(ctx, read, r)
		}
	}
}

// takeGlimpse asks all nodes for a read in each form, if the leader's response has a new status.
func (s *surveyor) takeGlimpse(ctx context.Context, read api.Request, first api.Response) {
	if slices.ContainsFunc(s.glimpses,
		func(g glimpse) bool { return g.reads[0].Name == read.Name && g.status == first.Status }) {
		return
	}
	g := glimpse{look: look{reads: s.withOtherForms(read)}, status: first.Status}
	g.views = s.viewsOf(ctx, g.reads, s.nodes)
	changesSince := func(before api.Response) (now api.Response, changed []api.Path) {
		wait.Sleep(ctx, glimpsePause)
		now, _ = s.ask(ctx, read, s.nodes[0]) // an error has another status, and so shows no change
		return now, s.learn(api.Rules{}, []api.Response{before, now}).Ignore
	}
	second, once := changesSince(first) // a late write may change a field once
	_, twice := changesSince(second)
	g.restless = slices.DeleteFunc(once, func(p api.Path) bool { return !slices.Contains(twice, p) })
	s.glimpses = append(s.glimpses, g)
}

// missedBy returns the glimpses of a status that a look does not have.
func (s *surveyor) missedBy(l look) []glimpse {
	return slices.DeleteFunc(slices.Clone(s.glimpses), func(g glimpse) bool {
		return slices.ContainsFunc(slices.Concat(l.on(l.views[0].node, s.rows[g.reads[0].Name])...),
			func(r api.Response) bool { return r.Status == g.status })
	})
}
