package run

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/importer"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/workloads"
)

// Judged is a run with its verdict.
type Judged struct {
	Run     *store.Run
	History *history.History
	Verdict *check.Verdict
	// Model is what judged in place of the workload's checkers; empty if they did.
	Model string
	// Notes say how a history of another tool was read.
	Notes []string

	name        string // of the run, or of the files
	catalog     catalog.Catalog
	interrupted bool
	failure     string
	versions    map[string]string // other than that of raftcheck
}

// Judge reads a run back from disk and judges it. A history of another tool is judged once for each
// way in which it can be read.
func Judge(ctx context.Context, run *store.Run, how How) (*Judged, error) {
	bound()
	how.paced = true
	r, err := ReadHistory(run.HistoryPath(), how)
	if err != nil {
		return nil, err
	}
	told := r.History
	v, err := judgeReading(ctx, r, &how, run.FS())
	if err != nil {
		return nil, err
	}
	if r, _, err = judgeOtherwise(ctx, v, r, how, run, map[importer.Options]bool{}); err != nil {
		return nil, err
	}
	if v.Validity == check.Unknown { // what was tried to explain it proves nothing
		r.History = told
		r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool {
			return strings.HasPrefix(note, evenIf)
		})
	}
	if err := quote(v, r); err != nil {
		return nil, err
	}
	if r.History.Header.Imported {
		v.Notes = r.Notes
	}
	return &Judged{catalog: how.Catalog,
		Run: run, History: r.History, Verdict: v, Model: how.Model, Notes: r.Notes,
		name: how.name(run.ID())}, nil
}

// judgeReading judges a history as it was read. It notes the model that it suggests in how.
func judgeReading(
	ctx context.Context, r *importer.Reading, how *How, dir fs.FS,
) (*check.Verdict, error) {
	if header := &r.History.Header; header.Workload == "" && header.Model == "" {
		switch suggested := workloads.Suggest(r.History); {
		case suggested == "" || suggested == how.Model:
		case how.Model == "":
			how.Model, how.suggested = suggested, true
			r.Notes = append(r.Notes, "judged as "+suggested+", by its functions; --model names another")
		case suggested == "etcd": // no other model has its function
			r.Notes = append(r.Notes, "judged as etcd, which keeps all that "+how.Model+" promises")
			how.Model = suggested
		}
	}
	if how.Consistency != "" {
		how.Model = cmp.Or(how.Model, r.History.Header.Model, workloads.Register{}.Model()) + "/" +
			how.Consistency
		how.Consistency = "" // it is in the name of the model now
	}
	if err := begin(r, *how); err != nil {
		return nil, err
	}
	v, err := judge(ctx, r.History, how.Model, dir, how)
	if err != nil {
		return nil, err
	}
	if why := r.Unclear(v.Validity == check.Valid, v.Validity == check.Invalid); why != "" {
		doubt(v, why)
	}
	if v.Validity == check.Invalid {
		err = doubtAssumptions(ctx, v, r, how)
	}
	return v, err
}

// doubtAssumptions withdraws an INVALID that depends on what the history does not say: what objects
// held at first, or a promise that the store may not have given. If the weakest promise is broken
// too, v becomes the verdict on that one. --initial says what was there, and --model what is
// promised, unless the file marks final reads.
func doubtAssumptions(
	ctx context.Context, v *check.Verdict, r *importer.Reading, how *How,
) (err error) {
	header := &r.History.Header
	strict := cmp.Or(how.Model, header.Model, workloads.Register{}.Model())
	promises := []workloads.Promise{{Model: strict}}
	if how.suggested || header.FinalReads {
		promises = append(promises, workloads.Weaker(strict)...)
	}
	weakest, ours := v, header.Workload != "" || header.Checker != ""
	var begun *begunWith
	for i, p := range promises {
		if i > 0 {
			if weakest, err = judge(ctx, r.History, p.Model, nil, how); err != nil {
				return err
			}
		}
		initial, then := "", ""
		if weakest.Validity == check.Invalid && how.Initial == "" && !ours {
			if initial, then, begun, err = explainingInitial(ctx, r, p.Model, how); err != nil {
				return err
			}
		}
		switch {
		case initial != "" && i == 0:
			doubt(v, fmt.Sprintf("values were found before anybody wrote them: it is %s if they were "+
				"there at first (--initial '%.200s'), and invalid if nothing was (--initial null)", then,
				initial))
			return nil
		case initial != "":
			doubt(v, fmt.Sprintf("values were found before anybody wrote them: it is %s if they were "+
				"there at first, and if %s (--model %s --initial '%.200s')", then, p.If, p.Model, initial))
			return nil
		case weakest.Validity != check.Invalid:
			doubt(v, fmt.Sprintf("what the store promises is not known: --model %s if %s; the history is "+
				"invalid if not (--model %s)", p.Model, p.If, strict))
			return nil
		}
	}
	if p := promises[len(promises)-1]; len(promises) > 1 {
		r.Notes = append(r.Notes, fmt.Sprintf(evenIf+" %s (%s)", p.If, p.Model))
		*v, how.Model = *weakest, p.Model
	}
	if begun != nil { // what proves more than a value that nobody wrote
		*v, r.History = *begun.verdict, begun.history
	}
	return nil
}

