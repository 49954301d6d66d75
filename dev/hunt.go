package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/dev/internal/mutants"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/scratch"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// huntOptions are the options of [huntMutants].
type huntOptions struct {
	System   string // the built-in adapter of raftnode, or a file that describes raftnode
	Runtime  string
	Results  string        // file with the finished searches
	Budget   time.Duration // time limit for each search
	Searches int           // for each bug
	Jobs     int           // clusters at once
	Seed     uint64        // of the first search for a bug
}

// hunter is the state of [huntMutants].
type hunter struct {
	huntOptions
	env run.Env
	// system identifies the description of the node: its name, and the digest of its file.
	system string
	// searcher is the [ownDigest].
	searcher string

	saved    []searchResult // the searches in the file of results
	finished []searchResult // the searches of this hunt, including reused searches
}

// searchResult is a search for a mutant's bug, with its result.
type searchResult struct {
	Mutant string `json:"mutant"`
	// Build identifies the build of the node, and Raftcheck that of the program that searched.
	// Other builds may have another result.
	Build     string        `json:"build"`
	Raftcheck string        `json:"raftcheck"`
	System    string        `json:"system"` // see [hunter.system]
	Seed      uint64        `json:"seed"`
	Budget    time.Duration `json:"budget_ns"`
	Jobs      int           `json:"jobs"`
	// Found names the failure that revealed the bug, and Took is the time until then. If the search
	// did not find the bug, Found is empty and Took is the budget.
	Found cause.ID      `json:"found,omitzero"`
	Took  time.Duration `json:"took_ns"`
}

// sameParameters reports whether two searches have the same parameters, whatever their results.
func (s searchResult) sameParameters(o searchResult) bool {
	s.Found, s.Took, o.Found, o.Took = cause.ID{}, 0, cause.ID{}, 0
	return s == o
}

// huntMutants searches for each named bug, or for every bug if there are no names, and prints a
// table of the results. It skips the searches that opts.Results already has. The error carries the
// exit code.
func huntMutants(ctx context.Context, env run.Env, names []string, opts huntOptions) error {
	h := &hunter{huntOptions: opts, env: env}
	if err := output.ReadState(h.Results, &h.saved); err != nil {
		return exit.With(exit.Usage, err)
	}
	cfg := config.Config{System: h.System}
	if _, _, err := env.Catalog.ChooseSystem(&cfg); err != nil {
		return exit.With(exit.Usage, err)
	}
	h.system = fmt.Sprintf("%s %.8x", cfg.System, sha256.Sum256([]byte(cfg.SystemSpec)))
	_, all, err := findMutants(names...)
	if err != nil {
		return err
	}
	if h.searcher, err = ownDigest(); err != nil {
		return err
	}
	out, missed := h.env.Stdout, 0
	fmt.Fprint(out, "| mutant | the mistake | found | median | by |\n|---|---|---|--:|---|\n")
	for i, m := range all {
		if strings.HasPrefix(m.Note, "equivalent") { // no test can detect it
			fmt.Fprintf(out, "| %s | %s | – | | %s |\n", m.ID, m.Title, m.Note)
			continue
		}
		searches := (len(all) - i) * h.Searches
		terminal.ProgressOf(ctx).SetDeadline(time.Now().Add(time.Duration(searches) * h.Budget))
		finished, err := h.hunt(ctx, m)
		h.finished = append(h.finished, finished...)
		if ctx.Err() != nil {
			h.printTotals(out)
			return exit.With(exit.Interrupted, nil)
		}
		if err != nil {
			return err
		}
		found, median, foundBy := h.summarize(finished)
		if found == 0 {
			missed++
		}
		fmt.Fprintf(out, "| %s | %s | %d of %d | %s | %s |\n", m.ID, m.Title, found, len(finished),
			median, foundBy)
	}
	h.printTotals(out)
	if missed > 0 {
		return exit.With(exit.Invalid, fmt.Errorf("%d of %d mutants were not found", missed, len(all)))
	}
	return nil
}

