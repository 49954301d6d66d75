package bisect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// commitSearch is a search for the commit that introduced the failure of a run.
type commitSearch struct {
	*campaign.Plan
	env     run.Env
	maxRuns int // maximum number of runs
	builds  Builds
	lock    *flock.Flock // locks the directory of the builds
	commits []Commit
	search  Search // the results of each commit, in the same order
	// results has the results of this search and of earlier searches, by commit hash. It is saved in a
	// file, so that a search can be resumed.
	results map[string]*Revision
	// testsUpgrade reports that the nodes begin on the saved build, and are upgraded to each revision.
	testsUpgrade bool
}

// open reads the commits and the results of an earlier search. If open succeeds, the caller must
// call close.
func (s *commitSearch) open(ctx context.Context, opts Options, id string) error {
	dir, err := filepath.Abs(cmp.Or(opts.OutDir, filepath.Join(opts.Store, "bisect", id)))
	if err != nil {
		return err
	}
	s.builds = Builds{Command: opts.BuildCommand}
	if s.builds.Repo, err = Find(ctx, "."); err != nil {
		return err
	}
	s.builds.Binary, err = s.builds.Repo.BinaryPath(opts.Binary, *s.binarySetting(&s.Config))
	if err != nil {
		return err
	}
	// Another build command may produce different programs, so each command has its own directory.
	checksum := crc32.ChecksumIEEE([]byte(opts.BuildCommand + "\x00" + s.builds.Binary))
	dir = filepath.Join(dir, fmt.Sprintf("%08x", checksum))
	s.builds.Dir = dir
	s.commits, err = s.builds.Repo.CommitsToSearch(ctx, s.env.Stderr, opts.Good, opts.Bad)
	if err != nil {
		return err
	}
	s.lock, err = dirlock.TryLock(dir, dirlock.Exclusive)
	if errors.Is(err, dirlock.ErrLocked) {
		return exit.WithHint(fmt.Errorf("another search is running in %s", dir),
			"choose another directory with --out")
	}
	if err != nil {
		return err
	}
	_ = runsdir.Claim(dir, "*") // a full disk is reported when the results are saved
	s.results = map[string]*Revision{}
	if err := output.ReadState(s.stateFile(), &s.results); err != nil {
		return errors.Join(err, s.close())
	}
	for _, c := range s.commits {
		if s.results[c.Hash] == nil {
			s.results[c.Hash] = &Revision{}
		}
		s.search = append(s.search, s.results[c.Hash])
	}
	return nil
}

// stateFile returns the path of the results. If the saved run has several failures, each has its
// own file, and their searches share only the builds.
func (s *commitSearch) stateFile() string {
	name := "runs.json"
	if !s.IsOnlyFailure() {
		name = fmt.Sprintf("runs-%08x.json", crc32.ChecksumIEEE([]byte(s.Target.Name.String())))
	}
	return filepath.Join(s.builds.Dir, name)
}

// close removes the clone, and lets other searches use the directory.
func (s *commitSearch) close() error { return errors.Join(s.builds.Close(), s.lock.Close()) }

// CommitsToSearch returns the commits after good up to bad. It prints a note if their builds will
// lack submodules.
func (r *Repository) CommitsToSearch(
	ctx context.Context, stderr io.Writer, good, bad string,
) ([]Commit, error) {
	commits, err := r.Between(ctx, good, bad)
	if err != nil {
		return nil, err
	}
	empty, err := r.EmptySubmodules(ctx, commits[len(commits)-1].Hash)
	if len(empty) > 0 {
		terminal.PrintNotes(stderr, []string{"these submodules are not initialized, and are empty " +
			"in the builds: " + strings.Join(empty, ", ") +
			"; if the build needs them, run git submodule update --init --recursive"})
	}
	return commits, err
}

