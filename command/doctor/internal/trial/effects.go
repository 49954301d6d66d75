package trial

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	// largeAPI is the number of requests above which a run could not send each write often enough.
	largeAPI = 64
	// effectRounds is how often the effect of a request is measured.
	effectRounds = 2
	// clockTick lets a field with a time in seconds change.
	clockTick = 1100 * time.Millisecond
)

// effect is what a request does when the store accepts it.
type effect struct {
	// Of the times that it was measured, the request has moved the log, and changed a read.
	measured, movedLog, changedReads int
	// first is its first response. showsState says that a later one has differed. restless has the
	// fields that have changed between two responses without a write.
	first      reading
	showsState bool
	restless   map[api.Path]bool
	isUnstable bool // its response has changed when it was repeated
}

// reading has the values of a response as texts, by their path.
type reading map[api.Path]string

func readingOf(o outcome) reading {
	all := reading{"": fmt.Sprint(o.status)}
	for path, values := range o.values {
		texts := make([]string, len(values))
		for i, v := range values {
			texts[i] = string(v)
		}
		all[path] = fmt.Sprint(slices.Sorted(slices.Values(texts))) // a list may have no order
	}
	return all
}

// differences returns the fields in which two responses to the request differ, unless restless.
func (e *effect) differences(a, b reading) (paths []api.Path) {
	for _, path := range slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)) {
		if a[path] != b[path] && !e.restless[path] {
			paths = append(paths, path)
		}
	}
	return paths
}

// sweep returns the responses to the reads that are known not to move the log.
func (t *Trials) sweep(ctx context.Context) map[*request]reading {
	all := map[*request]reading{}
	for _, r := range t.requests {
		if r.IsRead && r.base != nil && r.movedLog == 0 && !r.isHarmful && t.goesOn(ctx) {
			all[r] = readingOf(t.exchange(ctx, sent{request: r, filling: r.base, round: t.round}))
			r.showsState = r.showsState || r.restless != nil && r.differences(r.first, all[r]) != nil
		}
	}
	return all
}

// findEffects measures which requests move the log or change a read.
func (t *Trials) findEffects(ctx context.Context) {
	isDrafted := func(r *request) bool { return !r.IsFixed }
	if !t.goesOn(ctx) || !slices.ContainsFunc(t.requests, isDrafted) {
		return
	}
	hasLog := t.check(ctx) > 0
	t.makeRound(ctx, func(r *request) {
		if r.base == nil {
			return
		}
		before := t.check(ctx)
		o := t.sendFullest(ctx, r)
		if o.isAccepted && t.check(ctx) > before {
			r.movedLog++
		}
		if o.isAccepted && !r.IsRead && !r.Removes() {
			t.findFreeName(ctx, r, o.filling)
		}
	})
	for range effectRounds {
		isCalibrated := false
		t.makeRound(ctx, func(r *request) {
			if r.IsRead && !isCalibrated { // the round's objects exist now
				t.findRestless(ctx)
				isCalibrated = true
			}
			t.measure(ctx, r, hasLog)
		})
		t.sweep(ctx)
	}
}

// sendFullest sends the accepted filling with the most parts, or else the base.
func (t *Trials) sendFullest(ctx context.Context, r *request) outcome {
	f := slices.MaxFunc(r.Accepted, func(a, b apidraft.Filling) int { return len(a) - len(b) })
	if o := t.send(ctx, r, f); o.isAccepted || !t.goesOn(ctx) {
		return o
	}
	return t.send(ctx, r, r.base)
}

// findFreeName finds out whether the store accepts a filling once more only with another name.
func (t *Trials) findFreeName(ctx context.Context, r *request, f apidraft.Filling) {
	if t.send(ctx, r, f).isAccepted {
		return
	}
	for _, p := range r.Parts(searchedParts) {
		if f[p].Name == 0 || r.FreeName != nil || !t.goesOn(ctx) {
			continue
		}
		own := apidraft.Choice{Name: apidraft.OwnName}
		g, _ := f.With(apidraft.Change{Part: p, Choice: own})
		if f[p] == own || t.send(ctx, r, g).isAccepted {
			r.FreeName = p
		}
	}
}

// findRestless notes the fields of reads that change without a write.
func (t *Trials) findRestless(ctx context.Context) {
	before := t.sweep(ctx)
	wait.Sleep(ctx, clockTick)
	for r, now := range t.sweep(ctx) {
		if r.restless == nil {
			r.restless = map[api.Path]bool{}
		}
		for _, path := range r.differences(before[r], now) {
			r.restless[path] = true
		}
	}
}

// measure sends a request. If the log contradicts the guess of its kind, or there is no log to ask,
// measure also finds out whether it changes a read.
func (t *Trials) measure(ctx context.Context, r *request, hasLog bool) {
	if r.base == nil {
		return
	}
	isInDoubt := !r.IsFixed && r.MayBeRead() && r.IsRead == (r.movedLog > 0)
	var before map[*request]reading
	if isInDoubt {
		before = t.sweep(ctx)
	}
	index := t.check(ctx)
	o := t.sendFullest(ctx, r)
	if !o.isAccepted {
		return
	}
	if r.measured++; hasLog && t.check(ctx) > index && !r.IsRead {
		r.movedLog++
	}
	if !isInDoubt {
		return
	}
	again := readingOf(t.send(ctx, r, o.filling))
	r.isUnstable = r.isUnstable || !hasLog && r.differences(readingOf(o), again) != nil ||
		again[""] != readingOf(o)[""]
	r.showsState = r.showsState || r.differences(r.first, again) != nil
	for read, now := range t.sweep(ctx) {
		if read.differences(before[read], now) != nil {
			r.changedReads++
			break
		}
	}
}

// Conclude decides which drafted requests are reads, and which become comments.
func (t *Trials) Conclude() {
	isLarge := len(t.requests) > largeAPI
	hasLog := slices.ContainsFunc(t.requests, func(r *request) bool { return r.movedLog > 0 })
	isSupplier := map[string]bool{}
	for _, r := range t.requests {
		for _, c := range r.base {
			isSupplier[c.ID.Request] = isSupplier[c.ID.Request] || r.movedLog > 0
		}
	}
	for _, r := range t.requests {
		if r.IsFixed || r.isHarmful {
			continue
		}
		if r.IsRead && r.changedReads >= effectRounds {
			r.IsRead = false
		} else if r.measured > 0 && r.movedLog+r.changedReads == 0 && r.showsState && !r.isUnstable {
			r.IsRead = true
		}
		switch {
		case r.base == nil && (isLarge || !r.wasRefused) && r.Refusal != "":
			r.WhyNot = "the store never accepted it: " + r.Refusal
		case !isLarge || isSupplier[r.Name] || r.measured == 0:
		case r.IsRead && !r.showsState && r.movedLog == 0:
			r.WhyNot = "no write changed its response"
		case !r.IsRead && hasLog && r.movedLog < 2: // once may be the store's own work
			r.WhyNot = "it does not reach the log"
		}
	}
}
