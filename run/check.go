package run

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run/apicheck"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/internal/standbycheck"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/former"
	"github.com/raftcheck/raftcheck/workloads"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// CheckedRun is a run with its verdict.
type CheckedRun struct {
	Run     *store.Run
	History *history.History
	Verdict *check.Verdict
	// Evidence has the failures of the run, with the known issues applied. Its findings refer to the
	// history as it was recorded.
	Evidence failure.Run
	// Model names the model whose checkers were used. It is empty if the workload's checkers were
	// used.
	Model string
	// Notes say how a history of another tool was read.
	Notes []string

	name string // of the run, or of the files
	// recheckCommand checks the history again, with the same options.
	recheckCommand string
	known          KnownIssues // may be nil
	catalog        catalog.Catalog
	// keptReads is a weaker promise about reads that an invalid history does keep, or "".
	keptReads sut.Reads
	unsetKeys []string // see [explainByUnsetKeys]
	recorded  recording

	// The remaining fields are set only for a run that this process has just made.
	interrupted bool
	failure     string            // the error of the harness, or ""
	unhealed    string            // see [UnhealedNotice]
	versions    map[string]string // of the programs that took part, except raftcheck
}

// Check reads a run back from disk and checks it. A history of another tool is checked once for
// each way in which it can be read.
func Check(ctx context.Context, run *store.Run, opts CheckOptions) (*CheckedRun, error) {
	limitMemory()
	opts.spreadTimes = true
	given := opts // before the checks choose a model
	r, err := ReadHistory(run.HistoryPath(), opts)
	if err != nil {
		return nil, err
	}
	original := r.History
	v, err := checkReading(ctx, r, &opts, run.FS())
	if err != nil {
		return nil, err
	}
	if r, _, err = checkAlternatives(ctx, v, r, opts, run, map[importer.Options]bool{}); err != nil {
		return nil, err
	}
	if err := addDecisiveRemarks(ctx, v, r, opts, run); err != nil {
		return nil, err
	}
	if v.Validity == check.Unknown { // guessed initial values must not appear in the report
		r.History = original
		r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool {
			return strings.HasPrefix(note, invalidEvenIfPrefix)
		})
	}
	if err := addSourceLines(v, r); err != nil {
		return nil, err
	}
	v.Planted = original.Header.Planted
	checked := &CheckedRun{Run: run, History: r.History, Verdict: v, Model: opts.Model, Notes: r.Notes,
		name: opts.name(run.ID()), catalog: opts.Catalog, known: opts.Known}
	checked.recheckCommand = given.checkCommand(checked.path())
	if r.History.Header.Imported {
		checked.keptReads = strongestReadsKeptByImport(ctx, original, v, opts)
		v.Notes = r.Notes
	} else {
		checked.keptReads = strongestReadsKept(ctx, r.History, v, run.FS(), opts)
		checked.unsetKeys = explainByUnsetKeys(ctx, r.History, v)
	}
	recorded := &checked.recorded
	if recorded.history, recorded.position, err = r.Recorded(); err != nil {
		return nil, err
	}
	translated := *v
	translated.Results = recorded.translateResults(r.History, v.Results)
	checked.Evidence = Evaluate(recorded.history, translated, run.FS(), opts.Known)
	return checked, nil
}

// checkReading checks one interpretation of a history file. If the history names no model, it
// infers a model from the functions of the operations, and records the choice in opts.
func checkReading(
	ctx context.Context, r *importer.Reading, opts *CheckOptions, dir fs.FS,
) (*check.Verdict, error) {
	if header := &r.History.Header; header.Workload == "" && header.Model == "" {
		switch suggested := opts.modelForReads(models.Suggest(r.History)); {
		case suggested == "" || suggested == opts.Model: // there is no better model
		case opts.Model == "":
			opts.Model, opts.modelInferred = suggested, true
			r.Notes = append(r.Notes, "checked as "+suggested+", based on the operations in the "+
				"history; use --model to choose another model")
			if opts.Reads == "" && strings.HasPrefix(suggested, eventualPrefix) {
				r.Notes = append(r.Notes, "the file marks final reads, so the other reads may be stale; "+
					"--reads linearizable forbids that")
			}
		case suggested == "etcd": // only this model knows the function of etcd's requests
			r.Notes = append(r.Notes, "checked as etcd, a model that includes "+
				"everything that "+opts.Model+" promises")
			opts.Model = suggested
		}
	}
	if err := applyReads(&r.History.Header, opts); err != nil {
		return nil, err
	}
	if opts.Consistency != "" {
		opts.Model = parseModelName(opts.modelOf(&r.History.Header)).withLevel(opts.Consistency)
		opts.Consistency = "" // it is in the name of the model now
	}
	if err := addInitialValues(r, *opts); err != nil {
		return nil, err
	}
	v, err := checkHistory(ctx, r.History, opts.Model, dir, opts)
	if err != nil {
		return nil, err
	}
	if why := r.Unclear(v.Validity == check.Valid, v.Validity == check.Invalid); why != "" {
		markUnknown(v, why)
	}
	if why := opts.whyReadsUncheckable(&r.History.Header); why != "" && v.Validity == check.Valid {
		markUnknown(v, why)
	}
	if v.Validity == check.Invalid {
		err = reviewAssumptions(ctx, v, r, opts)
	}
	return v, err
}

