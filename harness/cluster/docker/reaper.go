package docker

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/client"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// A reaper removes everything that a run has created after the harness has exited, for whatever
// reason. Labels, subcommands and [Config] call it the guardian. It is a container on the engine,
// so that it outlives the harness's machine or container. It reads a stream from the harness. The
// line "done" ends the reaper; if the stream ends without that line, the harness has died or lost
// its connection to the engine. A harness that is paused, or whose machine sleeps, keeps the stream
// open.
//
// A running reaper also shows other raftcheck processes, on any machine or in any container, that
// the run is alive. If the engine does not give its socket to containers, the reaper only shows
// that the run is alive, and a process beside the harness removes the objects of a dead run.

// The status that a reaper prints first: reaperReady if it can remove objects, and reaperNoEngine
// if it cannot reach the engine.
const reaperReady, reaperNoEngine = "ready", "powerless"

// Requests of a dying harness may take effect late, so the reaper checks several times.
const (
	reapPasses   = 5
	reapInterval = time.Second
)

// engineSocket is the path of the engine's socket in a reaper's container.
const engineSocket = "/var/run/docker.sock"

// startReapers starts a reaper container, and also a reaper process if the container cannot remove
// objects. It is called before anything else is created, since only the reaper shows other
// processes that the run is alive.
func (tb *testbed) startReapers(ctx context.Context) error {
	if len(tb.cfg.Guardian) == 0 {
		return nil
	}
	socket := mount.Mount{Type: mount.TypeBind, Source: tb.engine.socket(), Target: engineSocket}
	var status string
	var errs []error
	// Try with the engine's socket first, and then without it.
	for _, mounts := range [][]mount.Mount{{socket}, nil} {
		reaper, report, err := tb.startReaperContainer(ctx, mounts)
		if err == nil {
			tb.reapers, tb.hasReaperContainer, status = append(tb.reapers, reaper), true, report
			break
		}
		errs = append(errs, err)
	}
	if status == reaperReady || tb.keep {
		return nil
	}
	tb.log.Debug("the reaper cannot run in a container; using a process instead", "said", status,
		"err", errors.Join(errs...))
	argv := append(slices.Clone(tb.cfg.Guardian), tb.id)
	reaper, err := pod.StartReaper(exec.Command(argv[0], argv[1:]...))
	if err == nil {
		tb.reapers = append(tb.reapers, reaper)
	}
	return err
}

// socket returns the likely path of the engine's socket on the engine's machine.
func (e *Engine) socket() string {
	path, _ := strings.CutPrefix(e.Host, "unix://")
	if path == e.Host || e.desktop {
		path = engineSocket
	}
	return cmp.Or(os.Getenv(envSocketOverride), path)
}

// startReaperContainer starts a reaper in a container, and returns the status that it prints.
func (tb *testbed) startReaperContainer(ctx context.Context, mounts []mount.Mount,
) (_ *pod.Reaper, status string, err error) {
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	e := tb.engine
	h := &container.HostConfig{AutoRemove: true, UsernsMode: "host",
		Mounts: mounts, LogConfig: container.LogConfig{Type: "none"}}
	restrict(h)
	h.SecurityOpt = append(h.SecurityOpt, "label=disable") // SELinux would deny the socket
	id, err := e.createOffline(createCtx, tb.network+"-guardian", &container.Config{
		Image:  tb.cfg.ToolImage,
		Cmd:    append(slices.Clip(tb.cfg.GuardianArgs), tb.id),
		Env:    []string{client.EnvOverrideHost + "=unix://" + engineSocket},
		Labels: labels(tb.id, "", roleReaper, tb.keep),
		// Its input ends when the engine loses the harness.
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}, h)
	if err != nil {
		return nil, "", err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, e.removeContainer(context.WithoutCancel(createCtx), id))
		}
	}()
	stream, err := e.attach(createCtx, id)
	if err != nil {
		return nil, "", err
	}
	if err := e.startContainer(createCtx, id); err != nil {
		return nil, "", errors.Join(err, stream.Close())
	}
	unblock := context.AfterFunc(createCtx, func() { _ = stream.Close() })
	line, err := bufio.NewReader(stream).ReadString('\n')
	unblock()
	status, _, _ = strings.Cut(strings.TrimSpace(line), ":")
	if err != nil || status != reaperReady && status != reaperNoEngine {
		report := fmt.Errorf("the reaper did not start: it printed %q on stdout and %q on stderr",
			line, stream.stderr.String())
		return nil, "", errors.Join(report, err, stream.Close())
	}
	return &pod.Reaper{Input: stream, Close: tb.watchReaper(stream, id)}, status, nil
}

// watchReaper logs an error if the reaper ends too early, since the run is then about to be
// removed. The returned function waits until the reaper has ended.
func (tb *testbed) watchReaper(stream *attachment, id string) (wait func() error) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, stream) // until it ends
		if !tb.removing.Load() {
			tb.log.Error("the engine lost its connection to raftcheck, or the run's reaper container was " +
				"removed; the rest of the run is being removed from the engine")
		}
	}()
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		select {
		case <-ended:
		case <-ctx.Done():
		}
		return errors.Join(stream.Close(), ignoreGone(tb.engine.removeContainer(ctx, id)))
	}
}

// Watch is the main function of a reaper. It writes to out when it is ready, and reads lines from
// in until the line "done". If the input ends without that line, it removes everything that the run
// has created, except what must be kept.
func Watch(ctx context.Context, run string, in io.Reader, out io.Writer, log *slog.Logger) error {
	e, err := Connect(ctx, log)
	if err == nil {
		defer e.Close()
		fmt.Fprintln(out, reaperReady)
	} else {
		fmt.Fprintf(out, "%s: %v\n", reaperNoEngine, err)
	}
	sc := bufio.NewScanner(in)
	for sc.Scan() {
		if strings.TrimSpace(sc.Text()) == pod.ReaperStopLine {
			return nil
		}
	}
	if err != nil {
		return fmt.Errorf("guard run %s: %w", run, err)
	}
	for pass := range reapPasses {
		if pass > 0 {
			wait.Sleep(ctx, reapInterval)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
		}
		_, err = e.reap(ctx, run, func(l labelledItem) bool {
			return l.labels[LabelKeep] == "true" || l.labels[LabelRole] == roleReaper
		})
		if err != nil {
			e.log.Warn("the reaper could not remove everything", "run", run, "err", err)
		}
	}
	return err
}