// BinaryPath returns where the build command leaves the executable, as a path in the repository.
// given is the value of the flag, if any; saved is the executable of the saved run.
func (r *Repository) BinaryPath(given, saved string) (string, error) {
	if filepath.IsLocal(given) {
		return given, nil
	}
	if given != "" && !filepath.IsAbs(given) {
		return "", fmt.Errorf("%s is outside of the repository: give the path of the executable that "+
			"the build command creates, relative to the root of the repository", given)
	}
	path, err := filepath.Abs(cmp.Or(given, saved))
	if err != nil {
		return "", err
	}
	rel, err := filepath.Rel(r.RootDir, path)
	isInRepository := err == nil && filepath.IsLocal(rel)
	if cmp.Or(given, saved) == "" || !isInRepository {
		return "", fmt.Errorf("%s is not in this repository: set --binary to the executable that the "+
			"build command creates", cmp.Or(given, "the run's build"))
	}
	return rel, nil
}

// find runs the plan on revisions until a commit is almost certainly the first bad commit.
func (s *commitSearch) find(ctx context.Context) (found Result, err error) {
	fmt.Fprintf(s.env.Stdout, "%d commits, from %s\n%*sto %s\n", len(s.commits), s.commits[0].Short(),
		len(fmt.Sprint(len(s.commits)))+10, "", s.commits[len(s.commits)-1].Short())
	runsBegun := 0
	var fatalErr error // ends the search
	c := s.Campaign(time.Time{})
	c.Progress = s.env.Stderr
	terminal.ProgressOf(ctx).ExpectRuns(s.maxRuns)
	err = c.Run(ctx, func() (*campaign.Job, error) {
		_, _, p := s.search.Suspects()
		isDecided := p >= requiredProbability && s.anyFailed()
		if runsBegun >= s.maxRuns || fatalErr != nil || isDecided {
			return nil, fatalErr
		}
		runsBegun++
		index, q, err := s.next(ctx)
		return &campaign.Job{Request: q, Interrupted: campaign.RemoveRun, Ended: func(res run.Result) {
			fatalErr = errors.Join(fatalErr, s.runEnded(index, res))
		}}, err
	})
	switch {
	case campaign.IsCut(ctx):
		fmt.Fprintln(s.env.Stdout, "the budget ran out before the commit was found")
		return found, exit.With(exit.Unknown, nil)
	case ctx.Err() != nil:
		fmt.Fprintln(s.env.Stdout, "interrupted; run the same command to continue")
		return found, exit.With(exit.Interrupted, nil)
	case err != nil:
		return found, err
	}
	return s.result()
}

// runEnded records a run of the revision at a position. It keeps the run only if it is invalid or
// raftcheck itself failed in it, since there may be hundreds of runs.
func (s *commitSearch) runEnded(index int, res run.Result) error {
	evidence := res.Evidence()
	if o := evidence.Outcome; o != failure.Invalid && o != failure.Failed {
		if err := runsdir.Remove(res.Dir); err != nil {
			return err
		}
	}
	for _, p := range s.Target.OthersIn(evidence) {
		if p.Known == "" {
			fmt.Fprintf(s.env.Stdout, "%.10s has another failure, which does not make it bad: %s\n",
				s.commits[index].Hash, render.Printable(failure.DisplayName(&p)))
		}
	}
	s.Target.Narrow(evidence)
	observed, why := s.Target.Observe(evidence)
	if observed != failure.Inconclusive {
		return s.record(index, observed == failure.Shown)
	}
	r := s.search[index]
	r.inconclusive++
	if r.Skipped || !confidence.IsFutile(r.inconclusive, r.Failed+r.Passed) {
		return nil
	}
	text := fmt.Sprintf("%.10s cannot be tested for the failure: %s",
		s.commits[index].Hash, render.Printable(why))
	if index == len(s.commits)-1 {
		return exit.With(exit.Unknown, errors.New("the bad revision "+text))
	}
	fmt.Fprintln(s.env.Stdout, text)
	r.Skipped = true
	return output.SaveState(s.stateFile(), s.results)
}

