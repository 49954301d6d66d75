package run

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/importer"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// checkAlternatives checks the history again under the other interpretation of each ambiguity in
// its file. If that changes the verdict, the verdict becomes UNKNOWN. INVALID must also hold when
// all the more lenient interpretations are combined. It updates v in place, and returns the
// interpretation on which v is based and the ambiguities that affect v. triedOptions holds the
// interpretations that have already been checked.
func checkAlternatives(
	ctx context.Context, v *check.Verdict, r *importer.Reading, opts CheckOptions, run *store.Run,
	triedOptions map[importer.Options]bool,
) (basis *importer.Reading, ambiguities []string, err error) {
	basis = r
	for _, q := range r.Questions {
		if v.Validity == check.Unknown {
			return r, nil, nil
		}
		if op, ok := firstWrongOp(v); ok && basis == r {
			q = r.About(q, op)
		}
		if !canChangeVerdict(q, v) || triedOptions[q.Else] {
			continue
		}
		triedOptions[q.Else] = true
		other, err := opts.read(run.HistoryPath(), q.Else)
		if err != nil {
			continue // the file cannot be read with this interpretation
		}
		opts := opts
		otherVerdict, err := checkReading(ctx, other, &opts, run.FS())
		var nestedAmbiguities []string
		if err == nil && otherVerdict.Validity == check.Invalid && (q.Weaker || q.Invalid) {
			other, nestedAmbiguities, err = checkAlternatives(ctx, otherVerdict, other, opts, run,
				triedOptions)
		}
		if err != nil {
			return nil, nil, err
		}
		switch {
		case otherVerdict.Validity != v.Validity:
			for _, text := range append([]string{q.Text + "; " + q.Hint}, nestedAmbiguities...) {
				if !slices.Contains(ambiguities, text) {
					ambiguities = append(ambiguities, text)
				}
			}
		case q.Weaker && otherVerdict.Validity == check.Invalid && basis == r:
			// A violation under the more lenient interpretation is stronger proof, so report that one.
			*v, basis = *otherVerdict, other
		}
	}
	if ambiguities != nil {
		markUnknown(v, "the verdict depends on this: "+strings.Join(ambiguities, "; "))
	}
	return basis, ambiguities, nil
}

// firstWrongOp returns the index of the operation that shows the first violation in v.
func firstWrongOp(v *check.Verdict) (index int64, ok bool) {
	for _, res := range v.Results {
		for _, f := range res.Findings {
			if f.Wrong != nil {
				return f.Wrong.Op, true
			} else if len(f.Ops) > 0 {
				return slices.Max(f.Ops), true
			}
		}
	}
	return 0, false
}

// canChangeVerdict reports whether the other interpretation of the ambiguity q could change v.
// q.Invalid means that q matters only for an INVALID verdict, and q.Valid that it matters only for
// a VALID verdict.
func canChangeVerdict(q importer.Question, v *check.Verdict) bool {
	return v.Validity == check.Valid && !q.Invalid || v.Validity == check.Invalid && !q.Valid
}

// addDecisiveRemarks adds a note to r for each choice that the importer made about the file, if the
// opposite choice would change the verdict.
func addDecisiveRemarks(
	ctx context.Context, v *check.Verdict, r *importer.Reading, opts CheckOptions, run *store.Run,
) error {
	for _, q := range r.Remarks {
		if !canChangeVerdict(q, v) {
			continue
		}
		other, err := opts.read(run.HistoryPath(), q.Else)
		if err != nil {
			continue // the file cannot be read with this interpretation
		}
		opts := opts
		otherVerdict, err := checkReading(ctx, other, &opts, run.FS())
		if err != nil {
			return err
		}
		if otherVerdict.Validity != v.Validity {
			r.Notes = append(r.Notes, q.Text+"; "+q.Hint)
		}
	}
	return nil
}

// addSourceLines adds to each finding the lines of the file that hold its operations.
func addSourceLines(v *check.Verdict, r *importer.Reading) error {
	for i := range v.Results {
		for k := range v.Results[i].Findings {
			f := &v.Results[i].Findings[k]
			var err error
			if f.Source, err = r.Quote(f.Ops); err != nil {
				return err
			}
		}
	}
	return nil
}

// Explain writes to opts.Explain how the first operations of a history are understood, one on each
// line, and which parts of the file are not understood.
func Explain(path string, opts CheckOptions) error {
	const maxOperations = 20
	w := opts.Explain
	r, err := ReadHistory(path, opts)
	if err != nil {
		return err
	}
	lines, err := r.Explain(maxOperations)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "%s is read as %s\n", opts.name(path), r.Form)
	for _, l := range lines {
		fmt.Fprintln(w, l)
	}
	for _, d := range r.Doubts {
		fmt.Fprintf(w, "not understood: %s\n", d)
	}
	previousText := ""
	for _, q := range r.Questions { // a question may be listed once for each other interpretation
		if q.Text != previousText {
			fmt.Fprintf(w, "open: %s; %s\n", q.Text, q.Hint)
		}
		previousText = q.Text
	}
	return nil
}

