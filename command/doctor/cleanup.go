package doctor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster/attach"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/internal/files/scratch"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/run/provision"
)

// Cleanup heals the faults that interrupted runs left in running clusters, and removes what they
// left on this machine and on the Docker engine. It writes to w what it did, what it kept, and why.
// It never touches a running run. With all set it also removes images, cached programs, and
// clusters that were kept on purpose.
func Cleanup(ctx context.Context, w io.Writer, all bool, log *slog.Logger) error {
	healedAny := false
	err := attach.Heal(ctx, func(text string) {
		healedAny = true
		fmt.Fprintln(w, terminal.Sanitize(text))
	})
	if err != nil {
		w = io.Discard // nothing may distract from a cluster that still has faults
	}
	return errors.Join(err, removeLeftovers(ctx, w, all, healedAny, log))
}

// removeLeftovers is the part of [Cleanup] for nodes that raftcheck has started.
func removeLeftovers(
	ctx context.Context, w io.Writer, all, healedAny bool, log *slog.Logger,
) error {
	reaped, err := local.ReapDead("", log)
	for _, run := range reaped {
		fmt.Fprintf(w, "removed run %s: its directory and control groups\n", run)
	}
	if all && err == nil {
		err = local.RemovePrograms()
	}
	if err != nil {
		return err
	}
	for _, dir := range scratch.Sweep() {
		fmt.Fprintf(w, "removed %s\n", dir)
	}
	e, err := docker.Connect(ctx, log)
	if err != nil {
		fmt.Fprintf(w, "%s, so nothing was removed from Docker\n", provision.DockerProblem(err))
		return nil
	}
	defer e.Close()
	runs, err := e.Runs(ctx)
	if err != nil {
		return err
	}
	var errs []error
	anyAlive := false
	for _, r := range runs {
		anyAlive = anyAlive || r.Alive
		if why := reasonToKeep(r, all); why != "" {
			fmt.Fprintf(w, "did not remove run %s (owner %s): %s\n", r.ID, r.Owner, why)
			continue
		}
		removed, err := e.Reap(ctx, r.ID)
		errs = append(errs, err)
		fmt.Fprintf(w, "removed run %s: %s\n", r.ID, listItems(removed))
	}
	if all && !anyAlive { // a running run may need the images
		removed, err := e.RemoveImages(ctx)
		errs = append(errs, err)
		if len(removed) > 0 {
			fmt.Fprintf(w, "removed %s\n", listItems(removed))
		}
	}
	if len(runs) == 0 && !healedAny {
		fmt.Fprintln(w, "no run left anything behind")
	}
	return errors.Join(errs...)
}

// reasonToKeep returns why a run must not be removed, or "" if it may be removed.
func reasonToKeep(r docker.Run, all bool) string {
	switch {
	case r.Alive && r.Keep:
		return "it is still running, and was started with --keep"
	case r.Alive:
		return "it is still running"
	case !r.Dead:
		return "it was started on another machine, and may still be running; if it has ended, remove " +
			"it with docker rm -fv $(docker ps -aq --filter label=" + docker.LabelRun + "=" +
			r.ID + ")"
	case r.Keep && !all:
		return "it was started with --keep; --all removes it"
	}
	return ""
}

func listItems(items []docker.Item) string {
	if len(items) == 0 {
		return "nothing"
	}
	names := make([]string, 0, len(items))
	for _, i := range items {
		names = append(names, i.String())
	}
	return strings.Join(names, ", ")
}
