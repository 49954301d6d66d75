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

// A guardian, which messages and the manual call the reaper, removes everything that a run has
// created after its harness has exited for whatever reason. It is a container on the engine, so
// that it outlives the harness's machine or container, and reads a stream from the harness. The
// line "done" ends the guardian; if the stream ends without that line, the harness has died or lost
// its connection to the engine. A harness that is paused, or whose machine sleeps, keeps the stream
// open.
//
// A running guardian also shows other raftcheck processes, on any machine or in any container, that
// the run is alive.
// If the engine does not give its socket to containers, the guardian only shows that the run is
// alive, and a process beside the harness removes the objects of a dead run.

// ready is the first output of a guardian that can remove objects, and powerless is the first
// output of a guardian that cannot.
const ready, powerless = "ready", "powerless"

// Requests of a dying harness may take effect late, so the guardian checks several times.
const (
	guardPasses   = 5
	guardInterval = time.Second
)

// engineSocket is the path of the engine's socket in a guardian's container.
const engineSocket = "/var/run/docker.sock"

// guard starts the guardian of the run. It is called before anything else is created, since only
// the guardian shows other processes that the run is alive.
func (s *site) guard(ctx context.Context) error {
	if len(s.cfg.Guardian) == 0 {
		return nil
	}
	socket := mount.Mount{Type: mount.TypeBind, Source: s.engine.socket(), Target: engineSocket}
	var said string
	var errs []error
	for _, mounts := range [][]mount.Mount{{socket}, nil} {
		g, words, err := s.guardOnEngine(ctx, mounts)
		if err == nil {
			s.guardians, s.guarded, said = append(s.guardians, g), true, words
			break
		}
		errs = append(errs, err)
	}
	if said == ready || s.keep {
		return nil
	}
	s.log.Debug("the reaper cannot run in a container; using a process instead", "said", said,
		"err", errors.Join(errs...))
	argv := append(slices.Clone(s.cfg.Guardian), s.id)
	g, err := pod.StartGuardian(exec.Command(argv[0], argv[1:]...))
	if err == nil {
		s.guardians = append(s.guardians, g)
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

// guardOnEngine starts a guardian in a container, and returns its first output.
func (s *site) guardOnEngine(ctx context.Context, mounts []mount.Mount,
) (_ *pod.Guardian, said string, err error) {
	making, cancel := uninterruptible(ctx)
	defer cancel()
	e := s.engine
	h := &container.HostConfig{AutoRemove: true, UsernsMode: "host",
		Mounts: mounts, LogConfig: container.LogConfig{Type: "none"}}
	restrict(h)
	h.SecurityOpt = append(h.SecurityOpt, "label=disable") // SELinux would deny the socket
	id, err := e.createOffline(making, s.network+"-guardian", &container.Config{
		Image:  s.cfg.ToolImage,
		Cmd:    append(s.cfg.GuardianArgs[:len(s.cfg.GuardianArgs):len(s.cfg.GuardianArgs)], s.id),
		Env:    []string{client.EnvOverrideHost + "=unix://" + engineSocket},
		Labels: labels(s.id, "", roleGuardian, s.keep),
		// Its input ends when the engine loses the harness.
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}, h)
	if err != nil {
		return nil, "", err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, e.removeContainer(context.WithoutCancel(making), id))
		}
	}()
	stream, err := e.attach(making, id)
	if err != nil {
		return nil, "", err
	}
	if err := e.startContainer(making, id); err != nil {
		return nil, "", errors.Join(err, stream.Close())
	}
	unblock := context.AfterFunc(making, func() { _ = stream.Close() })
	line, err := bufio.NewReader(stream).ReadString('\n')
	unblock()
	said, _, _ = strings.Cut(strings.TrimSpace(line), ":")
	if err != nil || said != ready && said != powerless {
		words := fmt.Errorf("the reaper did not start: it printed %q on stdout and %q on stderr",
			line, stream.errs.String())
		return nil, "", errors.Join(words, err, stream.Close())
	}
	return &pod.Guardian{Input: stream, Close: s.watchGuardian(stream, id)}, said, nil
}

// watchGuardian logs an error if the guardian ends too early, since the run is then about to be
// removed.
// The returned function waits until the guardian has ended.
func (s *site) watchGuardian(stream *attachment, id string) (wait func() error) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = io.Copy(io.Discard, stream) // until it ends
		if !s.removing.Load() {
			s.log.Error("the engine lost its connection to raftcheck, or the run's reaper container was " +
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
		return errors.Join(stream.Close(), ignoreGone(s.engine.removeContainer(ctx, id)))
	}
}

// Watch is the main function of a guardian. It writes to out when it is ready, and reads in until
// the line "done". If in ends without that line, it removes everything that the run has created,
// except what must be kept.
func Watch(ctx context.Context, run string, in io.Reader, out io.Writer, log *slog.Logger) error {
	e, err := Connect(ctx, log)
	if err == nil {
		defer e.Close()
		fmt.Fprintln(out, ready)
	} else {
		fmt.Fprintf(out, "%s: %v\n", powerless, err)
	}
	sc := bufio.NewScanner(in)
	for sc.Scan() {
		if strings.TrimSpace(sc.Text()) == pod.Dismissal {
			return nil
		}
	}
	if err != nil {
		return fmt.Errorf("guard run %s: %w", run, err)
	}
	for pass := range guardPasses {
		if pass > 0 {
			if wait.Sleep(ctx, guardInterval); ctx.Err() != nil {
				return context.Cause(ctx)
			}
		}
		_, err = e.reap(ctx, run, func(l labelled) bool {
			return l.labels[LabelKeep] == "true" || l.labels[LabelRole] == roleGuardian
		})
		if err != nil {
			e.log.Warn("the reaper could not remove everything", "run", run, "err", err)
		}
	}
	return err
}