// anyFailed reports whether a run of any revision has failed. Until then even the last revision may
// be good.
func (s *commitSearch) anyFailed() bool {
	return slices.ContainsFunc(s.search, func(r *Revision) bool { return r.Failed > 0 })
}

// next chooses and builds the next revision, and returns its position and the request for its run.
func (s *commitSearch) next(ctx context.Context) (index int, q run.Request, err error) {
	for {
		index = len(s.commits) - 1 // first confirm that the bad revision fails
		if s.anyFailed() {
			index = s.search.Next()
		}
		c := s.commits[index]
		stop := terminal.ProgressOf(ctx).Doing(fmt.Sprintf("building %.10s", c.Hash))
		program, err := s.builds.Build(ctx, c)
		stop()
		if buildErr, ok := errors.AsType[*BuildError](err); ok {
			if index == len(s.commits)-1 {
				return 0, q, exit.With(exit.Usage, fmt.Errorf("the bad revision does not build: %w", buildErr))
			}
			fmt.Fprintf(s.env.Stdout, "%.10s does not build: %v\n", c.Hash, buildErr)
			s.search[index].Skipped = true
			if err := output.SaveState(s.stateFile(), s.results); err != nil {
				return 0, q, err
			}
			continue
		}
		if err != nil {
			return 0, q, err
		}
		cfg := s.Config
		cfg.Store = s.builds.Dir // keeps "latest" pointing to the run under investigation
		*s.binarySetting(&cfg) = program
		if cfg.Runtime == "fake" { // a fake "program" is a file that lists simulated bugs
			bugs, err := os.ReadFile(program)
			if err != nil {
				return 0, q, err
			}
			cfg.Binary, cfg.Fake = "", strings.TrimSpace(string(bugs))
		}
		plan := *s.Plan
		plan.Config = cfg
		q, err = s.env.Request(plan.ToRun())
		q.MustServe = true
		q.Follow(s.Target)
		return index, q, err
	}
}

// record saves and prints the result of a run.
func (s *commitSearch) record(index int, failed bool) error {
	c := s.commits[index]
	revision := s.search[index]
	word := "passed"
	if failed {
		revision.Failed++
		word = "failed"
	} else {
		revision.Passed++
	}
	from, to, p := s.search.Suspects()
	suspects := fmt.Sprintf("%.10s", s.commits[to].Hash)
	if from < to {
		suspects = fmt.Sprintf("%.10s to %s", s.commits[from].Hash, suspects)
	}
	fmt.Fprintf(s.env.Stdout,
		"%.10s %s (%d of %d runs failed); with %.0f %% probability, the first bad commit is %s\n",
		c.Hash, word, revision.Failed, revision.Failed+revision.Passed, 100*p, suspects)
	return output.SaveState(s.stateFile(), s.results)
}

// result returns the first bad commit, if the search was decided.
func (s *commitSearch) result() (found Result, err error) {
	from, to, p := s.search.Suspects()
	suspects := s.commits[from : to+1]
	switch {
	case !s.anyFailed():
		found.Text = fmt.Sprintf("%s did not show the failure in %d runs: there is nothing to bisect",
			s.commits[len(s.commits)-1].Short(), s.search[len(s.search)-1].Passed)
		return found, exit.With(exit.Unknown, nil)
	case p < requiredProbability:
		found.Text = fmt.Sprintf("undecided after %d runs; run the same command to continue. Most "+
			"likely (%.0f %% probability):", s.maxRuns, 100*p)
		err = exit.With(exit.Unknown, nil)
	case from == to:
		found = Result{fmt.Sprintf("the first bad commit (%.0f %% probability):", 100*p), suspects}
	default:
		found = Result{fmt.Sprintf("one of these is the first bad commit (%.0f %% probability); all "+
			"but the last do not build or cannot be tested:", 100*p), suspects}
	}
	for _, c := range suspects {
		found.Text += "\n  " + c.Short()
	}
	return found, err
}