// Report returns the report.
func (c *CheckedRun) Report() *runreport.Report {
	r := runreport.Build(runreport.Input{
		Run: c.describe(), History: c.recorded.history, Evidence: c.Evidence, Why: c.Verdict.Reason,
		Notes: c.Verdict.Notes, KeptReads: string(c.keptReads), UnsetKeys: c.unsetKeys,
		Interrupted: c.interrupted, Failure: c.failure, Unhealed: c.unhealed, Dir: c.Run.FS(),
		Measurements: c.Verdict.Measurements,
	})
	r.Unsynced = describeUnsynced(c.History, r)
	return r
}

// Checkers returns the checkers that checked the run, in the order of their results.
func (c *CheckedRun) Checkers() ([]check.Checker, error) {
	return checkersOf(c.catalog, c.History.Header, c.Model)
}

// checkersOf returns the checkers of a history: those of its workload and those of every run. If a
// model is named, or if the history has no workload because another tool wrote it, it returns only
// the checkers of the model. Otherwise, if the header names a checker, it returns only that one.
func checkersOf(c catalog.Catalog, h history.Header, model string) ([]check.Checker, error) {
	if model != "" || h.Workload == "" {
		m, err := models.ModelNamed(cmp.Or(model, h.Model, workloads.Register{}.Model()))
		if err != nil {
			return nil, err
		}
		return m.Checkers(), nil
	}
	w, err := c.Workload(h.Workload)
	if err != nil {
		return nil, err
	}
	checkers := workloads.CheckersFor(w, sut.Reads(h.Reads))
	// The last checker is the re-execution of the Raft log. The others are inserted before it.
	checkers = slices.Insert(checkers, len(checkers)-1,
		slices.Concat(check.Stock(), check.Traces())...)
	if h.CrashStates {
		checkers = slices.Insert(checkers, len(checkers)-1, check.Checker(check.CrashStates{}))
	}
	if h.Standbys {
		checkers = slices.Insert[[]check.Checker, check.Checker](checkers, len(checkers)-1,
			standbycheck.Convergence{}, standbycheck.Reads{Workload: w})
	}
	if len(h.APIWrites) > 0 {
		checkers = slices.Insert(checkers, len(checkers)-1, apicheck.Checkers(h)...)
	}
	if h.Checker == "" {
		return checkers, nil
	}
	index := slices.IndexFunc(checkers, func(c check.Checker) bool { return c.Name() == h.Checker })
	if index < 0 {
		return nil, fmt.Errorf("the history requires the checker %q, which does not exist", h.Checker)
	}
	return checkers[index : index+1], nil
}

// checkHistory checks a history, by its own model unless another one is named. It uses only the
// history and the run's directory with the nodes' logs, so the verdict does not change over time.
func checkHistory(
	ctx context.Context, h *history.History, model string, dir fs.FS, opts *CheckOptions,
) (*check.Verdict, error) {
	checkers, err := checkersOf(opts.Catalog, h.Header, model)
	if err != nil {
		return nil, err
	}
	in := &check.Input{History: h, Promises: check.PromisesOf(h), Dir: dir}
	ctx, cancel := context.WithTimeout(ctx, opts.Timeout)
	defer cancel()
	v := check.Judge(ctx, in, checkers)
	if model == "" && h.Header.Workload != "" && ctx.Err() == nil {
		v.Measurements = check.Measure(in)
	}
	former.AddClasses(v.Results)
	return v, nil
}

// save writes the verdict, and the report in all formats, to the run directory.
func (c *CheckedRun) save(rep *runreport.Report) error {
	text := func(w io.Writer) error {
		return rep.WriteText(w, runreport.Options{All: true, Timeline: true})
	}
	for _, r := range []struct {
		name  string
		write func(io.Writer) error
	}{
		{store.VerdictFile, c.Verdict.WriteJSON}, {"report.json", rep.WriteJSON}, {"report.txt", text},
		{"report.html", rep.WriteHTML}, {"junit.xml", rep.WriteJUnit}, {"report.md", rep.WriteMarkdown},
	} {
		if err := c.Run.Write(r.name, r.write); err != nil {
			return err
		}
	}
	return nil
}
