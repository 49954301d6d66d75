package run

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/catalog"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/importer"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads"
)

// CheckedRun is a run with its verdict.
type CheckedRun struct {
	Run     *store.Run
	History *history.History
	Verdict *check.Verdict
	// Model is the model whose checkers checked the history; empty if those of the workload did.
	Model string
	// Notes say how a history of another tool was read.
	Notes []string

	name        string // of the run, or of the files
	recheck     string // the command that checks the history of another tool again
	catalog     catalog.Catalog
	keptReads   sut.Reads // see [weakerReads]
	recorded    recording
	interrupted bool
	failure     string
	unhealed    string            // see [UnhealedNotice]
	versions    map[string]string // of the programs that took part, except raftcheck
}

// Check reads a run back from disk and checks it. A history of another tool is checked once for
// each way in which it can be read.
func Check(ctx context.Context, run *store.Run, how CheckOptions) (*CheckedRun, error) {
	limitMemory()
	how.paced = true
	recheck := how.checkCommand(run.HistoryPath()) // before the checks choose a model
	r, err := ReadHistory(run.HistoryPath(), how)
	if err != nil {
		return nil, err
	}
	original := r.History
	v, err := judgeReading(ctx, r, &how, run.FS())
	if err != nil {
		return nil, err
	}
	if r, _, err = judgeAlternatives(ctx, v, r, how, run, map[importer.Options]bool{}); err != nil {
		return nil, err
	}
	if err := noteRemarks(ctx, v, r, how, run); err != nil {
		return nil, err
	}
	if v.Validity == check.Unknown { // initial values that were only tried are not a part of it
		r.History = original
		r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool {
			return strings.HasPrefix(note, evenIf)
		})
	}
	if err := quote(v, r); err != nil {
		return nil, err
	}
	v.Planted = original.Header.Planted
	j := &CheckedRun{Run: run, History: r.History, Verdict: v, Model: how.Model, Notes: r.Notes,
		name: how.name(run.ID()), catalog: how.Catalog}
	if r.History.Header.Imported {
		v.Notes, j.keptReads = r.Notes, weakerReadsOfModel(ctx, original, v, how)
		j.recheck = recheck
	} else {
		j.keptReads = weakerReads(ctx, r.History, v, run.FS(), how)
	}
	j.recorded.history, j.recorded.position, err = r.Recorded()
	return j, err
}

// judgeReading checks a history as it was read. If the history names no model, it chooses one by
// the functions of the operations, and records the choice in how.
func judgeReading(
	ctx context.Context, r *importer.Reading, how *CheckOptions, dir fs.FS,
) (*check.Verdict, error) {
	if header := &r.History.Header; header.Workload == "" && header.Model == "" {
		switch suggested := how.strictEnough(workloads.Suggest(r.History)); {
		case suggested == "" || suggested == how.Model:
		case how.Model == "":
			how.Model, how.suggested = suggested, true
			r.Notes = append(r.Notes, "checked as "+suggested+", based on the operations in the "+
				"history; use --model to choose another model")
			if how.Reads == "" && strings.HasPrefix(suggested, "eventual-") {
				r.Notes = append(r.Notes, "the file marks final reads, so the other reads may be stale; "+
					"--reads linearizable forbids that")
			}
		case suggested == "etcd": // only this model knows the function of etcd's requests
			r.Notes = append(r.Notes, "checked as etcd, a model that includes "+
				"everything that "+how.Model+" promises")
			how.Model = suggested
		}
	}
	if err := applyReads(&r.History.Header, how); err != nil {
		return nil, err
	}
	if how.Consistency != "" {
		how.Model = how.modelOf(&r.History.Header) + "/" + how.Consistency
		how.Consistency = "" // it is in the name of the model now
	}
	if err := addInitialValues(r, *how); err != nil {
		return nil, err
	}
	v, err := judge(ctx, r.History, how.Model, dir, how)
	if err != nil {
		return nil, err
	}
	if why := r.Unclear(v.Validity == check.Valid, v.Validity == check.Invalid); why != "" {
		doubt(v, why)
	}
	if why := how.uncheckedReads(&r.History.Header); why != "" && v.Validity == check.Valid {
		doubt(v, why)
	}
	if v.Validity == check.Invalid {
		err = doubtAssumptions(ctx, v, r, how)
	}
	return v, err
}

// Report returns the report.
func (j *CheckedRun) Report() *report.Report {
	return report.Build(report.Input{
		Run: j.describe(), History: j.recorded.history,
		Verdict: j.Verdict.Validity, Why: j.Verdict.Reason,
		Results: j.recorded.results(j.History, j.Verdict.Results),
		Notes:   j.Verdict.Notes, KeptReads: string(j.keptReads),
		Interrupted: j.interrupted, Failure: j.failure, Unhealed: j.unhealed, Dir: j.Run.FS(),
	})
}

// Checkers returns the checkers that checked the run, in the order of their results.
func (j *CheckedRun) Checkers() ([]check.Checker, error) {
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
	all := workloads.CheckersFor(w, sut.Reads(h.Reads))
	all = slices.Insert(all, len(all)-1, slices.Concat(check.Stock(), check.Traces())...)
	if h.CrashStates {
		all = slices.Insert(all, len(all)-1, check.Checker(check.CrashStates{}))
	}
	if h.Checker == "" {
		return all, nil
	}
	at := slices.IndexFunc(all, func(c check.Checker) bool { return c.Name() == h.Checker })
	if at < 0 {
		return nil, fmt.Errorf("the history requires the checker %q, which does not exist", h.Checker)
	}
	return all[at : at+1], nil
}

// judge checks a history, by its own model unless another one is named. It uses only the history
// and the run's directory with the nodes' logs, so the verdict does not change over time.
func judge(
	ctx context.Context, h *history.History, model string, dir fs.FS, how *CheckOptions,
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
func (j *CheckedRun) save(rep *report.Report) error {
	text := func(w io.Writer) error {
		return rep.WriteText(w, report.Options{All: true, Timeline: true})
	}
	for _, r := range []struct {
		name  string
		write func(io.Writer) error
	}{
		{store.VerdictFile, j.Verdict.WriteJSON}, {"report.json", rep.WriteJSON}, {"report.txt", text},
		{"report.html", rep.WriteHTML}, {"junit.xml", rep.WriteJUnit}, {"report.md", rep.WriteMarkdown},
	} {
		if err := j.Run.Write(r.name, r.write); err != nil {
			return err
		}
	}
	return nil
}