// hunt returns the searches for a bug. It reuses saved searches, and makes and saves the others.
func (h *hunter) hunt(ctx context.Context, m *mutants.Mutant) (finished []searchResult, err error) {
	name := nameOf(m)
	stop := terminal.ProgressOf(ctx).Doing("building " + name)
	image, err := buildMutant(ctx, name, h.Runtime)
	stop()
	if err != nil {
		return nil, err
	}
	for i := range h.Searches {
		s := searchResult{Mutant: name, Build: image, Raftcheck: h.searcher, System: h.system,
			Seed: h.Seed + uint64(i), Budget: h.Budget, Jobs: h.Jobs}
		if i := slices.IndexFunc(h.saved, s.sameParameters); i >= 0 {
			s = h.saved[i]
		} else {
			if err := h.search(ctx, &s); err != nil || ctx.Err() != nil {
				return finished, err
			}
			h.saved = append(h.saved, s)
			if err := output.SaveState(h.Results, h.saved); err != nil {
				return finished, err
			}
		}
		finished = append(finished, s)
		result := "not found"
		if !s.Found.IsZero() {
			result = "found by " + failure.DisplayNameOf(s.Found)
		}
		fmt.Fprintf(h.env.Stderr, "%s, search %d of %d: %s after %v\n", name, i+1, h.Searches,
			result, s.Took.Round(time.Second))
	}
	return finished, nil
}

// ownDigest identifies the build of this program. Its version does not: go run gives it none.
func ownDigest() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	content, err := os.ReadFile(path)
	return fmt.Sprintf("%.8x", sha256.Sum256(content)), err
}

// summarize returns how many of the searches for a bug found it, their median time, and the
// failures that revealed the bug.
func (h *hunter) summarize(finished []searchResult) (found int, median, foundBy string) {
	var took []float64
	var failures []string
	for _, s := range finished {
		took = append(took, s.Took.Seconds())
		if !s.Found.IsZero() {
			found++
			failures = append(failures, failure.DisplayNameOf(s.Found))
		}
	}
	median, foundBy = "–", "–"
	if 2*found > len(finished) {
		slices.Sort(took)
		median = fmt.Sprintf("%.0f s", (took[len(took)/2]+took[(len(took)-1)/2])/2)
	}
	if found > 0 {
		slices.Sort(failures)
		foundBy = strings.Join(slices.Compact(failures), "; ")
	}
	return found, median, foundBy
}

// search looks for a bug until it is found or the budget is spent.
func (h *hunter) search(ctx context.Context, s *searchResult) error {
	dir, remove, err := scratch.Dir("hunt")
	if err != nil {
		return err
	}
	defer remove()
	cfg := config.Default()
	cfg.TimeLimit, cfg.Faults, cfg.Runtime = explore.TimeLimit, []string{"all"}, h.Runtime
	cfg.System, cfg.Image = h.System, s.Build
	cfg.Seed, cfg.Store = s.Seed, filepath.Join(dir, "store")
	space, err := explore.SpaceOf(h.env.Catalog, cfg, func(string) bool { return false })
	if err != nil {
		return err
	}
	space.Budget = h.Budget
	search := &explore.Search{Space: space, Request: explore.Requests(h.env),
		Scenarios: explore.Scenarios{TimeShare: explore.ScenarioShare}}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	began := time.Now()
	s.Took = h.Budget
	recordFind := func(failureName cause.ID) {
		if s.Found.IsZero() {
			s.Took, s.Found = min(time.Since(began), h.Budget), failureName
			stop()
		}
	}
	search.Campaign = campaign.Campaign{AtOnce: h.Jobs, Until: began.Add(h.Budget),
		Progress: h.env.Stderr}
	search.Ended = func(r explore.Run) {
		if r.New {
			recordFind(search.Failures[0])
		}
		_ = runsdir.Remove(r.Dir) // what stays is removed with the scratch directory
	}
	return search.Campaign.Run(ctx, search.Next)
}

// printTotals prints how many searches found their bug within 1, 5 and 15 minutes, up to the first
// of these times that covers the budget.
func (h *hunter) printTotals(out io.Writer) {
	fmt.Fprintln(out)
	for _, within := range []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute} {
		n := 0
		for _, s := range h.finished {
			if !s.Found.IsZero() && s.Took <= within {
				n++
			}
		}
		fmt.Fprintf(out, "- within %v: %d of %d searches\n", within, n, len(h.finished))
		if within >= h.Budget {
			return
		}
	}
}
