package program

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/bisection"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// commitSearch is a search for the commit that introduced the failure of a run.
type commitSearch struct {
	*campaign.Plan
	cmd     *cobra.Command
	out     io.Writer
	limit   int // maximum number of runs
	builds  bisection.Builds
	lock    *os.File // of the directory of the builds
	commits []bisection.Commit
	search  bisection.Search // has the results of each commit
	// known has those results and earlier ones, by commit. It is saved in a file, so that a search can
	// be resumed.
	known map[string]*bisection.Revision
}

// bisectResult is the result of a search.
type bisectResult struct {
	text string // human-readable
	// commits has the first bad commit. It also includes the commits directly before that one that do
	// not build. It is empty if the search was not decided.
	commits []bisection.Commit
}

// open reads the commits and the results of an earlier search. If it succeeds, call close.
func (b *commitSearch) open(flags bisectFlags, id string) error {
	ctx := b.cmd.Context()
	dir, err := filepath.Abs(cmp.Or(flags.out, filepath.Join(flags.store, "bisect", id)))
	if err != nil {
		return err
	}
	b.builds = bisection.Builds{Command: flags.build}
	if b.builds.Repo, err = bisection.Find(ctx, "."); err != nil {
		return err
	}
	if b.builds.Binary, err = programIn(b.builds.Repo, flags.binary, b.Config.Binary); err != nil {
		return err
	}
	// Another build command may produce different programs, so each command has its own directory.
	how := crc32.ChecksumIEEE([]byte(flags.build + "\x00" + b.builds.Binary))
	dir = filepath.Join(dir, fmt.Sprintf("%08x", how))
	b.builds.Dir = dir
	if b.commits, err = commitsToSearch(b.cmd, b.builds.Repo, flags.good, flags.bad); err != nil {
		return err
	}
	b.lock, err = lockDir(dir, lockExclusive|lockNoWait)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return hint.Add(fmt.Errorf("another search is running in %s", dir),
			"choose another directory with --out")
	}
	if err != nil {
		return err
	}
	b.known = map[string]*bisection.Revision{}
	if err := output.ReadState(b.memory(), &b.known); err != nil {
		return errors.Join(err, b.close())
	}
	for _, c := range b.commits {
		if b.known[c.Hash] == nil {
			b.known[c.Hash] = &bisection.Revision{}
		}
		b.search = append(b.search, b.known[c.Hash])
	}
	return nil
}

func (b *commitSearch) memory() string { return filepath.Join(b.builds.Dir, "runs.json") }

// close removes the clone, and lets other searches use the directory.
func (b *commitSearch) close() error { return errors.Join(b.builds.Close(), b.lock.Close()) }

// commitsToSearch returns the commits after good up to bad. It prints a note if their builds will
// lack submodules.
func commitsToSearch(
	cmd *cobra.Command, repo *bisection.Repository, good, bad string,
) ([]bisection.Commit, error) {
	commits, err := repo.Between(cmd.Context(), good, bad)
	if err != nil {
		return nil, err
	}
	empty, err := repo.EmptySubmodules(cmd.Context(), commits[len(commits)-1].Hash)
	if len(empty) > 0 {
		printNotes(cmd.ErrOrStderr(), []string{"these submodules are not initialized, and are empty " +
			"in the builds: " + strings.Join(empty, ", ") +
			"; if the build needs them, run git submodule update --init --recursive"})
	}
	return commits, err
}

// programIn returns where the build command leaves the executable, as a path in the repository.
// given is the value of the flag, if any; ran is the executable of the run.
func programIn(repo *bisection.Repository, given, ran string) (string, error) {
	if filepath.IsLocal(given) {
		return given, nil
	}
	if given != "" && !filepath.IsAbs(given) {
		return "", fmt.Errorf("%s is outside of the repository: name the executable that the build "+
			"command creates by its path from the top folder", given)
	}
	path, err := filepath.Abs(cmp.Or(given, ran))
	if err != nil {
		return "", err
	}
	rel, err := filepath.Rel(repo.Top, path)
	if given+ran == "" || err != nil || !filepath.IsLocal(rel) {
		return "", fmt.Errorf("%s is not in this repository: set --binary to the executable that the "+
			"build command creates", cmp.Or(given, "the run's build"))
	}
	return rel, nil
}

