package runreport

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// WriteJUnit writes the property table for a CI server, with one test case for each promise, and
// one for each failure if there are several.
//
// Unknown results and failures of the harness are errors, never passes. The last case is the
// overall verdict, so that a run without any row cannot look successful either.
//
// The class name of the cases depends only on the settings of the run. A CI server can therefore
// track a case from night to night, and can distinguish several runs within one job.
func (r *Report) WriteJUnit(w io.Writer) error {
	s := render.JUnitSuite{
		Name: "raftcheck." + cmp.Or(r.Run.Workload, "run") + render.Prefixed(".", r.Run.System) +
			render.Prefixed(".", r.Run.Test), Time: render.Seconds(r.Figures.measuredDuration()),
		Properties: render.OmitEmpty([]render.Fact{
			{"planted", r.Planted},
			{"seed", fmt.Sprint(r.Run.Seed)}, {"run", r.Run.ID}, {"system", r.Run.System},
			{"faults", strings.Join(r.Run.Faults, ",")}, {"image", r.Run.Image}, {"repeat", r.Run.Repeat},
		}),
	}
	// In a positive control, raftcheck injected the misbehaviour on purpose. CI servers rarely show
	// the property "planted", so the messages repeat the notice.
	notice := ""
	if r.Planted != "" {
		s.Name, notice = "control."+s.Name, r.Planted+". "
	}
	if !r.Run.Started.IsZero() {
		s.Timestamp = r.Run.Started.UTC().Format("2006-01-02T15:04:05")
	}
	if r.Unhealed != "" {
		s.Add(render.NewCase(s.Name, "heal", failure.Failed, "harness", r.Failure, r.Unhealed))
	}
	findings := r.findings()
	for _, res := range r.Properties {
		outcome, kind := failure.Outcome(res.Validity.String()), res.Validity.String()
		if res.Validity == check.NotObservable {
			outcome = failure.Known // a skipped case
		}
		message, body := junitTexts(res, findings)
		c := render.NewCase(s.Name, cmp.Or(res.Property, res.Checker), outcome, kind,
			notice+message, body)
		c.Out = res.Summary
		s.Add(c)
	}
	if failures := r.shownFailures(); len(failures) > 1 { // they may have broken the same promise
		for _, f := range failures {
			outcome := failure.Invalid
			if f.Known != "" {
				outcome = failure.Known
			}
			s.Add(render.NewCase(s.Name, "failure: "+f.leads.Name.String(), outcome, string(outcome),
				notice+f.titledSummary(), strings.Join(f.lines(), "\n")))
		}
	}
	o := OutcomeOf(r)
	c := render.NewCase(s.Name, "verdict", o, string(o), notice+cmp.Or(r.Headline, r.Why), "")
	if o == failure.Failed {
		c = render.NewCase(s.Name, "verdict", o, "harness", r.Failure, "")
	}
	c.Out = cmp.Or(r.replayCommand(), r.Run.Repeat)
	s.Add(c)
	return render.WriteJUnit(w, s)
}

// junitTexts returns the message and the body of a row's case, given the findings of the run.
func junitTexts(row check.Result, all []finding) (message, body string) {
	texts := []string{""}
	for _, f := range all {
		if f.breaksPromise && f.checker == row.Checker && f.property == row.Property {
			message = cmp.Or(message, f.titledSummary())
			texts = append(texts, f.Title+". "+f.Text)
		}
	}
	if message == "" {
		for _, f := range row.Findings {
			texts = append(texts, f.Text)
		}
	}
	return cmp.Or(message, row.Reason), strings.Join(texts, "\n") + "\n"
}
