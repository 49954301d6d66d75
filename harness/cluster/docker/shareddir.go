package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/files/scratch"
)

// sharedDir is a temporary directory whose files are mounted into the containers of a cluster: the
// launcher, and the sockets of package [launcher]. With them nodes and the client driver write to
// pipes of the harness. That saves CPU time: an engine that forwards the nodes' output uses more
// CPU than the nodes themselves. Other users of this machine cannot enter the directory.
type sharedDir struct {
	path   string
	remove func()
}

// newSharedDir creates a directory with binary as the launcher. libraries are its loader and
// libraries.
func newSharedDir(binary string, libraries []string) (*sharedDir, error) {
	dir, remove, err := scratch.Dir("shared")
	if err != nil {
		return nil, err
	}
	d := &sharedDir{dir, remove}
	launcherDir := d.launcherMount().Source
	err = errors.Join(os.Mkdir(launcherDir, 0o755), os.Chmod(launcherDir, 0o755)) // whatever the umask
	for name, source := range launcher.Files(binary, libraries) {
		err = errors.Join(err, linkProgram(filepath.Join(dir, name), source))
	}
	if err != nil {
		remove()
		return nil, fmt.Errorf("copy the gate: %w", err)
	}
	return d, nil
}

// linkProgram makes a program available at another path, for all users. It copies the program only
// if a hard link will not do.
func linkProgram(to, source string) error {
	if file, err := filepath.EvalSymlinks(source); err == nil {
		info, err := os.Stat(file)
		if err == nil && info.Mode()&0o555 == 0o555 && os.Link(file, to) == nil {
			return nil
		}
	}
	return launcher.CopyProgram(to, source)
}

// launcherMount returns the mount that puts the launcher below the root directory of a container.
func (d *sharedDir) launcherMount() mount.Mount {
	dir := path.Dir(launcher.EntryFile)
	return mount.Mount{Type: mount.TypeBind, Source: filepath.Join(d.path, dir), Target: "/" + dir,
		ReadOnly: true}
}

// streamSocket hands pipes to the processes of one container.
type streamSocket struct{ *net.UnixListener }

// listen creates a socket, which must be closed.
func (d *sharedDir) listen(name string) (streamSocket, error) {
	addr := &net.UnixAddr{Net: "unix", Name: filepath.Join(d.path, name)}
	l, err := net.ListenUnix(addr.Net, addr)
	if err != nil {
		return streamSocket{}, err
	}
	if err := os.Chmod(addr.Name, 0o666); err != nil { // a container may have any user
		return streamSocket{}, errors.Join(err, l.Close())
	}
	return streamSocket{l}, nil
}

func (s streamSocket) mountAt(target string) mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: s.Addr().String(), Target: target, ReadOnly: true}
}

// errEnded says that a process ended before it had connected or had its pipes.
var errEnded = errors.New("the process has exited")

// accept waits for a process. It returns errEnded if ended is closed before.
func (s streamSocket) accept(ended <-chan struct{}) (conn *net.UnixConn, err error) {
	if err := s.SetDeadline(time.Now().Add(callTimeout)); err != nil {
		return nil, err
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		conn, err = s.AcceptUnix()
	}()
	select {
	case <-done:
		return conn, err
	case <-ended:
	}
	_ = s.SetDeadline(time.Now()) // if the socket is closed, AcceptUnix fails too
	<-done
	if err == nil {
		conn.Close()
	}
	return nil, errEnded
}

// sendStreams waits for a process to connect, and sends it files; see [launcher.SendStreams]. It
// returns errEnded if ended is closed first. If untilExec is set, it also waits until the process
// has executed another program.
func (s streamSocket) sendStreams(files map[byte]*os.File, ended <-chan struct{}, untilExec bool,
) error {
	for {
		conn, err := s.accept(ended)
		if err != nil {
			return err
		}
		if err = launcher.SendStreams(conn, files); err == nil && untilExec {
			if err = conn.SetDeadline(time.Now().Add(callTimeout)); err == nil {
				_, err = io.Copy(io.Discard, conn)
			}
		}
		conn.Close()
		if errors.Is(err, syscall.ECONNRESET) {
			return errEnded
		}
		// EPIPE means that the connection came from an earlier process, which was killed while it
		// waited. Accept the next connection then.
		if !errors.Is(err, syscall.EPIPE) {
			return err
		}
	}
}

// bypassEngine replaces the standard input and output of an attachment with pipes to the process,
// which has just been started.
func (s streamSocket) bypassEngine(a *attachment) error {
	stdin, in, err := os.Pipe()
	if err != nil {
		return err
	}
	defer stdin.Close()
	out, stdout, err := os.Pipe()
	if err != nil {
		return errors.Join(err, in.Close())
	}
	defer stdout.Close()
	if err := s.sendStreams(map[byte]*os.File{0: stdin, 1: stdout}, a.done, false); err != nil {
		return errors.Join(beside.WithLastWords(err, a.stderr.String()), in.Close(), out.Close())
	}
	a.out.Close()
	a.in, a.out = in, out
	return nil
}

// CanShare returns an error if binary, the program in toolImage, cannot be the [Config.ToolBinary]
// on this engine. It tries that in a container, since much can prevent it: a harness that is in a
// container itself, an engine in a virtual machine, SELinux, or a temporary directory that is
// mounted noexec.
func (e *Engine) CanShare(ctx context.Context, toolImage, binary string) error {
	if !e.isLocal() || e.podman { // Podman would create the missing source of a mount
		return errors.New("the engine is remote, or it is Podman")
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	libraries, err := e.librariesIn(ctx, toolImage)
	if err != nil {
		return err
	}
	dir, err := newSharedDir(binary, libraries)
	if err != nil {
		return err
	}
	defer dir.remove()
	// The length of a socket's path is limited, so test with a longer name than runs use.
	socket, err := dir.listen("longer-than-any-name")
	if err != nil {
		return err
	}
	defer socket.Close()
	h := &container.HostConfig{
		Mounts: []mount.Mount{dir.launcherMount(), socket.mountAt(launcher.StreamsSocket)}}
	restrict(h)
	command := wire.GateCommand("/", libraries)
	cfg := &container.Config{Image: toolImage, User: "65534", Entrypoint: command,
		Cmd: slices.Concat([]string{"gate", launcher.NoDiskFlag}, command, []string{"agent"})}
	return e.withProbeAgent(ctx, cfg, h, func(stream *attachment) error {
		if err := socket.bypassEngine(stream); err != nil {
			return err
		}
		_, err := wire.NewClient(stream, stream).Ping(ctx)
		return err
	})
}
