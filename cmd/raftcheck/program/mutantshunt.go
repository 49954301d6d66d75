package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/explore"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/scratch"
	"github.com/raftcheck/raftcheck/node/mutants"
)

// hunter is the state of `raftcheck mutants hunt`.
type hunter struct {
	cmd             *cobra.Command
	where, results  string
	budget          time.Duration
	campaigns, jobs int
	seed            uint64

	before []searchResult // in the file of results
	made   []searchResult // finished searches, also those from earlier hunts
}

// searchResult is a search for a planted bug, with its result.
type searchResult struct {
	Mutant string `json:"mutant"`
	// Build is the version of the node, Raftcheck that of the searcher. Another version may have
	// another result.
	Build     string        `json:"build"`
	Raftcheck string        `json:"raftcheck"`
	Seed      uint64        `json:"seed"`
	Budget    time.Duration `json:"budget_ns"`
	Jobs      int           `json:"jobs"`
	// Found says what showed the bug after Took; empty if the search did not find it.
	Found string        `json:"found,omitempty"`
	Took  time.Duration `json:"took_ns"`
}

// same reports whether two searches have the same parameters.
func (s searchResult) same(o searchResult) bool {
	s.Found, s.Took, o.Found, o.Took = "", 0, "", 0
	return s == o
}

func mutantsHunt() *cobra.Command {
	h := hunter{}
	cmd := &cobra.Command{
		Use:   "hunt [NAME...]",
		Short: "Search for each planted bug, and print how long it took to find",
		Long: "Search for each planted bug as raftcheck explore does, or only for the named ones,\n" +
			"and print a table (Markdown): how many searches found it, the median time until\n" +
			"then, and the checker that did. Exit code 1 if a bug was never found.\n\n" +
			"Each row is printed as soon as it is known, and each search is saved in the file of\n" +
			"--results. The same command continues an interrupted hunt. It repeats searches if\n" +
			"the node or raftcheck has changed.",
		Example: "  raftcheck mutants hunt E10 F04 --budget 5m --campaigns 3",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if h.budget <= 0 || h.campaigns < 1 || h.jobs < 1 {
				return exit.Usagef("raftcheck mutants hunt --help",
					"--budget %v, --campaigns %d, --jobs %d: all must be positive",
					h.budget, h.campaigns, h.jobs)
			}
			if err = output.ReadState(h.results, &h.before); err != nil {
				return exit.With(exit.Usage, err)
			}
			h.cmd = cmd
			return h.all(args)
		},
	}
	f := cmd.Flags()
	f.DurationVar(&h.budget, "budget", 5*time.Minute, "time limit for each search")
	f.IntVar(&h.campaigns, "campaigns", 3, "number of searches for each bug")
	f.IntVar(&h.jobs, "jobs", campaign.Carried(explore.Nodes), "clusters at once")
	f.Uint64Var(&h.seed, "seed", 1, "seed of the first search")
	f.StringVar(&h.where, "runtime", "local", "docker or local")
	f.StringVar(&h.results, "results", filepath.Join(config.Default().Store, "hunt.json"),
		"file with the finished searches")
	return cmd
}

func (h *hunter) all(names []string) error {
	_, all, err := findMutants(h.cmd.Context(), names...)
	if err != nil {
		return err
	}
	out, missed := h.cmd.OutOrStdout(), 0
	fmt.Fprint(out, "| mutant | the mistake | found | median | by |\n|---|---|---|--:|---|\n")
	for _, m := range all {
		if strings.HasPrefix(m.Note, "equivalent") { // no test can detect it
			fmt.Fprintf(out, "| %s | %s | – | | %s |\n", m.ID, m.Title, m.Note)
			continue
		}
		made, err := h.hunt(m)
		h.made = append(h.made, made...)
		if h.cmd.Context().Err() != nil {
			h.sum(out)
			return exit.With(exit.Interrupted, nil)
		}
		if err != nil {
			return err
		}
		found, middle, by := h.row(made)
		if found == 0 {
			missed++
		}
		fmt.Fprintf(out, "| %s | %s | %d of %d | %s | %s |\n", m.ID, m.Title, found, len(made),
			middle, by)
	}
	h.sum(out)
	if missed > 0 {
		return exit.With(exit.Invalid, fmt.Errorf("%d of %d bugs were not found", missed, len(all)))
	}
	return nil
}

