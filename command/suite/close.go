package suite

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// Close closes an open failure of the suite in the file at path, whose results are in out. name is
// the failure as reports show it, with or without its system. The error carries the exit code.
func Close(stdout io.Writer, path, out, name, reason string) error {
	if strings.TrimSpace(reason) == "" {
		return exit.Usagef(`--reason "the feature was removed"`, "close requires a reason")
	}
	if !exists(out) {
		return exit.Usagef("pass the --runs-dir or --out of the night", "there is no suite in %s", out)
	}
	if _, err := os.Stat(path); err != nil {
		return exit.Usagef("pass the same path of the suite file as the night does", "%w", err)
	}
	lock, err := resultfiles.Lock(out, dirlock.Exclusive)
	if err != nil {
		return err
	}
	defer lock.Close()
	f := failuresFileOf(out, path)
	if _, err := readOpenFailures(f.path()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return exit.Usagef("run the suite again; its output explains how to recover", "%w", err)
	}
	last, _ := resultfiles.ReadLastSuite(out) // the list of open failures suffices
	l, _, err := f.open(last, func(p night.SavedPlan) bool { return planHasName(p, name) })
	if err != nil {
		return err
	}
	p, err := findOpenFailure(l, name)
	if err != nil {
		return err
	}
	if _, err := f.update(func(l *night.OpenFailures) { l.Close(p, reason, time.Now()) }); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "closed %s; a night reopens it if it occurs again\n",
		render.Printable(fullDisplayName(p)))
	return nil
}

// closeCommand returns the command that closes an open failure, from the directory of the night.
func (s *suite) closeCommand(p night.SavedPlan) string {
	return fmt.Sprintf("raftcheck suite close --out %s --reason 'accepted without a proven fix' "+
		"-- %s %s", shell.Quote(s.opts.Out), shell.Quote(s.summary.File), shell.Quote(fullName(p)))
}

// fullName returns the name of a plan's failure with its system.
func fullName(p night.SavedPlan) string { return p.System + ": " + p.Failure.String() }

// fullDisplayName is [fullName] as reports show it.
func fullDisplayName(p night.SavedPlan) string {
	return p.System + ": " + night.DisplayNameOfPlan(p)
}

// planHasName reports whether name is the stored name or the display name of the plan's failure,
// with or without its system.
func planHasName(p night.SavedPlan, name string) bool {
	short := strings.TrimPrefix(name, p.System+": ")
	return name == p.Failure.String() ||
		failure.Resolve(cause.ParseID(short), p.Failure) == p.Failure ||
		strings.EqualFold(short, night.DisplayNameOfPlan(p))
}

// findOpenFailure returns the only open failure with a name. The error carries the exit code.
func findOpenFailure(l *night.OpenFailures, name string) (night.SavedPlan, error) {
	var all []string
	var named []night.SavedPlan
	for _, p := range l.Open {
		if name == fullName(p) { // another failure may be shown under this name
			return p, nil
		}
		all = append(all, shell.Quote(fullName(p)))
		if planHasName(p, name) {
			named = append(named, p)
		}
	}
	switch advice := "name one of " + strings.Join(all, ", "); {
	case len(named) == 1:
		return named[0], nil
	case len(named) > 1:
		return night.SavedPlan{}, exit.Usagef(advice, "%q names several open failures", name)
	case all == nil:
		return night.SavedPlan{}, exit.Usagef("", "%s has no open failure", l.Suite)
	default:
		return night.SavedPlan{}, exit.Usagef(advice, "%s has no open failure %q", l.Suite, name)
	}
}
