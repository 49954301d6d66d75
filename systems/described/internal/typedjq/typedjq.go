// Package typedjq evaluates the jq expressions in the promises of a system file.
//
// Plain jq orders any two values: null is below every number, and every text is above. But the JSON
// of protobuf quotes 64-bit numbers and leaves out zeros, and a misspelled path is null too. So:
//
//  1. A number in quotes is a number wherever it is compared, sorted or calculated with.
//  2. To order null, or values of different types, has no result. The expression is then evaluated
//     with each result that the comparison might have, and only what all of them agree on counts.
//     So a null neither breaks a condition, nor hides another value that does.
//  3. Each place that uses a value reports whether it had one, which exposes a wrong path.
package typedjq

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/itchyny/gojq"
)

// Program is a compiled expression. It may be used concurrently.
type Program struct {
	code  *gojq.Code
	sites []site // the first is the whole expression
}

// Compile compiles an expression. The names of variables begin with $. With joinsTexts, + keeps the
// meaning that it has in jq, so that it joins numbers in quotes.
func Compile(source string, variables []string, joinsTexts bool) (*Program, error) {
	query, err := gojq.Parse(source)
	if err != nil {
		return nil, err
	}
	if _, err := gojq.Compile(query, gojq.WithVariables(variables)); err != nil {
		return nil, err // it quotes only what the user wrote
	}
	w := rewriter{sites: []site{{operands: []string{source}}}, joinsTexts: joinsTexts}
	w.rewrite(query)
	code, err := gojq.Compile(query, append(functions(),
		gojq.WithVariables(append([]string{"$_run"}, variables...)))...)
	return &Program{code, w.sites}, err
}

// Test evaluates a condition. holds is nil if it has no result.
//
// gaps has an entry for each place in the condition that was reached. It is "" if the place had a
// value, and otherwise a text such as ".stock was null". If the condition is false, gaps has only
// the places at which jq took null for an empty value, since the others made no difference.
func (p *Program) Test(
	ctx context.Context, doc any, variables []any,
) (holds *bool, gaps map[int]string, _ error) {
	r := p.newRun()
	outcomes, err := r.outcomes(ctx, doc, variables)
	broken, kept := 0, 0
	for _, values := range outcomes {
		for _, v := range values {
			if _, isBool := v.(bool); !isBool && v != nil {
				return nil, nil, fmt.Errorf("got %s, want true or false", gojq.Preview(v))
			}
			r.use(0, v)
		}
		if slices.Contains(values, false) {
			broken++
		} else if slices.Contains(values, true) {
			kept++
		}
	}
	hasGap := slices.ContainsFunc(slices.Collect(maps.Values(r.gaps)),
		func(gap string) bool { return gap != "" })
	switch {
	case broken > 0 && broken == len(outcomes):
		maps.DeleteFunc(r.gaps, func(at int, gap string) bool { return gap != "" && !r.assumed[at] })
		holds = new(false)
	case kept > 0 && (kept == len(outcomes) || !hasGap):
		holds = new(true)
	}
	return holds, r.gaps, err
}

// Values returns the values that an expression certainly selects.
func (p *Program) Values(ctx context.Context, doc any, variables []any) ([]any, error) {
	outcomes, err := p.newRun().outcomes(ctx, doc, variables)
	if err != nil {
		return nil, err
	}
	values := slices.DeleteFunc(outcomes[0], isMissing)
	for _, others := range outcomes[1:] {
		left := map[string]int{}
		for _, v := range others {
			left[marshal(v)]++
		}
		values = slices.DeleteFunc(values, func(v any) bool {
			left[marshal(v)]--
			return left[marshal(v)] < 0
		})
	}
	return values, nil
}

// run is the state of the evaluations for one document.
type run struct {
	*Program
	gaps    map[int]string // by site; see [Program.Test]
	assumed map[int]bool   // the sites at which null stood for an empty value

	// choices has the results of the open questions in the current evaluation, in the order in which
	// it asks them. asked has their indexes.
	choices []bool
	asked   map[question]int
	isVoid  bool // no choice can give the current evaluation a result
}

// question is a comparison without a result. The values of one site share a question, except that
// those for which zero in place of null would make it true are apart from the others.
type question struct {
	site   int
	ifZero bool
}

func (p *Program) newRun() *run {
	return &run{Program: p, gaps: map[int]string{}, assumed: map[int]bool{}}
}

// An expression that exceeds one of these bounds fails.
const maxOutcomes, maxOutputs = 256, 1_000_000

// outcomes returns the outputs for each combination of choices. An error ends only one evaluation,
// whose outputs so far remain.
func (r *run) outcomes(ctx context.Context, doc any, variables []any) (all [][]any, err error) {
	for len(all) < maxOutcomes {
		r.asked, r.isVoid = map[question]int{}, false
		values, failure := collectOutputs(
			r.code.RunWithContext(ctx, doc, append([]any{r}, variables...)...))
		if r.isVoid {
			values = nil
		} else if failure != nil {
			err = failure
		}
		all = append(all, values)
		for len(r.choices) > 0 && r.choices[len(r.choices)-1] {
			r.choices = r.choices[:len(r.choices)-1]
		}
		if len(r.choices) == 0 {
			return all, err
		}
		r.choices[len(r.choices)-1] = true
	}
	return nil, errors.New("too many of its comparisons have no result; use // to replace null")
}

func collectOutputs(outputs gojq.Iter) (values []any, _ error) {
	for v, ok := outputs.Next(); ok; v, ok = outputs.Next() {
		if err, failed := v.(error); failed {
			return values, err
		}
		if values = append(values, v); len(values) > maxOutputs {
			return values, fmt.Errorf("it gives more than %d values", maxOutputs)
		}
	}
	return values, nil
}

// choose returns the result of an open question in the current evaluation.
func (r *run) choose(q question) bool {
	if _, wasAsked := r.asked[q]; !wasAsked {
		r.asked[q] = len(r.asked)
	}
	if r.asked[q] == len(r.choices) {
		r.choices = append(r.choices, false)
	}
	return r.choices[r.asked[q]]
}

// use records whether a site had its operands, and reports that.
func (r *run) use(at int, operands ...any) bool {
	i := slices.IndexFunc(operands, isMissing)
	if i < 0 {
		r.gaps[at] = ""
	} else {
		r.addGap(at, r.sites[at].operands[i]+" was null")
	}
	return i < 0
}

func (r *run) addGap(at int, text string) {
	if _, wasReached := r.gaps[at]; !wasReached {
		r.gaps[at] = text
	}
}
