package campaign

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/store"
)

// Announce prints what the runs of the plan start, and returns nil if they may start. It is the
// only place that decides this for a saved file. Such a file may come from anybody, so unless the
// plan or the options trust the file, Announce asks the user about everything that only the file
// names. The error carries the exit code.
func (p *Plan) Announce(ctx context.Context, env run.Env) error {
	all, err := p.starts()
	if err != nil || len(all) == 0 {
		return err
	}
	var foreign []string
	for _, s := range all {
		if s.saved && !slices.Contains(foreign, s.what) {
			foreign = append(foreign, s.what)
		}
	}
	untrusted := !p.Trusted && !p.Options.Trust && foreign != nil
	warning := "only the history file specifies the " + strings.Join(foreign, " and the ") +
		", and such a file can make raftcheck run any program"
	fmt.Fprintln(env.Stderr, "the runs will start:")
	for _, s := range all {
		const width = 140
		if !untrusted {
			if s.detail {
				continue
			}
			s.text = terminal.Clip(s.text, width)
		}
		line := strings.ReplaceAll(fmt.Sprintf("  %-11s %s", s.what, s.text), "\n", `\n`)
		fmt.Fprintln(env.Stderr, terminal.Sanitize(line))
	}
	switch {
	case !untrusted:
		return nil
	case !terminal.CanAsk(env.Stdin):
		return exit.Usagef("read the lines above, and pass --trust if they may run on this machine",
			"%s; nothing was started", warning)
	case terminal.Confirm(ctx, env.Stdin, env.Stderr, warning+". Start?"):
		return nil
	case ctx.Err() != nil:
		return exit.With(exit.Interrupted, nil)
	}
	return exit.Usagef("use --binary, --system or --runtime to override the values in the history",
		"nothing was started")
}

// isTrusted reports whether the user, who named a run by ref, has asked for a whole run with its
// programs: a bundle, a directory, or a run in the user's store. The name must say so, since the
// sender of a file chooses its content, and the files beside it.
func isTrusted(saved *store.Run, ref, storeDir string) bool {
	switch {
	case isOnlyHistory(saved):
		return false
	case saved.Packed():
		return strings.EqualFold(filepath.Ext(ref), ".zip") && !NamesHistory(ref)
	case !NamesHistory(ref):
		return true
	}
	parent, parentErr := os.Stat(filepath.Join(saved.Dir(), ".."))
	own, err := os.Stat(storeDir)
	return parentErr == nil && err == nil && os.SameFile(parent, own)
}

// NamesHistory reports whether a path reads like that of a history file, perhaps a compressed file.
func NamesHistory(path string) bool {
	return strings.Contains(strings.ToLower(filepath.Base(path)), ".json")
}