// CheckOptions controls how a history is read and checked. If only Catalog and Timeout are set, the
// history gets the same checks as in its run.
type CheckOptions struct {
	// Catalog has the workload whose checkers check the history.
	Catalog catalog.Catalog
	// Known are the known issues for the report; it may be nil. They do not change the verdict.
	Known KnownIssues
	// Timeout is the time for the checkers.
	Timeout time.Duration
	// Model names a model whose checkers replace those of the workload.
	Model string
	// Consistency is the isolation level for a model of transactions; empty for strict
	// serializability.
	Consistency string
	// Reads is what the store promises about reads; empty for what the history says.
	Reads sut.Reads
	// FailedCASIsMismatch treats a cas of Jepsen that is :fail without an :error as having found a
	// value other than the expected value.
	FailedCASIsMismatch bool
	// Keyed says whether the values of another tool's history are [key value].
	Keyed string // "auto" (or empty), "yes" or "no"
	// InitialValues has the initial values of objects, in JSON; empty if objects start absent or
	// empty.
	InitialValues string
	// FieldMap says what the fields of the file mean, see [importer.Options].
	FieldMap string
	// ChosenFile is the file that was chosen because the user named a directory.
	ChosenFile string
	// Files are the files of a history that has several. They replace the file of the run.
	Files []string
	// Explain receives how the first operations were understood; nil for no explanation, see
	// [Explain].
	Explain io.Writer
	// OnlyProvedOrder is for a history that is saved without its ambiguities; see [importer.Options].
	OnlyProvedOrder bool

	// spreadTimes spreads out the times that the importer invents for a history without times, so that
	// reports are readable.
	spreadTimes bool
	// modelInferred is set if the user named no model, and Model was inferred from the history.
	modelInferred bool
}

// ReadHistory reads a history, whatever tool wrote it.
func ReadHistory(path string, opts CheckOptions) (*importer.Reading, error) {
	keyed, ok := map[string]importer.Choice{"": importer.Auto, "auto": importer.Auto,
		"yes": importer.Yes, "no": importer.No}[opts.Keyed]
	if !ok {
		return nil, exit.WithHint(fmt.Errorf("--keyed %s: want auto, yes or no", opts.Keyed),
			"raftcheck check --help")
	}
	if err := opts.Reads.Validate(); err != nil {
		return nil, fmt.Errorf("--reads %w", err)
	}
	_, level, _ := strings.Cut(opts.Model, "/")
	r, err := opts.read(path, importer.Options{Model: opts.Model, Keyed: keyed,
		Reads: opts.staleReads(), Refused: opts.FailedCASIsMismatch, Map: opts.FieldMap,
		Sessions: txn.Consistency(cmp.Or(opts.Consistency, level)).IsStrongSession(),
		Paced:    opts.spreadTimes,
		Initial:  opts.InitialValues, OnlyProvedOrder: opts.OnlyProvedOrder})
	if err != nil {
		return nil, err
	}
	if h := r.History; h != nil && h.Header.Imported {
		h.Header.Planted = noticeIn(path)
	}
	if opts.ChosenFile != "" {
		r.Notes = append([]string{"read " + opts.ChosenFile}, r.Notes...)
	}
	return r, nil
}

// read reads the files of the history, or the file at path if there is only one.
func (opts CheckOptions) read(path string, importOpts importer.Options) (*importer.Reading, error) {
	if len(opts.Files) > 0 {
		return importer.ReadFiles(opts.Files, importOpts)
	}
	return importer.ReadFile(path, importOpts)
}

// name returns a name for the history whose first file is first.
func (opts CheckOptions) name(first string) string {
	if len(opts.Files) > 1 {
		return fmt.Sprintf("%s and %d more", first, len(opts.Files)-1)
	}
	return first
}

// addInitialValues gives the objects of a history the initial values in opts.InitialValues.
func addInitialValues(r *importer.Reading, opts CheckOptions) error {
	if opts.InitialValues == "" {
		return nil
	}
	initialized, err := models.WithInitial(r.History, opts.modelOf(&r.History.Header),
		opts.InitialValues)
	if err != nil {
		return exit.WithHint(err, `--initial 0, or --initial '{"x":0,"y":1}' for single keys`)
	}
	r.History = initialized
	return nil
}
