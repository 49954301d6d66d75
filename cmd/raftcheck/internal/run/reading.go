package run

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/catalog"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/importer"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads"
)

// judgeAlternatives checks the history again under the other interpretation of each ambiguity in
// its file. If that changes the verdict, the verdict becomes UNKNOWN. INVALID must also hold when
// all the more lenient interpretations are combined. It returns the interpretation on which the
// final verdict is based, and the ambiguities that affect the verdict.
func judgeAlternatives(
	ctx context.Context, v *check.Verdict, r *importer.Reading, how CheckOptions, run *store.Run,
	tried map[importer.Options]bool,
) (least *importer.Reading, open []string, err error) {
	least = r
	for _, q := range r.Questions {
		if v.Validity == check.Unknown {
			return r, nil, nil
		}
		if !canChange(q, v) || tried[q.Else] {
			continue
		}
		tried[q.Else] = true
		other, err := how.read(run.HistoryPath(), q.Else)
		if err != nil {
			continue // the file cannot be read with this answer
		}
		how := how
		judged, err := judgeReading(ctx, other, &how, run.FS())
		var further []string
		if err == nil && judged.Validity == check.Invalid && (q.Weaker || q.Invalid) {
			other, further, err = judgeAlternatives(ctx, judged, other, how, run, tried)
		}
		if err != nil {
			return nil, nil, err
		}
		switch {
		case judged.Validity != v.Validity:
			for _, text := range append([]string{q.Text + "; " + q.Hint}, further...) {
				if !slices.Contains(open, text) {
					open = append(open, text)
				}
			}
		case q.Weaker && judged.Validity == check.Invalid && least == r:
			*v, least = *judged, other
		}
	}
	if open != nil {
		doubt(v, "the verdict depends on this: "+strings.Join(open, "; "))
	}
	return least, open, nil
}

// canChange reports whether the other answer to a question can change a verdict.
func canChange(q importer.Question, v *check.Verdict) bool {
	return v.Validity == check.Valid && !q.Invalid || v.Validity == check.Invalid && !q.Valid
}

// noteRemarks adds a note for each decision about the file on which the verdict depends.
func noteRemarks(
	ctx context.Context, v *check.Verdict, r *importer.Reading, how CheckOptions, run *store.Run,
) error {
	for _, q := range r.Remarks {
		if !canChange(q, v) {
			continue
		}
		other, err := how.read(run.HistoryPath(), q.Else)
		if err != nil {
			continue // the file cannot be read with this answer
		}
		how := how
		judged, err := judgeReading(ctx, other, &how, run.FS())
		if err != nil {
			return err
		}
		if judged.Validity != v.Validity {
			r.Notes = append(r.Notes, q.Text+"; "+q.Hint)
		}
	}
	return nil
}

// quote adds to each finding the lines of the file that hold its operations.
func quote(v *check.Verdict, r *importer.Reading) error {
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

// Explain writes to how.Explain how the first operations of a history are understood, one on each
// line, and which parts of the file are not understood.
func Explain(path string, how CheckOptions) error {
	const most = 20
	w := how.Explain
	r, err := ReadHistory(path, how)
	if err != nil {
		return err
	}
	lines, err := r.Explain(most)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "%s is read as %s\n", how.name(path), r.Form)
	for _, l := range lines {
		fmt.Fprintln(w, l)
	}
	for _, d := range r.Doubts {
		fmt.Fprintf(w, "not understood: %s\n", d)
	}
	last := ""
	for _, q := range r.Questions { // a question may be listed once for each other answer
		if q.Text != last {
			fmt.Fprintf(w, "open: %s; %s\n", q.Text, q.Hint)
		}
		last = q.Text
	}
	return nil
}

// CheckOptions controls how a history is read and checked. If only Catalog and Limit are set, the history
// gets the same checks as in its run.
type CheckOptions struct {
	// Catalog has the workload whose checkers check the history.
	Catalog catalog.Catalog
	// Limit is the time for the checkers.
	Limit time.Duration
	// Model names a model whose checkers replace those of the workload.
	Model string
	// Consistency is the isolation level for a model of transactions; empty for strict
	// serializability.
	Consistency string
	// Reads is what the store promises about reads; empty for what the history says.
	Reads sut.Reads
	// Refused treats a cas of Jepsen that is :fail without an :error as having found a value other
	// than the expected value.
	Refused bool
	// Keyed says whether the values of another tool's history are [key value].
	Keyed string // "auto" (or empty), "yes" or "no"
	// Initial has the initial values of objects, in JSON; empty if objects start absent or empty.
	Initial string
	// Map says what the fields of the file mean, see [importer.Options].
	Map string
	// ChosenFile is the file that was chosen because the user named a directory.
	ChosenFile string
	// Files are the files of a history that has several. They replace the file of the run.
	Files []string
	// Explain receives how the first operations were understood; nil for no explanation, see
	// [Explain].
	Explain io.Writer

	paced     bool // spread made-up times, so that people can read them; see [importer.Options]
	suggested bool // Model was inferred from the functions in the history; the user named none
}

// ReadHistory reads a history, whatever tool wrote it.
func ReadHistory(path string, how CheckOptions) (*importer.Reading, error) {
	keyed, ok := map[string]importer.Choice{"": importer.Auto, "auto": importer.Auto,
		"yes": importer.Yes, "no": importer.No}[how.Keyed]
	if !ok {
		return nil, exit.WithHint(fmt.Errorf("--keyed %s: want auto, yes or no", how.Keyed),
			"raftcheck check --help")
	}
	if err := how.Reads.Validate(); err != nil {
		return nil, fmt.Errorf("--reads %w", err)
	}
	r, err := how.read(path, importer.Options{Model: how.Model, Keyed: keyed, Reads: how.staleReads(),
		Refused: how.Refused, Map: how.Map, Paced: how.paced, Initial: how.Initial})
	if err != nil {
		return nil, err
	}
	if h := r.History; h != nil && h.Header.Imported {
		h.Header.Planted = noticeIn(path)
	}
	if how.ChosenFile != "" {
		r.Notes = append([]string{"read " + how.ChosenFile}, r.Notes...)
	}
	return r, nil
}

// read reads the files of the history, or the file at path if there is only one.
func (how CheckOptions) read(path string, opts importer.Options) (*importer.Reading, error) {
	if len(how.Files) > 0 {
		return importer.ReadFiles(how.Files, opts)
	}
	return importer.ReadFile(path, opts)
}

// name returns a name for the history whose first file is first.
func (how CheckOptions) name(first string) string {
	if len(how.Files) > 1 {
		return fmt.Sprintf("%s and %d more", first, len(how.Files)-1)
	}
	return first
}

// addInitialValues gives the objects of a history the initial values in how.
func addInitialValues(r *importer.Reading, how CheckOptions) error {
	if how.Initial == "" {
		return nil
	}
	with, err := workloads.WithInitial(r.History, how.modelOf(&r.History.Header), how.Initial)
	if err != nil {
		return exit.WithHint(err, `--initial 0, or --initial '{"x":0,"y":1}' for single keys`)
	}
	r.History = with
	return nil
}