// hunt makes the searches for a bug that were not made before.
func (h *hunter) hunt(m *mutants.Mutant) (made []searchResult, err error) {
	name := mutantName(m)
	image, err := buildMutant(h.cmd, name, h.where)
	if err != nil {
		return nil, err
	}
	self := searcherVersion(version.String())
	for i := range h.campaigns {
		s := searchResult{Mutant: name, Build: image, Raftcheck: self, Seed: h.seed + uint64(i),
			Budget: h.budget, Jobs: h.jobs}
		if i := slices.IndexFunc(h.before, s.same); i >= 0 {
			s = h.before[i]
		} else {
			if err := h.search(&s); err != nil || h.cmd.Context().Err() != nil {
				return made, err
			}
			h.before = append(h.before, s)
			if err := output.SaveState(h.results, h.before); err != nil {
				return made, err
			}
		}
		made = append(made, s)
		how := "not found"
		if s.Found != "" {
			how = "found by " + s.Found
		}
		fmt.Fprintf(h.cmd.ErrOrStderr(), "%s, search %d of %d: %s after %v\n", name, i+1, h.campaigns,
			how, s.Took.Round(time.Second))
	}
	return made, nil
}

// searcherVersion returns the version of raftcheck. For a build with uncommitted changes it adds
// the build time, since many builds can have that version.
func searcherVersion(version string) string {
	if !strings.HasSuffix(version, "dirty") { // as git describe or Go marks it
		return version
	}
	built := "unknown"
	if path, err := os.Executable(); err == nil {
		if info, err := os.Stat(path); err == nil {
			built = info.ModTime().UTC().Format(time.RFC3339Nano)
		}
	}
	return version + " of " + built
}

// row summarizes the searches for a bug: how many found it, the median time, and what showed it.
func (h *hunter) row(made []searchResult) (found int, middle, by string) {
	var took []float64
	var shown []string
	for _, s := range made {
		if took = append(took, s.Took.Seconds()); s.Found != "" {
			found++
			shown = append(shown, s.Found)
		}
	}
	middle, by = "–", "–"
	if 2*found > len(made) {
		middle = fmt.Sprintf("%.0f s", median(took))
	}
	if found > 0 {
		slices.Sort(shown)
		by = strings.Join(slices.Compact(shown), "; ")
	}
	return found, middle, by
}

// neverUp is the result for a bug with which no cluster starts to serve. It needs no search.
const neverUp = "no cluster comes up"

// search looks for a bug until it is found or the budget is spent.
func (h *hunter) search(s *searchResult) error {
	dir, remove, err := scratch.Dir("hunt")
	if err != nil {
		return err
	}
	defer remove()
	cfg := config.Default()
	cfg.TimeLimit, cfg.Faults, cfg.Runtime = explore.TimeLimit, []string{"all"}, h.where
	cfg.Image, cfg.Seed, cfg.Store = s.Build, s.Seed, filepath.Join(dir, "store")
	space, err := explore.SpaceOf(catalog.Catalog{}, cfg, h.cmd.Flags().Changed)
	if err != nil {
		return err
	}
	ctx, found := context.WithCancel(h.cmd.Context())
	defer found()
	began := time.Now()
	s.Took = h.budget
	show := func(what string) {
		if s.Found == "" {
			s.Took, s.Found = time.Since(began), what
			found()
		}
	}
	up, down := 0, 0
	search := explore.Search{Space: space,
		Drive:   campaign.Campaign{AtOnce: h.jobs, Until: began.Add(h.budget)},
		Request: searchRequests(h.cmd),
		Ended: func(r explore.Run) {
			if _, boot := errors.AsType[*harness.BootError](r.Failure); boot {
				down++
			} else {
				up++
			}
			if r.New {
				show(r.Find.Problem.Failure())
			} else if up == 0 && down == 2*h.jobs {
				show(neverUp)
			}
			_ = os.RemoveAll(r.Dir) // otherwise the scratch directory is removed with it
		},
	}
	return search.Run(ctx)
}

// sum prints how many searches found their bug within certain times.
func (h *hunter) sum(out io.Writer) {
	fmt.Fprintln(out)
	for _, within := range []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute} {
		n := 0
		for _, s := range h.made {
			if s.Found != "" && s.Took <= within {
				n++
			}
		}
		fmt.Fprintf(out, "- within %v: %d of %d searches\n", within, n, len(h.made))
		if within >= h.budget {
			return
		}
	}
}
