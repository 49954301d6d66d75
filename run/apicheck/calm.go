package apicheck

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run/internal/reference"
)

// calmResult is the part of a [table] that reference runs fill: a cell for each accepted write, and
// for each row of a checkpoint that followed writes.
type calmResult struct {
	reference.Result
	// scripted is the number of the first cells, which are steps of the script.
	scripted int
	err      error
}

// calm returns what the reference runs of the history prove.
func (t *table) calm() *calmResult {
	return check.Shared(t.in, func() *calmResult { return t.analyze(false) })
}

// analyze is [table.calm]. isQuick is [reference.Analysis.IsQuick].
func (t *table) analyze(isQuick bool) *calmResult {
	runs, err := reference.RunsOf(t.in.History)
	if len(runs) == 0 {
		return &calmResult{err: err}
	}
	if runs[0].IsSkipped {
		return &calmResult{Result: reference.Result{Rest: reference.Gap{Reason: api.Reason(runs[0].Why)}}}
	}
	a := reference.NewAnalysis(t.script())
	if len(a.Steps) == 0 {
		return &calmResult{Result: reference.Result{Rest: a.Cut}}
	}
	a.IsQuick = isQuick
	for _, r := range runs {
		a.Add(r)
	}
	found := &calmResult{Result: a.Result()}
	found.scripted = len(found.Cells)
	isStep := map[int64]bool{}
	for _, s := range a.Steps {
		isStep[s.Op] = true
	}
	add := func(kind reference.Kind, r api.Request, why api.Reason) {
		found.Cells = append(found.Cells, reference.Cell{NotCompared: cmp.Or(why, reference.TooFewRuns),
			Step: &reference.Step{Kind: kind, Result: api.Result{Request: r}}})
	}
	for _, w := range t.writes {
		if w.accepted() && !isStep[w.begin.Index] {
			add(reference.Write, w.Request, a.Cut.Reason)
		}
	}
	for _, r := range t.rows() {
		if !r.at.NoWrites && !isStep[r.index] && r.doubt != notSent {
			add(reference.Read, r.Request, cmp.Or(t.whyNoStep(r), a.Cut.Reason))
		}
	}
	return found
}

// suspectedByReference returns the responses that differ from those of quick reference runs.
func suspectedByReference(h *history.History) []reference.Wrong {
	if runs, _ := reference.RunsOf(h); len(runs) == 0 || runs[0].IsSkipped { // a table is costly
		return nil
	}
	t, err := newTable(&check.Input{History: h, Promises: check.PromisesOf(h)})
	if err != nil {
		return nil
	}
	return t.analyze(true).Wrong
}

// calmReads returns how often the responses to a read were compared with a reference run, if that
// is evidence.
func (t *table) calmReads(name string) (n int) {
	for _, c := range t.calm().Cells {
		if c.Name == name && c.NotCompared == "" && t.whyEmpty(name) == "" {
			n++
		}
	}
	return n
}

// cellsByRequest returns the cells of each request.
func (r *calmResult) cellsByRequest() map[string][]reference.Cell {
	all := map[string][]reference.Cell{}
	for _, c := range r.Cells {
		all[c.Name] = append(all[c.Name], c)
	}
	return all
}

// checked says of each request what was compared. Of one that differs, it says what that took.
func (r *calmResult) checked() api.Checked {
	checked := api.Checked{}
	for name, cells := range r.cellsByRequest() {
		if i := slices.IndexFunc(cells, func(c reference.Cell) bool { return c.Differs }); i >= 0 {
			cells = cells[i : i+1]
		}
		if !slices.ContainsFunc(cells, func(c reference.Cell) bool { return c.NotCompared == "" }) {
			continue
		}
		masks, fields := masksOf(cells), map[string]bool{}
		scope := api.Scope{Rules: r.Rules[name]}
		for _, field := range collect.SortedKeys(masks.Fields()) {
			scope.Rules = scope.Rules.With(api.Rules{Ignore: []api.Path{api.Path(field)}})
		}
		for _, c := range cells {
			for _, at := range c.Compared {
				fields[at.Field()] = true
			}
			if len(c.Captured) > 0 && c.Masks != nil {
				fields[reference.IDField] = true
			}
			if c.Masks == nil && !isLeftOutAnyway(c) {
				scope.Gap = cmp.Or(scope.Gap, c.NotCompared)
			}
		}
		maps.DeleteFunc(fields, func(field string, _ bool) bool { return masks.Hides(field) })
		scope.Fields = collect.SortedKeys(fields)
		checked.Add(class.UnlikeReference, name, scope)
	}
	return checked
}

// isLeftOutAnyway reports whether any run of the plan would have left out such a cell.
func isLeftOutAnyway(c reference.Cell) bool {
	return c.IsGuess || c.NotCompared == changedByFault || c.NotCompared == drifts
}

func masksOf(cells []reference.Cell) api.Masks {
	masks := api.Masks{}
	for _, c := range cells {
		maps.Copy(masks, c.Masks)
	}
	return masks
}

// maxNamed bounds the requests and fields that a summary names for one reason.
const maxNamed = 8

// summary says what was compared, and names all that was not.
func (r *calmResult) summary() string {
	same, all := map[reference.Kind]int{}, map[reference.Kind]int{}
	for _, c := range r.Cells {
		if all[c.Kind]++; c.NotCompared == "" && !c.Differs {
			same[c.Kind]++
		}
	}
	count := func(kind reference.Kind, noun string) string {
		if same[kind] == all[kind] {
			return phrase.Count(all[kind], noun)
		}
		return fmt.Sprintf("%d of %s", same[kind], phrase.Count(all[kind], noun))
	}
	text := fmt.Sprintf("%s and %s as on a calm cluster, in %s", count(reference.Write, "write"),
		count(reference.Read, "read"), phrase.Count(r.Runs, "reference run"))
	left := r.leftOut()
	for _, why := range slices.Sorted(maps.Keys(left)) {
		gap, names := reference.Gap{Reason: why}, collect.Distinct(left[why])
		if why == r.Rest.Reason {
			gap = r.Rest
		}
		if len(names) > maxNamed {
			names = append(names[:maxNamed-1], fmt.Sprintf("%d more", len(names)-maxNamed+1))
		}
		text += "; not compared: " + phrase.List(names) + since(gap)
	}
	return text
}

// leftOut returns, by reason, the requests and the fields that were not always compared.
func (r *calmResult) leftOut() map[api.Reason][]string {
	left, requests := map[api.Reason][]string{}, map[api.Reason]map[string][]string{}
	for name, cells := range r.cellsByRequest() {
		for _, c := range cells {
			if c.Masks == nil {
				left[c.NotCompared] = append(left[c.NotCompared], name)
			}
		}
		for field, why := range masksOf(cells).Fields() {
			if requests[why] == nil {
				requests[why] = map[string][]string{}
			}
			requests[why][field] = append(requests[why][field], name)
		}
	}
	for why, byField := range requests {
		for field, names := range byField {
			if slices.Sort(names); field == "." {
				field = "the body"
			}
			left[why] = append(left[why], fmt.Sprintf("%s (%s)", field, strings.Join(names, ", ")))
		}
	}
	return left
}