// begunWith is an invalid history with initial values that do not explain it, and its verdict.
type begunWith struct {
	history *history.History
	verdict *check.Verdict
}

// evenIf begins notes on what does not explain an INVALID.
const evenIf = "it is invalid even if"

// explainingInitial returns what the objects of an invalid history may have held at first, so that
// it is not known to be invalid; then says what it is in that case. If it is invalid whatever the
// objects held, it returns "" and the history with the last values that were tried, and notes why.
func explainingInitial(
	ctx context.Context, r *importer.Reading, model string, how *How,
) (initial, then string, last *begunWith, err error) {
	ctx, cancel := context.WithTimeout(ctx, how.Limit)
	defer cancel()
	var impossible map[string]bool // the keys that no initial value has explained so far
	note := ""
	for i, initial := range workloads.Initials(r.History, model) {
		with, err := workloads.WithInitial(r.History, model, initial)
		if err != nil {
			return "", "", nil, err
		}
		v, err := judge(ctx, with, model, nil, how)
		switch {
		case err != nil:
			return "", "", nil, err
		case v.Validity == check.Valid:
			return initial, "valid", nil, nil
		case v.Validity != check.Invalid:
			return initial, "undecided (" + v.Reason + ")", nil, nil
		}
		if last = nil; i == 0 { // later ones may explain what the first does not
			last = &begunWith{with, v}
		}
		note = fmt.Sprintf(evenIf+" what was found had been there at first (--initial "+
			"'%.200s'): %s", initial, v.Reason)
		still := map[string]bool{}
		for _, res := range v.Results {
			for _, f := range res.Findings {
				if i == 0 || impossible[f.Key] {
					still[f.Key] = true
				}
			}
		}
		if impossible = still; len(still) == 0 {
			return initial, "perhaps valid, with different values for different keys,", nil, nil
		}
	}
	if note != "" {
		r.Notes = append(r.Notes, note)
	}
	return "", "", last, nil
}

// doubt withdraws a verdict that depends on something unknown.
func doubt(v *check.Verdict, why string) {
	v.Validity, v.Reason = check.Unknown, why
	for i := range v.Results {
		if r := &v.Results[i]; r.Validity != check.NotObservable {
			r.Validity, r.Reason, r.Findings = check.Unknown, why, nil
		}
	}
}

// Report returns the report.
func (j *Judged) Report() *report.Report {
	return report.Build(report.Input{
		Run: j.describe(), History: j.History,
		Verdict: j.Verdict.Validity, Why: j.Verdict.Reason, Results: j.Verdict.Results,
		Notes:       j.Verdict.Notes,
		Interrupted: j.interrupted, Failure: j.failure, Dir: j.Run.FS(),
	})
}

// Checkers returns the checkers that judged the run, in the order of their results.
func (j *Judged) Checkers() ([]check.Checker, error) {
	return checkersOf(j.catalog, j.History.Header, j.Model)
}

// checkersOf returns the checkers of a history: those of its workload and those of every run. If
// the history has no workload, since another tool wrote it, or if a model is named, only the
// checkers of the model are used.
func checkersOf(c catalog.Catalog, h history.Header, model string) ([]check.Checker, error) {
	if model != "" || h.Workload == "" {
		m, err := workloads.ModelNamed(cmp.Or(model, h.Model, workloads.Register{}.Model()))
		if err != nil {
			return nil, err
		}
		return m.Checkers(), nil
	}
	w, err := c.Workload(h.Workload)
	if err != nil {
		return nil, err
	}
	all := slices.Concat(w.Checkers(), check.Stock(), check.Traces(),
		[]check.Checker{check.Reexecution(w.Deeds)})
	if h.Checker == "" {
		return all, nil
	}
	at := slices.IndexFunc(all, func(c check.Checker) bool { return c.Name() == h.Checker })
	if at < 0 {
		return nil, fmt.Errorf("the history is only for the checker %q, which does not exist", h.Checker)
	}
	return all[at : at+1], nil
}

// judge judges a history, by its own model unless another one is named. It uses only the history
// and the run's directory with the nodes' logs, so the verdict does not change over time.
func judge(
	ctx context.Context, h *history.History, model string, dir fs.FS, how *How,
) (*check.Verdict, error) {
	checkers, err := checkersOf(how.Catalog, h.Header, model)
	if err != nil {
		return nil, err
	}
	in := &check.Input{History: h, Promises: check.PromisesOf(h), Dir: dir}
	ctx, cancel := context.WithTimeout(ctx, how.Limit)
	defer cancel()
	return check.Judge(ctx, in, checkers), nil
}

// save writes the verdict, and the report in all formats, to the run directory.
func (j *Judged) save(rep *report.Report) error {
	text := func(w io.Writer) error {
		return rep.WriteText(w, report.Options{All: true, Timeline: true})
	}
	for _, r := range []struct {
		name  string
		write func(io.Writer) error
	}{
		{store.VerdictFile, j.Verdict.WriteJSON}, {"report.json", rep.WriteJSON}, {"report.txt", text},
		{"report.html", rep.WriteHTML}, {"junit.xml", rep.WriteJUnit},
	} {
		if err := j.Run.Write(r.name, r.write); err != nil {
			return err
		}
	}
	return nil
}