// find runs the plan on revisions until one commit is almost certainly the first bad one.
func (b *commitSearch) find() (found bisectResult, err error) {
	fmt.Fprintf(b.out, "%d commits, from %s\n%*sto %s\n", len(b.commits), b.commits[0].Short(),
		len(fmt.Sprint(len(b.commits)))+10, "", b.commits[len(b.commits)-1].Short())
	begun := 0
	var broken error // ends the search
	c := b.Campaign(time.Time{})
	err = c.Run(b.cmd.Context(), func() (*campaign.Job, error) {
		_, _, p := b.search.Suspects()
		if begun >= b.limit || broken != nil || p >= bisection.Sure && b.shown() {
			return nil, broken
		}
		begun++
		at, q, err := b.next()
		return &campaign.Job{Request: q, Ended: func(res run.Result) {
			broken = errors.Join(broken, b.ended(at, res))
		}}, err
	})
	switch {
	case b.cmd.Context().Err() != nil:
		fmt.Fprintln(b.out, "interrupted; run the same command to continue")
		return found, exit.With(exit.Interrupted, nil)
	case err != nil:
		return found, err
	}
	return b.result()
}

// ended records a run of a revision. It removes runs that broke no promise, since there may be
// hundreds.
func (b *commitSearch) ended(at int, res run.Result) error {
	switch res.Outcome() {
	case report.RunFailed:
		return nil
	case report.RunUnknown:
		return os.RemoveAll(res.Dir)
	case report.RunValid: // a run that broke another promise is kept as evidence
		if err := os.RemoveAll(res.Dir); err != nil {
			return err
		}
	}
	return b.ran(at, b.FailsAgain(res))
}

// shown reports whether any revision has failed. Until then the last one may be good, too.
func (b *commitSearch) shown() bool {
	return slices.ContainsFunc(b.search, func(r *bisection.Revision) bool { return r.Failed > 0 })
}

// next chooses and builds the next revision, and returns its position with its run.
func (b *commitSearch) next() (at int, q run.Request, err error) {
	for {
		at = len(b.commits) - 1 // first confirm that the bad revision fails
		if b.shown() {
			at = b.search.Next()
		}
		c := b.commits[at]
		program, err := b.builds.Build(b.cmd.Context(), c)
		if not, ok := errors.AsType[*bisection.NotBuilt](err); ok {
			if at == len(b.commits)-1 {
				return 0, q, exit.With(exit.Usage, fmt.Errorf("the bad revision does not build: %w", not))
			}
			fmt.Fprintf(b.out, "%.10s does not build: %v\n", c.Hash, not)
			b.search[at].Skipped = true
			if err := output.SaveState(b.memory(), b.known); err != nil {
				return 0, q, err
			}
			continue
		}
		if err != nil {
			return 0, q, err
		}
		cfg := b.Config
		cfg.Store = b.builds.Dir // keeps "latest" pointing to the run under investigation
		cfg.Image, cfg.Binary, cfg.Dockerfile = "", program, ""
		if cfg.Runtime == "fake" { // its programs are lists of planted bugs
			mistakes, err := os.ReadFile(program)
			if err != nil {
				return 0, q, err
			}
			cfg.Binary, cfg.Fake = "", strings.TrimSpace(string(mistakes))
		}
		q, err = envOf(b.cmd).Request(cfg, &b.Schedule)
		return at, q, err
	}
}

// ran records and prints the result of a run.
func (b *commitSearch) ran(at int, failed bool) error {
	c := b.commits[at]
	t := b.search[at]
	word := "passed"
	if failed {
		t.Failed++
		word = "failed"
	} else {
		t.Passed++
	}
	from, to, p := b.search.Suspects()
	suspects := fmt.Sprintf("%.10s", b.commits[to].Hash)
	if from < to {
		suspects = fmt.Sprintf("%.10s to %s", b.commits[from].Hash, suspects)
	}
	fmt.Fprintf(b.out, "%.10s %s (%d of %d runs failed); with %.0f %% the first bad commit is %s\n",
		c.Hash, word, t.Failed, t.Failed+t.Passed, 100*p, suspects)
	return output.SaveState(b.memory(), b.known)
}

// result returns the first bad commit, if the search was decided.
func (b *commitSearch) result() (found bisectResult, err error) {
	from, to, p := b.search.Suspects()
	suspects := b.commits[from : to+1]
	switch {
	case !b.shown():
		found.text = fmt.Sprintf("%s did not break the promise in %d runs: there is nothing to bisect",
			b.commits[len(b.commits)-1].Short(), b.search[len(b.search)-1].Passed)
		return found, exit.With(exit.Unknown, nil)
	case p < bisection.Sure:
		found.text = fmt.Sprintf("undecided after %d runs; run the same command to continue. Most "+
			"likely, "+
			"with %.0f %%:", b.limit, 100*p)
		err = exit.With(exit.Unknown, nil)
	case from == to:
		found = bisectResult{fmt.Sprintf("the first bad commit, with %.0f %%:", 100*p), suspects}
	default:
		found = bisectResult{fmt.Sprintf("one of these is the first bad commit, with %.0f %%; "+
			"those before the last do not build:", 100*p), suspects}
	}
	for _, c := range suspects {
		found.text += "\n  " + c.Short()
	}
	return found, err
}
