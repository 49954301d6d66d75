package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/docker/docker/client"

	"github.com/raftcheck/raftcheck/internal/files/scratch"
)

// needsProxy reports whether the engine cannot be reached by its address alone, because that needs
// ssh or certificates from a Docker context.
func (e *Engine) needsProxy() bool {
	return strings.HasPrefix(e.Host, "ssh://") ||
		e.Context != "" && !strings.HasPrefix(e.Host, "unix://")
}

// dockerHostMu is held while DOCKER_HOST is read or has a temporary value. The variable is shared
// by the whole process, and several runs may start at the same time.
var dockerHostMu = new(sync.Mutex)

// asDockerHost points DOCKER_HOST at the engine, or at a proxy for the engine, and calls use. That
// is needed because testcontainers searches for an engine itself, and supports neither ssh nor
// Docker contexts.
//
// Afterwards the environment deliberately still names this engine. Child processes, above all the
// reaper, then find the same engine even if the user switches to another context.
func (e *Engine) asDockerHost(use func() error) error {
	dockerHostMu.Lock()
	defer dockerHostMu.Unlock()
	host := e.Host
	if e.needsProxy() {
		socket, stop, err := e.startProxy()
		if err != nil {
			return fmt.Errorf("forward connections to %s: %w", e.Host, err)
		}
		defer stop()
		host = "unix://" + socket
	}
	originalHost, wasSet := os.LookupEnv(client.EnvOverrideHost)
	if err := os.Setenv(client.EnvOverrideHost, host); err != nil {
		return err
	}
	err := use()
	switch {
	case wasSet: // the original value names this engine
		return errors.Join(err, os.Setenv(client.EnvOverrideHost, originalHost))
	case e.needsProxy(): // the proxy is about to stop, so name the engine's context instead
		return errors.Join(err, os.Unsetenv(client.EnvOverrideHost),
			os.Setenv(envDockerContext, e.Context))
	}
	return err // DOCKER_HOST stays set to the engine's address
}

// startProxy opens a socket that forwards to the engine until stop is called. Only this user can
// open it.
func (e *Engine) startProxy() (path string, stop func(), err error) {
	dir, remove, err := scratch.Dir("engine") // other users cannot enter it
	if err != nil {
		return "", nil, err
	}
	path = filepath.Join(dir, "docker.sock")
	l, err := net.Listen("unix", path)
	if err != nil {
		remove()
		return "", nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	var goroutines sync.WaitGroup
	goroutines.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return // stop has closed the listener
			}
			goroutines.Go(func() { e.proxy(ctx, conn) })
		}
	})
	return path, func() {
		cancel()
		l.Close()
		goroutines.Wait()
		remove()
	}, nil
}

// proxy copies data between a connection and a new connection to the engine, until either
// connection or ctx ends.
func (e *Engine) proxy(ctx context.Context, local net.Conn) {
	defer local.Close()
	remote, err := e.cli.Dialer()(ctx)
	if err != nil {
		e.log.Warn("reach the engine", "host", e.Host, "err", err)
		return
	}
	defer remote.Close()
	stop := context.AfterFunc(ctx, func() { _, _ = local.Close(), remote.Close() })
	defer stop()
	done := make(chan struct{}, 2)
	for _, direction := range [][2]net.Conn{{local, remote}, {remote, local}} {
		go func() {
			_, _ = io.Copy(direction[0], direction[1])
			done <- struct{}{}
		}()
	}
	<-done
	local.Close()
	remote.Close()
	<-done
}
